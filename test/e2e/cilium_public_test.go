//go:build linux && soak

package e2e

import (
	"bufio"
	"context"
	"io"
	"net/netip"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/estate/firewall"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/metal"
)

func (r *real) publicTable(e *estate.Estate) {
	r.tryTable(e, sender{"the admin", r.Access.Network, e.Admin.CIDRs[0].Addr(), []string{firewall.Admins}},
		sender{"a stranger", r.Access.Network, fabric.Stranger, nil})
}

// hostPorts is a pod with one port of the edge, and one that the file does not open.
const hostPorts = `
apiVersion: v1
kind: Pod
metadata: {name: ports, namespace: kube-system}
spec:
  nodeName: net-edge-1
  terminationGracePeriodSeconds: 0
  containers:
    - name: web
      image: docker.io/library/busybox:1.37.0
      command: [sh, -ec, 'echo page of a host port >/tmp/index.html; httpd -p 8081 -h /tmp; exec httpd -f -p 8080 -h /tmp']
      ports: [{containerPort: 8080, hostPort: 80}, {containerPort: 8081, hostPort: 8081}]
      readinessProbe: {tcpSocket: {port: 8080}}
`

// portsOfElasticMetal shows that Cilium serves ports before all firewalls, unless it has bastide's values.
func (r *real) portsOfElasticMetal() {
	address := r.addressOf("net-edge-1")
	nodePort := netip.AddrPortFrom(address, 30080)
	hostPort := netip.AddrPortFrom(address, 8081)
	r.apply(hostPorts)
	r.kubectl("wait", "--namespace=kube-system", "--for=condition=Ready", "pod/ports", "--timeout=20m")
	r.awaitPage(netip.AddrPortFrom(address, 80))
	for _, at := range []netip.AddrPort{nodePort, hostPort} {
		if said := r.reads(fabric.Stranger, at); said != "" {
			r.t.Errorf("a stranger reads at %s:\n%s", at, said)
		}
	}

	r.edit("debug: {enabled: false}", "nodePort: {addresses: null}, cni: {chainingMode: none}")
	r.says(r.bastide(0, "up", r.Stage.Env, "--yes"), "opens every node port and host port of Elastic Metal to the internet")
	r.awaitPage(nodePort)
	r.awaitPage(hostPort)
}

func (r *real) awaitPage(at netip.AddrPort) {
	for !strings.Contains(r.reads(fabric.Stranger, at), "200 OK") {
		<-time.After(time.Second)
	}
}

// reads asks for a page, and returns the first line. It calls from the region's internet; the zero address is
// the admin's. It returns nothing only if no connection comes about.
func (r *real) reads(from netip.Addr, at netip.AddrPort) string {
	ctx, cancel := context.WithTimeout(r.t.Context(), 4*time.Second) // the kernel answers at once, however busy the node is
	defer cancel()
	c, err := metal.Dial(ctx, r.Access.Network, from, at)
	if err != nil {
		return ""
	}
	defer func() { _ = c.Close() }()
	_, _ = io.WriteString(c, "GET / HTTP/1.0\r\n\r\n") // a failure shows as a missing answer
	line, _ := bufio.NewReader(c).ReadString('\n')
	return "connected: " + line
}
