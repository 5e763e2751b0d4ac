package config

import (
	"bytes"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/validation"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/talostest"
	"bastide/internal/vault"
)

var rewrite = flag.Bool("rewrite", false, "rewrite golden files")

func testAddresses(e *estate.Estate) Addresses {
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		panic(err)
	}
	return AddressesOf(g, e, netip.MustParseAddr("203.0.113.7"))
}

func render(t testing.TB, e *estate.Estate, name string) (Rendered, error) {
	t.Helper()
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		return Rendered{}, err
	}
	return r.Node(talostest.Node(e, name), testAddresses(e))
}

// volatile is what differs between bundles in a redacted configuration.
var volatile = regexp.MustCompile(`(?m)^( +)(crt|id): .*$`)

func TestGoldenConfigurations(t *testing.T) {
	e := talostest.Estate(t)
	e.Pools[0].Ephemeral = &estate.Disk{Size: 60e9}
	e.Kubernetes.Etcd = estate.Etcd{Quota: 4 << 30, ExtraArgs: map[string]string{"auto-compaction-retention": "1h"}}
	e.Kubernetes.APIServer.ExtraArgs = map[string]string{"goaway-chance": "0.001"}
	e.Kubernetes.APIServer.AuditPolicy = talostest.Write(t, e, "audit.yaml", "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]\n")
	e.Kubernetes.Admission = []estate.AdmissionPlugin{
		{Name: "PodSecurity", Configuration: talostest.Write(t, e, "pss.yaml", "apiVersion: pod-security.admission.config.k8s.io/v1\nkind: PodSecurityConfiguration\ndefaults: {enforce: restricted}\n")},
		{Name: "EventRateLimit", Configuration: talostest.Write(t, e, "rate.yaml", "apiVersion: eventratelimit.admission.k8s.io/v1alpha1\nkind: Configuration\nlimits: [{type: Server, qps: 50, burst: 100}]\n")},
	}
	e.Kubernetes.Kubelet = estate.Kubelet{ExtraArgs: map[string]string{"v": "2"}, ExtraConfig: map[string]any{"maxPods": 200}}
	for _, name := range []string{"staging-cp-1", "staging-system-2"} {
		t.Run(name, func(t *testing.T) {
			c, err := render(t, e, name)
			if err != nil {
				t.Fatal(err)
			}
			redacted, err := encode(c.provider.RedactSecrets(vault.Mask))
			if err != nil {
				t.Fatal(err)
			}
			got := volatile.ReplaceAll(redacted, []byte("${1}${2}: (of the bundle)"))
			for _, s := range talostest.Bundle(t).Secrets() {
				if bytes.Contains(got, []byte(s.Reveal())) {
					t.Fatal("a secret is left in the redacted configuration")
				}
			}
			golden := filepath.Join("testdata", name+".yaml")
			if *rewrite {
				if err := os.WriteFile(golden, got, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(got, want) {
				t.Errorf("configuration differs from %s; run with -rewrite and review:\n%s", golden, got)
			}
		})
	}
}

func TestEveryNodeRendersValidAndTheSameTwice(t *testing.T) {
	for _, version := range []string{"v1.14.1", "v1.13.5", "v1.12.3"} {
		e := talostest.Estate(t)
		e.Talos.Version, e.Kubernetes.Version = version, "1.34.2"
		for _, n := range e.Nodes() {
			first, err := render(t, e, n.Name)
			if err != nil {
				t.Fatal(err)
			}
			second, err := render(t, e, n.Name)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(first.Bytes(), second.Bytes()) || first.Digest != second.Digest {
				t.Errorf("%s %s: two renderings differ", version, n.Name)
			}
			if d, err := first.DigestOf(append(first.Bytes(), "# as another program wrote it\n"...)); err != nil || d != first.Digest {
				t.Errorf("%s %s: digest %s of the same in other bytes, %s of the rendering, %v", version, n.Name, d, first.Digest, err)
			}
			if bytes.Contains(first.Bytes(), []byte("#")) {
				t.Errorf("%s %s: the configuration has comments", version, n.Name)
			}
			if size := len(first.Bytes()); size > 16<<10 {
				t.Errorf("%s %s: %d bytes without any patch", version, n.Name, size)
			}
			if len(first.Warnings) > 0 {
				t.Errorf("%s %s: warnings %q", version, n.Name, first.Warnings)
			}
			p, err := configloader.NewFromBytes(first.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := p.Validate(cloudMode{}, validation.WithLocal(), validation.WithStrict()); err != nil {
				t.Errorf("%s %s: %v", version, n.Name, err)
			}
		}
	}
}

// What nodes of a pool share is rendered once. It makes no difference: each node comes
// out as if the patches were for it alone.
func TestSharedPatchesAreThoseOfEachNode(t *testing.T) {
	for version, patch := range map[string]string{ // one of the nodes has its address in it already
		"v1.14.1": "machine: {certSANs: [a.example.org, %s]}\n---\napiVersion: v1alpha1\nkind: KubeletConfig\nextraArgs: {v: '4'}\n",
		"v1.13.5": "machine: {certSANs: [a.example.org, %s], kubelet: {extraArgs: {v: '4'}}}\n",
	} {
		shared := talostest.Estate(t)
		shared.Talos.Version, shared.Pools[0].Count = version, 9
		addresses := testAddresses(shared)
		patch = fmt.Sprintf(patch, addresses.Nodes["staging-system-7"])
		file := []string{talostest.Write(t, shared, "p.yaml", patch)}
		alone := *shared
		shared.Talos.Patches.All, alone.Talos.Patches.Nodes = file, map[string][]string{}
		addresses.Instances = map[string]string{}
		for i, n := range shared.Nodes()[1:] { // the first has no provider ID yet
			alone.Talos.Patches.Nodes[n.Name], addresses.Instances[n.Name] = file, fmt.Sprint("scaleway://instance/fr-par-1/", i)
		}
		alone.Talos.Patches.Nodes["staging-cp-1"] = file
		var all [][]Rendered
		for _, e := range []*estate.Estate{shared, &alone} {
			r, err := NewRenderer(e, talostest.Bundle(t))
			if err != nil {
				t.Fatal(err)
			}
			configs, err := r.All(addresses)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, configs)
		}
		for i, c := range all[0] {
			if other := all[1][i]; !bytes.Equal(c.bytes, other.bytes) || c.Digest != other.Digest {
				t.Errorf("%s: %s is another one with its own patch:\n%s\n%s", version, c.Node, c.bytes, other.bytes)
			}
			if id := addresses.Instances[c.Node]; !strings.Contains(string(c.bytes), "hostname: "+c.Node+"\n") || !strings.Contains(string(c.bytes), id) {
				t.Errorf("%s: %s lacks its name or its provider ID", version, c.Node)
			}
		}
	}
}

// Field report 13: names and addresses by which the API is reached are in both
// certificates' lists.
func TestFieldReport13CertificatesNameEveryWayIn(t *testing.T) {
	e := talostest.Estate(t)
	a := testAddresses(e)
	c, err := render(t, e, "staging-cp-2")
	if err != nil {
		t.Fatal(err)
	}
	for _, san := range []string{a.API.String(), "203.0.113.7", "127.0.0.1", "k8s.staging.example.org", a.Nodes["staging-cp-2"].String()} {
		if !slices.Contains(c.provider.Machine().Security().CertSANs(), san) {
			t.Errorf("machine.certSANs lacks %s", san)
		}
		if san != a.Nodes["staging-cp-2"].String() && !slices.Contains(c.provider.RawV1Alpha1().ClusterConfig.APIServerConfig.ExtraCertSANs, san) {
			t.Errorf("cluster.apiServer.certSANs lacks %s", san)
		}
	}
	a.API = netip.MustParseAddr("172.16.0.200")
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	moved, err := r.Node(talostest.Node(e, "staging-cp-2"), a)
	if err != nil {
		t.Fatal(err)
	}
	if moved.Digest == c.Digest {
		t.Error("another load balancer address does not change the digest")
	}
	w, err := render(t, e, "staging-system-1")
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(w.provider.Machine().Security().CertSANs(), "203.0.113.7") {
		t.Error("the worker's certificate lacks the gateway's address")
	}
}

// Field report 20: configurations carry neither comments nor examples, and a
// size that no limit of a cloud or of Talos comes near.
func TestFieldReport20ConfigurationsAreSmall(t *testing.T) {
	c, err := render(t, talostest.Estate(t), "staging-cp-1")
	if err != nil {
		t.Fatal(err)
	}
	if n := len(c.Bytes()); n > 16<<10 || bytes.Contains(c.Bytes(), []byte("#")) {
		t.Errorf("%d bytes", n)
	}
	// What counts is the size of what comes out, not of the files that it is made of.
	manifests := "{name: m0, contents: &big '" + strings.Repeat("a", 900<<10) + "'}"
	for i := range MaxSize / (900 << 10) {
		manifests += fmt.Sprintf(", {name: n%d, contents: *big}", i)
	}
	e := talostest.Estate(t)
	e.Talos.Patches.ControlPlane = append(e.Talos.Patches.ControlPlane, talostest.Write(t, e, "big.yaml", "cluster: {inlineManifests: ["+manifests+"]}\n"))
	_, err = render(t, e, "staging-cp-1")
	if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), fmt.Sprint(MaxSize)) || !strings.Contains(err.Error(), "m0 in big.yaml with 921600 bytes") {
		t.Errorf("a huge configuration: %.200v", err)
	}
}

// Field report 22: a private node leaves its default route to DHCP on the
// private interface; any document about links or routes would change that.
func TestFieldReport22TheDefaultRouteIsLeftToDHCP(t *testing.T) {
	e := talostest.Estate(t)
	for _, n := range e.Nodes() {
		c, err := render(t, e, n.Name)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range c.provider.Documents() {
			if !slices.Contains([]string{"v1alpha1", "HostnameConfig", "VolumeConfig", "NetworkDefaultActionConfig", "NetworkRuleConfig"}, d.Kind()) {
				t.Errorf("%s has a %s", n.Name, d.Kind())
			}
		}
		if net := c.provider.RawV1Alpha1().MachineConfig.MachineNetwork; net != nil && len(net.NetworkInterfaces) > 0 {
			t.Errorf("%s has interfaces: %v", n.Name, net.NetworkInterfaces)
		}
	}
}

func TestNothingForControlPlanesOnlyReachesAWorker(t *testing.T) {
	w, err := render(t, talostest.Estate(t), "staging-system-1")
	if err != nil {
		t.Fatal(err)
	}
	m := talostest.Bundle(t).Machine()
	for name, secret := range map[string]string{
		"secretbox key": m.Secrets.SecretboxEncryptionSecret, "etcd": string(m.Certs.Etcd.Crt),
	} {
		if bytes.Contains(w.Bytes(), []byte(secret)) {
			t.Errorf("a worker is sent the %s", name)
		}
	}
	for _, key := range []string{"aggregatorCA", "serviceAccount", "etcd:", "apiServer", "controllerManager", "scheduler:"} {
		if bytes.Contains(w.Bytes(), []byte(key)) {
			t.Errorf("a worker is sent %s", key)
		}
	}
}

func TestRenderedPrintsNoSecret(t *testing.T) {
	c, err := render(t, talostest.Estate(t), "staging-cp-1")
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("%v %+v %#v %s", c, c, c, c)
	for _, s := range talostest.Bundle(t).Secrets() {
		if strings.Contains(text, s.Reveal()) {
			t.Fatal("printing a configuration shows a secret")
		}
	}
}

func TestCompleteFillsDigestsOnceTheGatewayIsKnown(t *testing.T) {
	e := talostest.Estate(t)
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Complete(g, Addresses{}); err != nil {
		t.Fatal(err)
	}
	step, _ := g.Step("machine/staging-cp-1")
	if m := step.Spec.(blueprint.Machine); m.Digest != "" || m.Pending == "" {
		t.Errorf("before the gateway is known: %+v", m)
	}
	e.Talos.Patches.All = []string{talostest.Write(t, e, "odd.yaml", "machine: {typo: 1}\n")}
	odd, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := odd.Complete(g, Addresses{}); outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("a patch that does not fit is not refused before the gateway is there: %v", err)
	}
	if _, err := r.Complete(g, Addresses{Gateway: netip.MustParseAddr("203.0.113.7")}); err != nil {
		t.Fatal(err)
	}
	step, _ = g.Step("machine/staging-cp-1")
	if m := step.Spec.(blueprint.Machine); !strings.HasPrefix(m.Digest, "sha256:") || m.Pending != "" {
		t.Errorf("after: %+v", m)
	}
	if _, err := r.Node(talostest.Node(e, "staging-cp-1"), Addresses{}); outcome.CodeOf(err) != outcome.Unknown {
		t.Errorf("without addresses: %v", err)
	}
}

func TestFilesThatTheEstateNames(t *testing.T) {
	cases := []struct {
		name string
		set  func(*testing.T, *estate.Estate)
		want string
	}{
		{"missing patch", func(_ *testing.T, e *estate.Estate) { e.Talos.Patches.All = []string{"none.yaml"} }, "could not read none.yaml"},
		{"audit policy of another kind", func(t *testing.T, e *estate.Estate) {
			e.Kubernetes.APIServer.AuditPolicy = talostest.Write(t, e, "a.yaml", "apiVersion: v1\nkind: ConfigMap\n")
		}, "it is not a Policy of audit.k8s.io/v1"},
		{"empty admission", func(t *testing.T, e *estate.Estate) {
			e.Kubernetes.Admission = []estate.AdmissionPlugin{{Name: "PodSecurity", Configuration: talostest.Write(t, e, "p.yaml", "{}")}}
		}, "it is empty"},
		{"not an object", func(t *testing.T, e *estate.Estate) {
			e.Kubernetes.APIServer.AuditPolicy = talostest.Write(t, e, "a.yaml", "- a\n")
		}, "not a YAML object"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			e := talostest.Estate(t)
			c.set(t, e)
			_, err := NewRenderer(e, talostest.Bundle(t))
			if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

// The cloud controller knows a node by its provider ID, which Talos for metal does not
// set. One that the file gives stays.
func TestProviderID(t *testing.T) {
	e := talostest.Estate(t)
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	a := testAddresses(e)
	a.Instances = InstancesOf(e, plan.Live{Steps: map[string]plan.Observed{"server/staging-cp-1": {CloudID: "1f0c"}}})
	for name, want := range map[string]string{"staging-cp-1": "provider-id: scaleway://instance/fr-par-1/1f0c", "staging-cp-2": ""} {
		c, err := r.Node(talostest.Node(e, name), a)
		if err != nil {
			t.Fatal(err)
		}
		if has := strings.Contains(string(c.Bytes()), "provider-id"); has != (want != "") || !strings.Contains(string(c.Bytes()), want) {
			t.Errorf("%s: provider-id in the configuration: %t, want %q", name, has, want)
		}
	}
}

// Nodes of one pool share a configuration, but each has the label of its own zone.
func TestZonesOfOnePool(t *testing.T) {
	e := talostest.Estate(t)
	e.ControlPlane.Zones = []string{"fr-par-1", "fr-par-2", "fr-par-3"}
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	for i, zone := range e.ControlPlane.Zones {
		c, err := r.Node(e.Nodes()[i], testAddresses(e))
		if err != nil || c.Labelling().Labels["topology.kubernetes.io/zone"] != zone {
			t.Errorf("%s: %v, %v", zone, c.Labelling(), err)
		}
	}
}
