package config

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

// patchedWith renders a node of a version with patches, which are called 1.yaml, 2.yaml and so on.
func patchedWith(t testing.TB, e *estate.Estate, version, node string, patches ...string) (Rendered, error) {
	t.Helper()
	e.Talos.Version, e.Talos.Patches = version, estate.Patches{}
	for i, text := range patches {
		e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, fmt.Sprintf("%d.yaml", i+1), text))
	}
	return render(t, e, node)
}

// effective is what Talos's controllers read from the text of a configuration, through its own accessors.
func effective(t testing.TB, text []byte) map[string]string {
	t.Helper()
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := validate(p, metalMode{}); err != nil {
		t.Fatalf("Talos refuses the result: %v", err)
	}
	out := map[string]string{}
	say := func(name string, values ...any) { out[name] = strings.TrimSpace(fmt.Sprintln(values...)) }
	k := p.K8sKubeletConfig()
	n := p.K8sNodeConfig()
	dns := p.NetworkResolverConfig()
	say("kubelet", k.Image(), k.ExtraArgs(), k.ExtraConfig(), k.ClusterDNS(), k.DefaultRuntimeSeccompProfileEnabled(), k.DisableManifestsDirectory())
	say("mounts", k.ExtraMounts())
	say("node", n.Labels(), n.Annotations(), n.Taints(), n.NodeIP().ValidSubnets(), n.RegisterWithFQDN(), n.SkipNodeRegistration())
	say("resolver", dns.Resolvers(), dns.SearchDomains().ValueOrZero(), dns.DisableSearchDomain())
	say("kernel", p.SysctlConfig(), p.SysfsConfig(), p.UdevRulesConfig().Rules())
	say("network", p.K8sNetworkConfig().DNSDomain(), p.K8sNetworkConfig().PodCIDRs(), p.K8sNetworkConfig().ServiceCIDRs())
	say("cluster", p.K8sClusterConfig().ClusterName(), p.K8sClusterConfig().ClusterEndpoint(), len(p.DiscoveryServiceConfigs()))
	say("environment", p.Environment().Variables(), p.Machine().Env())
	for i, ca := range p.K8sAPIServerCAConfig().AcceptedCAs() {
		say(fmt.Sprint("authority ", i), string(ca.Crt))
	}
	for _, m := range p.KernelModuleConfigs() {
		say("module "+m.Name(), m.Parameters())
	}
	for _, pod := range p.K8sStaticPodConfigs() {
		say("pod "+pod.Name(), pod.Pod())
	}
	for _, c := range p.CRICustomizationConfigs() {
		say("containerd "+c.Name(), c.Content())
	}
	for name, m := range p.RegistryMirrorConfigs() {
		say("mirror "+name, len(m.Endpoints()), m.SkipFallback())
	}
	if c := p.NetworkTimeSyncConfig(); c != nil {
		say("time", c.Servers(), c.Disabled())
	}
	if c := p.NetworkHostDNSConfig(); c != nil && c.HostDNSEnabled() {
		say("host DNS", c.ForwardKubeDNSToHost(), c.ResolveMemberNames())
	}
	if c := p.K8sKubePrismConfig(); c != nil {
		say("KubePrism", c.Port())
	}
	if c := p.K8sTalosAPIAccessConfig(); c != nil {
		say("access", c.AllowedRoles(), c.AllowedKubernetesNamespaces())
	}
	if c := p.K8sCredentialProviderConfig(); c != nil && len(c.Configuration()) > 0 {
		say("credentials", c.Configuration())
	}
	if p.Machine().Type().IsControlPlane() {
		effectiveControlPlane(p, say)
	}
	return out
}

func effectiveControlPlane(p config.Provider, say func(name string, values ...any)) {
	limits := func(r documents.Resources) []string {
		return []string{r.CPURequests(), r.CPULimits(), r.MemoryRequests(), r.MemoryLimits()}
	}
	mounts := func(all []documents.VolumeMount) (out []string) {
		for _, v := range all {
			if v.Name() != "ca-roots" { // every document has it
				out = append(out, fmt.Sprint(v.HostPath(), v.MountPath(), v.ReadOnly()))
			}
		}
		return out
	}
	api := p.K8sAPIServerConfig()
	manager := p.K8sControllerManagerConfig()
	scheduler := p.K8sSchedulerConfig()
	proxy := p.K8sProxyConfig()
	say("API server", api.Image(), api.ExtraArgs(), api.Env(), api.CertSANs(), api.APIPort(), limits(api.Resources()), mounts(api.ExtraVolumes()))
	say("manager", manager.Enabled(), manager.Image(), manager.ExtraArgs(), manager.Env(), limits(manager.Resources()), mounts(manager.ExtraVolumes()))
	say("scheduler", scheduler.Enabled(), scheduler.Image(), scheduler.ExtraArgs(), scheduler.Env(), scheduler.Config(), limits(scheduler.Resources()),
		mounts(scheduler.ExtraVolumes()))
	say("audit", p.K8sAuditPolicyConfig().Configuration())
	say("etcd", p.Cluster().Etcd().ExtraArgs(), p.Cluster().Etcd().AdvertisedSubnets())
	if proxy.Enabled() { // with a file of settings, kube-proxy ignores flags
		say("proxy", proxy.Image(), proxy.Mode(), proxy.ExtraArgs(), len(proxy.ExtraArgs()) > 0 && proxy.UseConfigFile())
	}
	if c := p.K8sCoreDNSConfig(); c.Enabled() {
		say("CoreDNS", c.Image())
	}
	if c := p.K8sFlannelCNIConfig(); c != nil {
		say("flannel", c.BackendType(), c.BackendPort().ValueOrZero(), c.ExtraArgs(), c.KubeNetworkPoliciesEnabled())
	}
	for _, c := range p.K8sAdmissionControlPluginConfigs() {
		say("admission "+c.Name(), c.Configuration())
	}
	for _, m := range p.K8sInlineManifestConfigs() {
		say("manifest "+m.Name(), m.Contents())
	}
	for _, m := range p.K8sExternalManifestConfigs() {
		say("manifest "+m.URL(), m.Headers())
	}
	var order []string
	for _, a := range p.K8sAuthorizerConfigs() {
		order = append(order, fmt.Sprint(a.Type(), a.Webhook()))
	}
	for i, kind := range []string{"Nodemap[]", "RBACmap[]"} {
		if api.InjectDefaultAuthorizers() && !slices.Contains(order, kind) {
			order = slices.Insert(order, i, kind)
		}
	}
	say("authorizers", order)
}

// sameEffect compares two configurations, and names what differs.
func sameEffect(t testing.TB, want, got []byte) (differences []string) {
	t.Helper()
	a := effective(t, want)
	b := effective(t, got)
	names := slices.Concat(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b)))
	for _, name := range unique(names) {
		if a[name] != b[name] {
			differences = append(differences, fmt.Sprintf("%s:\n want %s\n got  %s", name, a[name], b[name]))
		}
	}
	return differences
}

// upgradeChanges is what an upgrade would change on a node of Talos 1.13, apart from its image and the form.
func upgradeChanges(t testing.TB, old, next Rendered) (lines []string) {
	t.Helper()
	have := bytes.ReplaceAll(old.Bytes(), []byte(":v1.13.5"), []byte(":v1.14.1"))
	text, err := next.TextFor("v1.13.5", have)
	if err != nil {
		return []string{err.Error()}
	}
	for _, d := range sameEffect(t, have, text) {
		lines = append(lines, "before its upgrade, the node would get another "+d)
	}
	change, err := Compare(have, next.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	if digest, err := next.DigestOf(have); err != nil || digest != next.Digest || change.Mode == WithReboot || len(change.Conflicts) > 0 {
		lines = append(lines, fmt.Sprintln("another digest, a reboot or a conflict:", change.Mode, change.Conflicts, err))
	}
	return append(lines, change.Lines...)
}
