package addons

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// edgeEstate is a small estate with these sections.
func edgeEstate(t *testing.T, sections string) *estate.Estate {
	t.Helper()
	e, err := estate.Parse("estate.yaml", []byte(`apiVersion: bastide/v1
kind: Estate
name: shop
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-2]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.14.1}
kubernetes: {version: 1.36.3}
admin: {cidrs: [198.51.100.7/32], sshKeys: [key.pub]}
controlPlane: {count: 1, type: PLAY2-NANO}
pools: [{name: web, count: 2, type: PLAY2-MICRO, taints: [{key: edge, value: only, effect: NoSchedule}]}]
dns: {zone: example.org}
`+sections))
	if err != nil {
		t.Fatal(err)
	}
	e.Dir = t.TempDir()
	return e
}

const (
	privateEdge = "network: {cidr: 172.16.0.0/22}\nedge:\n  hosts: [{name: app.example.org, service: 'web/site:80'}]\n"
	publicEdge  = "network: {mode: public}\nedge:\n  pools: [web]\n  hosts: [{name: app.example.org, service: 'web/site:80'}]\n"
)

func TestObjectsOfTheEdge(t *testing.T) {
	for sections, words := range map[string][]string{
		privateEdge: {"kind: Deployment", "!PodDisruptionBudget", "ip-ids: the-address", "loadbalancer-zone: fr-par-2", "proxy-protocol-v2",
			"trustedips=172.16.0.0/22", "enforce: restricted", "kind: Namespace\nmetadata:\n  name: web\n",
			"!hostNetwork", "!nodeSelector", "!effect: NoSchedule",
			"tolerationSeconds: 30", "!minDomains", "maxUnavailable: 0", "bastide-retry"},
		privateEdge + "  traefik: {retry: false}\n": {"!retry", "!dialtimeout"},
		privateEdge + "  traefik: {retry: true}\n":  {"https.http.middlewares=bastide-retry@file\n", "attempts: 12", "dialtimeout=500ms"},
		privateEdge + "  traefik: {retry: true, args: ['--entryPoints.https.http.middlewares=a@b', " +
			"'--serversTransport.forwardingTimeouts.dialTimeout=3s']}\n": {"middlewares=a@b,bastide-retry@file", "!middlewares=a@b\n",
			"dialTimeout=3s", "!500ms"},
		privateEdge + "  pools: [web]\n":  {`bastide/edge: "true"`, "key: edge", "kind: PodDisruptionBudget", "minDomains: 2"},
		privateEdge + "  proxy: cilium\n": {"gatewayClassName: cilium", "ip-ids: the-address", "ip-mode: Proxy", "!proxy-protocol", "!traefik"},
		publicEdge + "  onControlPlane: true\n": {"kind: DaemonSet", "hostNetwork: true", "key: edge", "key: node-role.kubernetes.io/control-plane",
			"!LoadBalancer", "!trustedips"},
		publicEdge + "  proxy: cilium\n": {"gatewayClassName: cilium", "enforce: restricted", "!infrastructure"},
		publicEdge + "  traefik: {version: 3.7.8, args: ['--Log.Level=$(A)', '--x={a: b} #c']}\n": {"traefik:v3.7.8", "--Log.Level=$$(A)",
			"'--x={a: b} #c'", "!--log.level"},
	} {
		e := edgeEstate(t, sections)
		all, err := Render(e, profile.Facts{EdgeAddress: "the-address"}, estate.EdgeName, Masked, "")
		if err != nil {
			t.Fatal(err)
		}
		for _, word := range words {
			if without, not := strings.CutPrefix(word, "!"); strings.Contains(string(all[0].Text), without) == not {
				t.Errorf("want %q for\n%s", word, sections)
			}
		}
		if warnings, err := CheckPods(e, nil); err != nil || len(warnings) > 0 {
			t.Errorf("Pod Security: %v, %v", warnings, err)
		}
	}
}

// cert-manager 1.22 changes the default to P-384, which a company's own issuer may refuse at a renewal.
func TestCertificatesNameTheSizeOfTheirKey(t *testing.T) {
	all, err := Render(edgeEstate(t, publicEdge), profile.Facts{}, estate.EdgeCertificatesName, Masked, "")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(all[0].Text), "size: 256") {
		t.Error("no certificate names the size of its key")
	}
}

func TestCertManagerKeepsItsGatewaySupport(t *testing.T) {
	for version, key := range map[string]string{"v1.19.2": "config.enableGatewayAPI", "v1.21.1": "config.gatewayAPI.enabled"} {
		e := edgeEstate(t, publicEdge+"addons: {certManager: {version: "+version+"}}\n")
		if !slices.ContainsFunc(charts(e), func(c estate.Chart) bool { return fmt.Sprint(estate.ValueAt(c.Values, key)) == "true" }) {
			t.Errorf("%s lacks %s", version, key)
		}
	}
	e := edgeEstate(t, publicEdge+"addons: {certManager: {values: {config: {gatewayAPI: {enabled: false}}}}}\n")
	if _, err := Check(e); !strings.Contains(fmt.Sprint(err), "switch config.gatewayAPI.enabled off") {
		t.Errorf("got %v", err)
	}
}

func TestWhatTheEdgeWaitsFor(t *testing.T) {
	const (
		unready = `status: {conditions: [{type: Ready, status: "False", message: pending}]}`
		proxy   = "apiVersion: apps/v1\nkind: DaemonSet\nmetadata: {name: edge, namespace: bastide-edge}\nstatus: {desiredNumberScheduled: "
	)
	for text, want := range map[string]string{
		"apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: a, namespace: bastide-edge}\n" + unready: "",
		"apiVersion: cert-manager.io/v1\nkind: ClusterIssuer\nmetadata: {name: bastide-edge}\n" + unready:             "",
		"apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: a, namespace: own}\n" + unready:          "pending",
		proxy + "0}": "no node has the label bastide/edge",
		proxy + "2, currentNumberScheduled: 2, updatedNumberScheduled: 2, numberReady: 1}": "Ready: 1/2",
		proxy + "2, currentNumberScheduled: 2, updatedNumberScheduled: 0, numberReady: 0}": "", // the change may repair them
	} {
		objects, err := kube.Decode([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := lacks(objects[0]); got != want {
			t.Errorf("%s\nlacks %q, want %q", text, got, want)
		}
	}
}

// cert-manager replaces a certificate only if the name of its issuer changes.
func TestAnotherACMEServerIsAnotherIssuer(t *testing.T) {
	seen := map[string]bool{}
	for _, acme := range []string{"", "  acme: {server: 'https://a.example.org/'}\n", "  acme: {server: 'https://b.example.org/'}\n"} {
		all, err := profile.Objects(edgeEstate(t, privateEdge+acme), estate.EdgeCertificatesName, profile.Facts{})
		if err != nil || len(all) != 2 {
			t.Fatal(all, err)
		}
		issuer := all[0].GetName()
		if named := object.Text(all[1], "spec", "issuerRef", "name"); named != issuer || seen[issuer] {
			t.Errorf("with %q, the certificate names %s, and the issuer is %s after %v", acme, named, issuer, seen)
		}
		seen[issuer] = true
	}
}

func TestProxyAvoidsTenants(t *testing.T) {
	for _, c := range []struct {
		sections          string
		workloads         bool
		requires, prefers bool
	}{{privateEdge, false, false, true}, {privateEdge, true, true, false}, {privateEdge + "  pools: [web]\n", true, false, true},
		{publicEdge, true, false, false}} {
		e := edgeEstate(t, c.sections)
		e.Tenants, e.ControlPlane.Workloads = &estate.Tenants{Pools: []string{"web"}}, c.workloads
		all, err := profile.Objects(e, estate.EdgeName, profile.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		pod, _ := podOf(all[slices.IndexFunc(all, func(o *kube.Object) bool { return o.GetKind() == "Deployment" || o.GetKind() == "DaemonSet" })])
		var requires, prefers bool
		if a := pod.Spec.Affinity; a != nil {
			const term = "Key:" + estate.TenantNodeLabel + ",Operator:DoesNotExist"
			requires = strings.Contains(a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.String(), term)
			prefers = !requires && strings.Contains(a.String(), term)
		}
		if requires != c.requires || prefers != c.prefers || len(pod.Spec.NodeSelector) != len(e.Edge.Pools) {
			t.Errorf("%+v: %v, %v", c, pod.Spec.Affinity, pod.Spec.NodeSelector)
		}
	}
}
