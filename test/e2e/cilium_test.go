//go:build linux && soak

package e2e

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// withRealCilium creates an estate of real nodes that run the real Cilium, with a web server on each. It fails
// the test if that changes this machine.
func withRealCilium(t *testing.T, dir string, needs ...string) (*real, *estate.Estate) {
	t.Helper()
	return withRealCiliumAt(t, dir, usualSpeed, needs...)
}

// withRealCiliumAt is withRealCilium at another speed of the region.
func withRealCiliumAt(t testing.TB, dir string, speed float64, needs ...string) (*real, *estate.Estate) {
	t.Helper()
	version := needRealCilium(t, needs...)
	before := readKernel(t)
	p, e := performAt(t, changed(t, dir, func(text []byte) []byte {
		return bytes.ReplaceAll(text, []byte("1.20.0"), []byte(version))
	}), "real", speed)
	e, err := p.Stage.RealVersions(*e, os.Getenv)
	succeeds(t, err)
	if lack, err := p.Stage.RealCilium(e, os.Getenv); lack != "" || err != nil {
		t.Fatal(lack, err)
	}
	r := &real{p, t, len(e.Nodes())}
	r.bastide(0, "up", p.Stage.Env, "--yes")
	r.confined(before)
	t.Cleanup(func() { before.unchanged(t) }) // while the region still runs
	r.bastide(0, "plan", p.Stage.Env, "--exit-code")
	r.apply(webServers)
	r.kubectl("rollout", "status", "daemonset/web", "--timeout=20m")
	return r, e
}

// needRealCilium returns the version of its chart, or skips a test that cannot have it or the other programs.
func needRealCilium(t testing.TB, needs ...string) (version string) {
	t.Helper()
	needRealNodes(t)
	_, version = tier.Chart(t, "cilium")
	programs, _ := metal.Find(func(name string) (string, error) { return program.Find(os.Getenv, name) }) // checked above
	if err := metal.RunsCilium(programs, version); err != nil {
		t.Skip(err)
	}
	for _, name := range append(needs, "coredns", "busybox") {
		program.Need(t, name)
	}
	return version
}

func TestTheRealCiliumInAPrivateEstate(t *testing.T) {
	r, e := withRealCilium(t, "testdata/cilium/private", metal.GVisorPrograms...)
	r.part("pods and Services", func(r *real) { r.podsTalk(e) })
	r.part("who may talk to whom", func(r *real) { r.privateTable(e) })
	r.part("tenants", func(r *real) { r.tenants(e) })
}

func TestTheRealCiliumInAPublicEstate(t *testing.T) {
	r, e := withRealCilium(t, "testdata/cilium/public")
	r.part("pods and Services", func(r *real) { r.podsTalk(e) })
	r.part("who may talk to whom", func(r *real) { r.publicTable(e) })
	r.part("ports of Elastic Metal", (*real).portsOfElasticMetal) // last: it takes port 80, and changes the values
}

func (r *real) part(name string, play func(*real)) {
	r.t.(*testing.T).Run(name, func(t *testing.T) { play(&real{r.Play, t, r.nodes}) })
}

func (r *real) privateTable(e *estate.Estate) {
	r.tryTable(e, sender{name: "a health check", address: netip.MustParseAddr("100.64.0.1"), parties: []string{"load balancers"}},
		sender{name: "another private network", address: netip.MustParseAddr("172.31.0.9")})

	// The page adds two rows to those of the nodes.
	gateways, err := vpcgw.NewAPI(r.client()).ListGateways(&vpcgw.ListGatewaysRequest{})
	succeeds(r.t, err)
	g := gateways.Gateways[0]
	bastion := netip.AddrPortFrom(netip.MustParseAddr(g.IPv4.Address.String()), uint16(g.BastionPort))
	for from, want := range map[netip.Addr]bool{{}: true, fabric.Stranger: false} {
		if said := r.reads(from, bastion); strings.Contains(said, "SSH-2.0") != want {
			r.t.Errorf("the bastion answers %s with %q, want SSH: %t", from, said, want)
		}
	}
	database := r.database()
	for _, n := range r.senders(e) {
		c, err := metal.Dial(r.t.Context(), n.network, n.address, database)
		succeeds(r.t, err)
		succeeds(r.t, c.Close())
	}
	if said := r.reads(fabric.Stranger, database); said != "" {
		r.t.Errorf("the database answers a stranger: %q", said)
	}
}

func (r *real) client() *scw.Client {
	client, err := scw.NewClient(scw.WithAPIURL(r.Access.URL), scw.WithAuth(r.Access.AccessKey, r.Access.SecretKey),
		scw.WithDefaultZone(scw.Zone(r.Access.Zone)), scw.WithDefaultRegion(scw.RegionFrPar))
	succeeds(r.t, err)
	return client
}

// database is its only endpoint.
func (r *real) database() netip.AddrPort {
	all, err := rdb.NewAPI(r.client()).ListInstances(&rdb.ListInstancesRequest{})
	succeeds(r.t, err)
	endpoints := all.Instances[0].Endpoints
	if len(endpoints) != 1 || endpoints[0].PrivateNetwork == nil {
		r.t.Fatalf("the database has the endpoints %+v, want a private one", endpoints)
	}
	return netip.AddrPortFrom(netip.MustParseAddr(endpoints[0].IP.String()), uint16(endpoints[0].Port))
}

// webServers answer with the name of their node, and at /cgi-bin/from with the address of the client.
const webServers = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      tolerations: [{operator: Exists}]
      terminationGracePeriodSeconds: 0
      containers:
        - name: web
          image: docker.io/library/busybox:1.37.0
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          readinessProbe: {tcpSocket: {port: 8080}}
          command:
            - sh
            - -ec
            - |
              mkdir -p /tmp/www/cgi-bin
              cd /tmp/www
              echo "page of $NODE" >index.html
              printf '#!/bin/sh\necho\necho "from $REMOTE_ADDR."\n' >cgi-bin/from
              chmod +x cgi-bin/from
              exec httpd -f -p 0.0.0.0:8080
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
`

func (r *real) apply(objects string) {
	r.t.Helper()
	file := filepath.Join(r.t.TempDir(), "objects.yaml")
	succeeds(r.t, os.WriteFile(file, []byte(objects), 0o600))
	r.kubectl("apply", "-f", file)
}

// webOn is the name and the address of a node's web server.
func (r *real) webOn(node string) (pod, address string) {
	r.t.Helper()
	pod, address, _ = strings.Cut(r.field("pods", "{.items[0].metadata.name} {.items[0].status.podIP}", "-l", "app=web", "--field-selector",
		"spec.nodeName="+node), " ")
	return pod, address
}

// shell runs a script in a pod, given as NAMESPACE/NAME.
func (r *real) shell(pod, script string) string {
	r.t.Helper()
	namespace, name, _ := strings.Cut(pod, "/")
	return r.kubectl("exec", "--namespace", namespace, name, "--", "sh", "-c", script)
}

// until runs a script in a pod until it prints a text.
func (r *real) until(pod, script, text string) {
	r.t.Helper()
	for said := ""; !strings.Contains(said, text); <-time.After(time.Second) {
		said = r.shell(pod, script+" 2>&1; true")
	}
}

func (r *real) podsTalk(e *estate.Estate) {
	if all := r.field("daemonsets", "{.items[*].metadata.name}", "--all-namespaces"); slices.Contains(strings.Fields(all), "kube-proxy") {
		r.t.Errorf("kube-proxy is among the DaemonSets %s", all)
	}
	nodes := e.Nodes()
	r.kubectl("rollout", "status", "--namespace=kube-system", "deployment/coredns", "--timeout=20m")
	for i, n := range nodes {
		next := nodes[(i+1)%len(nodes)].Name
		pod, own := r.webOn(n.Name)
		_, other := r.webOn(next)
		pod = "default/" + pod
		r.until(pod, fmt.Sprintf("timeout 10 wget -qO- http://%s:8080/", other), "page of "+next)
		r.says(r.shell(pod, fmt.Sprintf("wget -qO- http://%s:8080/cgi-bin/from", other)), "from "+own+".")
		r.until(pod, "for i in 1 2 3 4 5 6 7 8; do timeout 10 wget -qO- http://web.default.svc.cluster.local/; done", "page of "+next)
		r.until(pod, "timeout 10 nslookup -type=a registry.k8s.io.", "Address: 1.1.1.1") // CoreDNS asks its node
	}
	// A node's own programs reach Services by the programs of its control group.
	service := r.field("service/web", "{.spec.clusterIP}")
	r.says(r.kubectl("exec", "--namespace=kube-system", "daemonset/cilium", "--container=cilium-agent", "--", "bash", "-c",
		`exec 3<>/dev/tcp/`+service+`/80; printf 'GET / HTTP/1.0\r\n\r\n' >&3; grep page <&3`), "page of ")
}
