package estate

import (
	"cmp"
	"slices"
	"strings"
)

// Profile is an add-on that bastide sets up by itself.
type Profile struct {
	Name string // of the add-on
	// First says that nodes are not ready without it, so up applies it as soon as there is a
	// Kubernetes API.
	First bool
	Needs string // another profile that has to be there before it
}

// The names of the add-ons that profiles make.
const (
	CiliumName          = "cilium"
	GatewayName         = "gateway"
	CloudControllerName = "cloud-controller"
	StorageName         = "storage"

	KubeletCertificatesName = "kubelet-certificates"
	SandboxName             = "sandbox"
	MetricsServerName       = "metrics-server"
	CertManagerName         = "cert-manager"
	HostFirewallName        = "host-firewall"
	ArgoCDName              = "argocd" // made by gitops
)

// IsSafeguard reports whether an add-on only protects the estate. No application needs one, so repairs and restores go
// on without those that cannot be applied.
func IsSafeguard(addOn string) bool { return addOn == BackupName || addOn == MaintainName }

// GVisorExtension brings gVisor to the nodes.
const GVisorExtension = "siderolabs/gvisor"

// On says whether the estate has Cilium.
func (c Cilium) On() bool { return is(c.Enabled) }

// On says whether the cluster has the kinds of the Gateway API.
func (g GatewayAPI) On() bool { return is(g.Enabled) }

// On says whether the estate has the cloud controller.
func (c CloudController) On() bool { return is(c.Enabled) }

// On says whether the estate has the storage driver.
func (s Storage) On() bool { return is(s.Enabled) }

// On says whether kubelets have signed certificates.
func (k KubeletCertificates) On() bool { return is(k.Enabled) }

// On says whether pods can run in gVisor.
func (s Sandbox) On() bool { return is(s.Enabled) }

// On says whether the estate has cert-manager.
func (c CertManager) On() bool { return is(c.Enabled) }

// SSH says whether the repository needs an SSH key, and not a user and a password.
func (g GitOps) SSH() bool { return !strings.HasPrefix(g.Repository, "https://") }

// IsAddress says whether a manifest has to be downloaded.
func IsAddress(file string) bool { return strings.Contains(file, "://") }

// Manifests lists the manifests of the estate: those of its profiles, then its own.
func (e *Estate) Manifests() []Manifests {
	var out []Manifests
	if g := e.Addons.Gateway; g.On() {
		out = append(out, Manifests{Name: GatewayName,
			Files: []string{"https://github.com/kubernetes-sigs/gateway-api/releases/download/" + g.Version + "/standard-install.yaml"}})
	}
	return append(out, e.Addons.Manifests...)
}

// KeySecrets are the secrets in Secret Manager with the keys of profiles, by their names. That of
// Argo CD opens its repository, the others are API keys.
func (e *Estate) KeySecrets() map[string]string {
	out := map[string]string{}
	if c := e.Addons.CloudController; c.On() {
		out[CloudControllerName] = cmp.Or(c.Key, e.Name+"-"+CloudControllerName)
	}
	if s := e.Addons.Storage; s.On() {
		out[StorageName] = cmp.Or(s.Key, e.Name+"-"+StorageName)
	}
	if e.Backup != nil {
		out[BackupName] = e.backupKey()
	}
	if e.Addons.SecretsKey != nil {
		out[SecretsKeyName] = e.secretsKey()
	}
	if m := e.Maintenance; m.InCluster {
		out[MaintainName] = cmp.Or(m.Pod.Key, e.Name+"-"+MaintainName)
	}
	if g := e.GitOps; g != nil && g.Credentials != "" {
		out[ArgoCDName] = g.Credentials
	}
	return out
}

func is(enabled *bool) bool { return enabled != nil && *enabled }

// hasRoleOrGroups is false for a person who only works in a tenant's namespace. The add-on tenants binds those.
func hasRoleOrGroups(p Person) bool { return p.Role != "" || len(p.Groups) > 0 }

// Profiles lists the profiles that are on, in the order in which they are applied.
func (e *Estate) Profiles() []Profile {
	beforeCharts, afterCharts := e.optionalProfiles()
	return slices.Concat(switchedOn(beforeCharts), e.chartAddonProfiles(), switchedOn(afterCharts))
}

// IsBuiltInAddOn reports whether bastide has an add-on of a name, even if the file switches that off.
func (e *Estate) IsBuiltInAddOn(name string) bool {
	return name == ArgoCDName ||
		slices.ContainsFunc(slices.Concat(e.optionalProfiles()), func(p optionalProfile) bool { return p.Name == name }) ||
		slices.ContainsFunc(ChartAddons, func(c ChartAddon) bool { return c.Name == name })
}

func (e *Estate) optionalProfiles() (beforeCharts, afterCharts []optionalProfile) {
	a := e.Addons
	cilium := Profile{Name: CiliumName, First: true}
	if e.CiliumGateways() {
		cilium.Needs = GatewayName // its operator looks for the kinds only when it starts
	}
	beforeCharts = []optionalProfile{
		{a.Gateway.On(), Profile{Name: GatewayName, First: true}},
		{a.Cilium.On(), cilium},
		{a.CloudController.On(), Profile{Name: CloudControllerName, First: true}},
		{a.Storage.On(), Profile{Name: StorageName}},
		{a.KubeletCertificates.On(), Profile{Name: KubeletCertificatesName, First: true}}, // Talos asks kubelets whether the API server runs
		{a.Sandbox.On(), Profile{Name: SandboxName}},
		{e.Tenants != nil, Profile{Name: TenantsName, Needs: SandboxName}},
		{a.Cilium.On() && e.HasMetal(), Profile{Name: HostFirewallName}}, // it names addresses that Scaleway assigns
		{e.HasLocalVolumes(), Profile{Name: LocalVolumesName}},
	}
	afterCharts = []optionalProfile{
		{e.Edge.Serves(), Profile{Name: EdgeName, Needs: GatewayName}},
		{e.Edge.Serves(), Profile{Name: EdgeCertificatesName, Needs: CertManagerName}},
		{e.Backup != nil, Profile{Name: BackupName}},
		{a.SecretsKey != nil, Profile{Name: SecretsKeyName}},
		{len(e.Logins()) > 0, Profile{Name: LoginsName}},
		{slices.ContainsFunc(e.Members(), hasRoleOrGroups), Profile{Name: PeopleName}},
		{e.Maintenance.InCluster, Profile{Name: MaintainName}},
	}
	return beforeCharts, afterCharts
}

// optionalProfile is a profile, and whether the estate has it.
type optionalProfile struct {
	on bool
	Profile
}

func switchedOn(profiles []optionalProfile) []Profile {
	var out []Profile
	for _, p := range profiles {
		if p.on {
			out = append(out, p.Profile)
		}
	}
	return out
}
