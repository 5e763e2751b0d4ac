package config

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

const (
	control = "staging-cp-1"
	worker  = "staging-system-1"
)

// nested is a patch with one value, under a path such as machine.sysctls.
func nested(path, value string) string {
	keys := strings.Split(path, ".")
	return "{" + strings.Join(keys, ": {") + ": " + value + strings.Repeat("}", len(keys)) + "\n"
}

func patchOf(kind, rest string) string {
	return "apiVersion: v1alpha1\nkind: " + kind + "\n" + rest + "\n"
}

//nolint:lll // it has long lines of data
const olderMachine = `machine:
  sysctls: {vm.swappiness: 10, name: kind}
  sysfs: {kernel.mm.transparent_hugepage.enabled: never}
  udev: {rules: ['KERNEL=="b"', 'KERNEL=="a"']}
  kernel: {modules: [{name: nbd, parameters: [nbds_max=4]}, {name: dm_crypt}]}
  nodeLabels: {team: blue, empty: ""}
  nodeAnnotations: {note: "yes"}
  nodeTaints: {busy: "true:NoSchedule"}
  env: {http_proxy: "http://proxy.example.org"}
  time: {servers: [time.example.org]}
  registries: {mirrors: {docker.io: {endpoints: ["https://mirror.example.org"]}}}
  files: [{path: /etc/cri/conf.d/20-customization.part, permissions: 0o644, op: create, content: "[metrics]\n  address = \"a\"\n"}]
  pods: [{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}], volumes: [{name: a, emptyDir: {}}]}}]
  network: {nameservers: [192.0.2.9, 192.0.2.1], searchDomains: [a.example.org], disableSearchDomain: true}
  features: {hostDNS: {resolveMemberNames: true, forwardKubeDNSToHost: false}, kubePrism: {port: 7446}}
  kubelet:
    extraArgs: {v: 2, node-labels: [a=b, c=d]}
    extraConfig: {maxPods: 200, serializeImagePulls: false, evictionHard: {memory.available: 200Mi}}
    clusterDNS: [10.96.0.11]
    registerWithFQDN: false
    defaultRuntimeSeccompProfileEnabled: false
    disableManifestsDirectory: true
    nodeIP: {validSubnets: ["!172.16.0.250/32"]}
    credentialProviderConfig: {apiVersion: kubelet.config.k8s.io/v1, kind: CredentialProviderConfig, providers: [{name: a, matchImages: [a.example.org],
      defaultCacheDuration: 1h, apiVersion: credentialprovider.kubelet.k8s.io/v1}]}
`

//nolint:lll // it has long lines of data
const olderCluster = `machine:
  features: {kubernetesTalosAPIAccess: {enabled: true, allowedRoles: ["os:reader"], allowedKubernetesNamespaces: [a]}}
  controlPlane: {scheduler: {disabled: false}, controllerManager: {disabled: true}}
cluster:
  clusterName: staging
  allowSchedulingOnControlPlanes: true
  discovery: {enabled: false}
  network: {dnsDomain: a.example.org, podSubnets: [10.244.0.0/16], cni: {name: flannel, flannel: {extraArgs: [--iface=eth0]}}}
  apiServer:
    extraArgs: {profiling: false}
    env: {A: b}
    certSANs: [b.example.org]
    resources: {requests: {cpu: 1, memory: 1Gi}}
    disablePodSecurityPolicy: true
    auditPolicy: {apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}
    admissionControl:
      - {name: PodSecurity, configuration: {exemptions: {namespaces: [a]}}}
      - {name: EventRateLimit, configuration: {apiVersion: eventratelimit.admission.k8s.io/v1alpha1, kind: Configuration, limits: [{type: Server, qps: 5, burst: 9}]}}
  controllerManager: {extraArgs: {bind-address: 0.0.0.0}, env: {A: b}, resources: {limits: {memory: 1Gi}}}
  scheduler: {extraArgs: {bind-address: 0.0.0.0}, config: {parallelism: 4}}
  proxy: {mode: ipvs, disabled: false}
  coreDNS: {image: "registry.example.org/coredns:1"}
  inlineManifests: [{name: b, contents: "a: b\n\n  # c\n"}, {name: a, contents: "c: d"}]
  extraManifests: ["https://example.org/a.yaml"]
  extraManifestHeaders: {A: b}
`

const (
	mounts  = "[{source: /var/lib/data, destination: /var/lib/data, type: bind, options: [bind, rshared, rw]}]"
	volumes = "[{hostPath: /var/a, mountPath: /a, readonly: true}]"
	webhook = "{type: Webhook, name: audit, webhook: {timeout: 3s, subjectAccessReviewVersion: v1, matchConditionSubjectAccessReviewVersion: v1, " +
		"failurePolicy: Deny, connectionInfo: {type: InClusterConfig}}}"
	deletion = "{$patch: delete}"
)

// Patches for Talos 1.13 have the same effect with 1.14, and an upgrade changes nothing but the form.
func TestOlderPatchesKeepTheirEffect(t *testing.T) {
	authority := nested("cluster.acceptedCAs", "[{crt: "+base64.StdEncoding.EncodeToString(talostest.Bundle(t).Machine().Certs.OS.Crt)+"}]")
	cilium := func(e *estate.Estate) { e.Addons.Cilium.Enabled = new(true) }
	login := func(e *estate.Estate) {
		e.Kubernetes.OIDC = &estate.OIDC{Issuer: "https://login.example.org", ClientID: "a", Username: "email", Groups: "groups", Prefix: "oidc:"}
	}
	for name, c := range map[string]struct {
		node       string
		patches    []string
		has, lacks string // words of the result
		estate     func(*estate.Estate)
	}{
		"a worker": {node: worker, patches: []string{olderMachine, authority, "cluster: {network: {cni: {name: none}}, discovery: {enabled: false}}"},
			has:   "SysctlConfig SysfsConfig UdevRulesConfig KernelModuleConfig KubeCredentialProviderConfig",
			lacks: "kubelet: sysctls: kernel: nodeLabels: discovery:"},
		"a control plane node": {node: control, patches: []string{olderMachine, olderCluster, authority},
			has: "KubeInlineManifestConfig KubeTalosAPIAccessConfig", lacks: "apiServer: proxy: coreDNS: inlineManifests:"},
		"lists append, and mappings merge": {node: control, patches: []string{olderMachine, `machine:
  udev: {rules: ['KERNEL=="c"']}
  kernel: {modules: [{name: nbd, parameters: [max_part=2]}]}
  network: {nameservers: [192.0.2.5], searchDomains: [b.example.org]}
  kubelet: {clusterDNS: [10.96.0.12], extraArgs: {v: "3"}, extraConfig: {evictionHard: {nodefs.available: 5%}}}`}},
		"deletions": {node: control, patches: []string{olderMachine, olderCluster, `machine:
  sysctls: {vm.swappiness: {$patch: delete}}
  sysfs: {$patch: delete}
  nodeLabels: {$patch: delete}
  nodeTaints: {busy: {$patch: delete}}
  kernel: {modules: [{name: nbd, $patch: delete}]}
  network: {nameservers: {$patch: delete}}
  features: {hostDNS: {$patch: delete}, kubernetesTalosAPIAccess: {$patch: delete}}
  kubelet: {extraConfig: {maxPods: {$patch: delete}}, extraArgs: {v: {$patch: delete}}}
cluster:
  allowSchedulingOnControlPlanes: false
  inlineManifests: [{name: a, $patch: delete}]
  apiServer: {admissionControl: {$patch: delete}, auditPolicy: {$patch: delete}}`}, lacks: "KubeAdmissionControlConfig SysfsConfig nbd"},
		"settings of what is off wait": {node: control, patches: []string{
			"machine: {features: {kubePrism: {enabled: false, port: 7446}, kubernetesTalosAPIAccess: {allowedRoles: ['os:reader']}}}",
			"machine: {features: {kubePrism: {enabled: true}, kubernetesTalosAPIAccess: {enabled: true}}}"}, has: "7446 os:reader"},
		"all is off": {node: control, lacks: "KubePrismConfig KubeFlannelCNIConfig", patches: []string{
			"machine: {features: {kubePrism: {enabled: false}, hostDNS: {enabled: false, forwardKubeDNSToHost: false}}}\n" +
				"cluster: {network: {cni: {name: none}}, proxy: {disabled: true}, coreDNS: {disabled: true}}"}},
		"what bastide does for Cilium": {
			node: control, estate: cilium, patches: []string{"cluster: {network: {cni: {name: none}}, proxy: {disabled: true}}"},
		},
		"a custom plug-in": {
			node: control, patches: []string{nested("cluster.network.cni", "{name: custom, urls: ['https://example.org/cni.yaml']}")},
		},
		"names that no document takes": {node: control, patches: []string{nested("cluster.inlineManifests", "[{name: My_Manifest, contents: 'a: b'}]")}},
		"documents that 1.13 has too": {node: worker, patches: []string{
			patchOf("ResolverConfig", "nameservers: [{address: 192.0.2.1}]\nsearchDomains: {domains: [a.example.org]}"), nested("machine.sysctls", "{a: b}")}},
		"mounts of the kubelet": {node: worker, patches: []string{nested("machine.kubelet.extraMounts", mounts), olderMachine},
			has: "extraMounts: KubeNodeConfig", lacks: "KubeletConfig"},
		"the folder of manifests": {node: worker, patches: []string{nested("machine.kubelet.disableManifestsDirectory", "false")}, lacks: "KubeletConfig"},
		"volumes and flags of the control plane": {node: control, estate: login, lacks: "KubeAuthenticationConfig KubeProxyConfig", patches: []string{
			"cluster: {apiServer: {extraVolumes: " + volumes + ", extraArgs: {oidc-username-claim: sub, anonymous-auth: true}}, scheduler: {extraVolumes: " +
				volumes + "}, controllerManager: {extraVolumes: " + volumes + "}, proxy: {extraArgs: {metrics-bind-address: '0.0.0.0:10249'}}}", olderCluster}},
		"the order of authorizers": {node: control, patches: []string{nested("cluster.apiServer.authorizationConfig", "["+webhook+"]")}},
		"a section returns to its documents": {node: control, has: "KubeletConfig KubeAuthenticationConfig KubeAuthorizerConfig", patches: []string{
			"machine: {kubelet: {extraMounts: " + mounts + "}}\ncluster: {apiServer: {authorizationConfig: [" + webhook + "]}}",
			"machine: {kubelet: {extraMounts: " + deletion + "}}\ncluster: {apiServer: {authorizationConfig: " + deletion + "}}"}},
	} {
		t.Run(name, func(t *testing.T) {
			e := talostest.Estate(t)
			if c.estate != nil {
				c.estate(e)
			}
			old, err := patchedWith(t, e, "v1.13.5", c.node, c.patches...)
			if err != nil {
				t.Fatal(err)
			}
			next, err := patchedWith(t, e, "v1.14.1", c.node, c.patches...)
			if err != nil {
				t.Fatal(err)
			}
			lines := sameEffect(t, old.Bytes(), next.Bytes())
			if lines = append(lines, upgradeChanges(t, old, next)...); len(lines) > 0 {
				t.Error(strings.Join(lines, "\n"))
			}
			checkWords(t, next, c.has, c.lacks)
		})
	}
}

// checkWords fails the test unless a configuration has each word of has, and no word of lacks.
func checkWords(t *testing.T, c Rendered, has, lacks string) {
	t.Helper()
	words := strings.Fields(string(c.Bytes()))
	for _, word := range strings.Fields(has) {
		if !slices.Contains(words, word) {
			t.Errorf("the result lacks %s", word)
		}
	}
	for _, word := range strings.Fields(lacks) {
		if slices.Contains(words, word) {
			t.Errorf("the result has %s", word)
		}
	}
}

// Older keys and documents change the same settings, and the later one wins.
func TestBothFormsMix(t *testing.T) {
	const taint = "node-role.kubernetes.io/control-plane"
	older := nested("machine.sysctls", "{a: older, b: older}")
	newer := patchOf("SysctlConfig", "params: {a: newer}")
	kept := nested("machine.kubelet", "{extraMounts: "+mounts+", extraArgs: {v: '1'}}")
	for _, c := range []struct {
		patches     []string
		name, wants string
	}{
		{[]string{older, newer}, "kernel", "a:newer b:older"},
		{[]string{newer, older}, "kernel", "a:older b:older"},
		{[]string{older + "---\n" + newer}, "kernel", "a:newer b:older"},
		{[]string{newer + "---\n" + older}, "kernel", "a:older b:older"},
		{[]string{older, patchOf("SysctlConfig", "params: {a: "+deletion+"}")}, "kernel", "map[b:older]"},
		{[]string{newer, nested("machine.sysctls", "{a: "+deletion+", c: d}")}, "kernel", "map[c:d]"},
		{[]string{patchOf("UdevRulesConfig", "rules: [a]"), nested("machine.udev.rules", "[b]")}, "kernel", "[a b]"},
		{[]string{kept, patchOf("KubeletConfig", "extraArgs: {v: '2'}")}, "kubelet", "v:[2]"},
		{[]string{kept, patchOf("KubeletConfig", "extraArgs: {v: '2'}")}, "mounts", "/var/lib/data"},
		{[]string{nested("machine.features.kubePrism.enabled", "false"), patchOf("KubePrismConfig", "port: 7446")}, "KubePrism", "7446"},
		{[]string{patchOf("ResolverConfig", "nameservers: [{address: 192.0.2.1, protocol: DoT, tlsServerName: a.example.org}]"),
			nested("machine.network.nameservers", "[192.0.2.2]")}, "resolver", "a.example.org} {192.0.2.2"},
		{[]string{patchOf("KubeNodeConfig", "taints: {"+taint+": "+deletion+", a: NoExecute}"), older}, "node", "map[a:NoExecute]"},
		{[]string{"{cluster: {allowSchedulingOnMasters: true}, machine: {nodeTaints: {a: NoExecute}}}"}, "node", "map[a:NoExecute]"},
		{[]string{nested("cluster.apiServer.extraArgs", "{tls-min-version: VersionTLS13, v: '2'}")}, "API server", "map[v:[2]]"},
	} {
		got, err := patchedWith(t, talostest.Estate(t), "v1.14.1", control, c.patches...)
		if err != nil {
			t.Errorf("%q: %v", c.patches, err)
		} else if have := effective(t, got.Bytes())[c.name]; !strings.Contains(have, c.wants) {
			t.Errorf("%q: %s is %s, want %s in it", c.patches, c.name, have, c.wants)
		}
	}
}

// The way to the older form and back changes no byte of what documents have set.
func TestAnOlderKeyLeavesDocumentsAlone(t *testing.T) {
	docs := strings.Join([]string{
		patchOf("KubeAPIServerConfig", "startupProbes: false\napiPort: 6443"),
		patchOf("KubeProxyConfig", "extraArgs: {v: '2'}\nconfig: {metricsBindAddress: '0.0.0.0:10249'}\nresources: {limits: {memory: 1Gi}}"),
		patchOf("KubeFlannelCNIConfig", "backendMTU: 1400\nextraArgs: [--iface=eth0]"),
		patchOf("KubePrismConfig", "tlsServerName: a.example.org"),
		patchOf("KubeNetworkConfig", "nodeCIDRMaskSizeIPv4: 25"),
		patchOf("ResolverConfig", "searchDomains: {domains: []}"),
		patchOf("KubeNodeConfig", "taints: {node-role.kubernetes.io/control-plane: PreferNoSchedule}"),
		patchOf("KubeAuthorizerConfig", "name: audit\ntype: Webhook\nwebhook: {timeout: 3s}"),
		patchOf("KubeInlineManifestConfig", "name: a\nmanifest: \" a: b\\n\\n\""),
		patchOf("KernelModuleConfig", "name: nbd"),
	}, "---\n")
	e := talostest.Estate(t)
	want, err := patchedWith(t, e, "v1.14.1", control, docs)
	if err != nil {
		t.Fatal(err)
	}
	got, err := patchedWith(t, e, "v1.14.1", control, docs, nested("cluster.discovery.enabled", "false"))
	if err != nil {
		t.Fatal(err)
	}
	if change, err := Compare(want.Bytes(), got.Bytes()); err != nil || got.Digest != want.Digest {
		t.Errorf("%v\n%s", err, strings.Join(change.Lines, "\n"))
	}
}
