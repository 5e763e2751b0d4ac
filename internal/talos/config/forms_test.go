package config

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/talostest"
)

// The documents of Talos 1.14 say what the keys of 1.13 said, for every setting of the
// file: an upgrade of the nodes changes nothing by itself.
func TestBothFormsSayTheSame(t *testing.T) {
	e := talostest.Estate(t)
	e.Kubernetes.Kubelet = estate.Kubelet{ExtraArgs: map[string]string{"v": "2"}, ExtraConfig: map[string]any{"maxPods": 150, "evictionHard": map[string]any{"memory.available": "200Mi"}}}
	e.Kubernetes.APIServer.ExtraArgs = map[string]string{"profiling": "false"}
	e.Kubernetes.OIDC = &estate.OIDC{Issuer: "https://login.example.org", ClientID: "kubernetes", Username: "email", Groups: "groups", Prefix: "oidc:"}
	e.Kubernetes.Etcd = estate.Etcd{Quota: 4 << 30, ExtraArgs: map[string]string{"election-timeout": "2000"}}
	for _, n := range e.Nodes() {
		e.Talos.Version = "v1.13.5"
		old, err := render(t, e, n.Name)
		if err != nil {
			t.Fatal(err)
		}
		e.Talos.Version = "v1.14.1"
		next, err := render(t, e, n.Name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(next.Bytes()), "kubelet:\n") || !strings.Contains(string(next.Bytes()), "kind: KubeletConfig") {
			t.Errorf("%s has no document for its kubelet", n.Name)
		}
		v, err := older(next.provider)
		if err != nil {
			t.Fatal(err)
		}
		if v.rest != "" {
			t.Errorf("%s: the older form has no place for\n%s", n.Name, v.rest)
		}
		_, text, err := reread(v.Provider)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.ReplaceAll(string(text), "v1.14.1", "v1.13.5"); got != string(old.Bytes()) {
			a, b := strings.Split(string(old.Bytes()), "\n"), strings.Split(got, "\n")
			for i := range a {
				if i >= len(b) || a[i] != b[i] {
					t.Fatalf("%s, line %d:\n1.13 %s\n1.14 %s", n.Name, i+1, strings.Join(a[i:min(i+6, len(a))], "\n"), strings.Join(b[min(i, len(b)-1):min(i+6, len(b))], "\n"))
				}
			}
			t.Fatalf("%s: 1.14 says more", n.Name)
		}
	}
}

// Talos 1.14 takes documents, and what a patch may not do it may not do there either.
func TestPatchesOfDocuments(t *testing.T) {
	for _, c := range []struct{ node, patch, want string }{
		{"staging-cp-1", "machine:\n  kubelet:\n    nodeIP: {validSubnets: [10.0.0.0/8]}\n",
			"p.yaml:3: machine.kubelet.nodeIP.validSubnets holds 10.0.0.0/8"},
		{"staging-cp-1", "cluster: {discovery: {enabled: true}}\n", "p.yaml:1: cluster.discovery.enabled is on"},
		{"staging-cp-1", "cluster: {network: {cni: {name: calico}}}\n", "cluster.network.cni.name is not a network plug-in"},
		{"staging-cp-1", "cluster: {network: {podSubnets: [many]}}\n", "cluster.network.podSubnets holds what is not an address range"},
		{"staging-cp-1", "cluster: {secret: YQ==}\n", "has another"},
		{"staging-cp-1", "machine: {$patch: delete}\n", "machine is deleted"},
		{"staging-cp-1", "cluster: {$patch: delete}\n", "p.yaml"},
		{"staging-cp-1", "cluster: {apiServer: {extraVolumes: " + volumes + "}}\n---\n" + patchOf("KubeAPIServerConfig", "startupProbes: true"),
			"cluster.apiServer.extraVolumes does not go with KubeAPIServerConfig.startupProbes"},
		{"staging-system-1", "cluster:\n  proxy: {disabled: true}\n", "p.yaml:2: cluster.proxy is set"},
		{"staging-system-1", "cluster: {allowSchedulingOnControlPlanes: true}\n", "move it to talos.patches.controlPlane"},
		{"staging-cp-1", patchOf("KubeFlannelCNIConfig", "$patch: delete") + "---\n" + patchOf("KubeStaticPodConfig", "name: a\n$patch: delete"), ""},
		{"staging-cp-1", patchOf("KubeNodeConfig", "nodeIP: {validSubnets: ['0.0.0.0/0']}"),
			"p.yaml:3: KubeNodeConfig.nodeIP.validSubnets holds 0.0.0.0/0"},
		{"staging-cp-1", patchOf("KubeNetworkConfig", "podSubnets: [10.1.0.0/16]"), "KubeNetworkConfig has other pod or service ranges"},
		{"staging-cp-1", patchOf("KubeletConfig", "config: {maxPods: many}"), "p.yaml:3: KubeletConfig.config.maxPods"},
		{"staging-cp-1", patchOf("KubeClusterConfig", "endpoint: 'https://1.2.3.4:6443'"), "KubeClusterConfig.endpoint is not https://"},
		{"staging-cp-1", patchOf("KubeletConfig", "$patch: delete"), "KubeletConfig is deleted"},
		{"staging-cp-1", patchOf("KubeAuthorizerConfig", "name: node\n$patch: delete"), "KubeAuthorizerConfig/node is deleted"},
		{"staging-cp-1", patchOf("DiscoveryServiceConfig", "name: a\nendpoint: https://a.example"), "DiscoveryServiceConfig is there"},
		{"staging-system-1", patchOf("KubeAPIServerConfig", "image: a:b"), "KubeAPIServerConfig is set"},
		{"staging-cp-1", "cluster:\n  etcd:\n    extraArgs: {experimental-max-learners: '2'}\n", "is not a flag of etcd"},
		{"staging-cp-1", "cluster: {etcd: {extraArgs: {tls-min-version: 'TLS1.2'}}}\n", "Talos sets it"},
		{"staging-cp-1", patchOf("KubeAPIServerConfig", "extraArgs: {anonymous-auth: 'true'}"), "KubeAPIServerConfig.extraArgs.anonymous-auth is set"},
		{"staging-system-1", patchOf("SysctlConfig", "params: {a: b}"), ""},
		{"staging-cp-1", patchOf("KubeAPIServerConfig", "extraArgs: {v: '2'}\ncertExtraSANs: [a.example.org]"), ""},
	} {
		e := talostest.Estate(t)
		e.Talos.Version = "v1.14.1"
		e.Talos.Patches.Nodes = map[string][]string{c.node: {talostest.Write(t, e, "p.yaml", c.patch)}}
		_, err := render(t, e, c.node)
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s\n%v", c.patch, err)
		case c.want != "" && (outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s\ngot  %v\nwant %s", c.patch, err, c.want)
		}
	}
}

// A node that still runs 1.13 gets what the file says in the form of 1.13, and with it
// shows no difference.
func TestANodeGetsTheFormOfItsVersion(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Version = "v1.14.1"
	e.Talos.Patches.All = []string{talostest.Write(t, e, "p.yaml", "apiVersion: v1alpha1\nkind: SysctlConfig\nparams: {vm.max_map_count: '262144'}\n")}
	c, err := render(t, e, "staging-cp-1")
	if err != nil {
		t.Fatal(err)
	}
	text, err := c.TextFor("v1.13.5", c.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), "kind: Kube") || !strings.Contains(string(text), "vm.max_map_count") {
		t.Errorf("1.13 gets\n%s", text)
	}
	if digest, err := c.DigestOf(text); err != nil || digest != c.Digest {
		t.Errorf("digest %s, %v; the file's is %s", digest, err, c.Digest)
	}
	if change, err := Compare(text, c.Bytes()); err != nil || len(change.Lines) > 0 || change.Mode != WithoutReboot {
		t.Errorf("the form alone is a change: %+v, %v", change, err)
	}
	e.Talos.Patches.All = []string{talostest.Write(t, e, "p.yaml", "apiVersion: v1alpha1\nkind: FilesystemTrimConfig\ninterval: 168h\n")}
	if c, err = render(t, e, "staging-cp-1"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.TextFor("v1.13.5", c.Bytes()); outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "which has no FilesystemTrimConfig") {
		t.Errorf("a document of 1.14 for a node of 1.13: %v", err)
	}
}
