package estate

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/estate/component"
)

// Limits of etcd's database. etcd warns above 8 GiB, because a member takes too long to
// fetch it. Below half a GiB, ordinary clusters reach the limit and etcd refuses all
// writes.
const (
	smallestQuota = GiB / 2
	largestQuota  = 8 * GiB
)

var (
	flagName      = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`)
	apiServerArgs = ownedArgs{
		"Talos": {
			"advertise-address", "bind-address", "secure-port", "etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile",
			"client-ca-file", "requestheader-client-ca-file", "proxy-client-cert-file", "proxy-client-key-file", "encryption-provider-config",
			"kubelet-client-certificate", "kubelet-client-key", "kubelet-certificate-authority", "service-account-key-file", "service-account-signing-key-file",
			"service-account-issuer", "tls-cert-file", "tls-private-key-file", "admission-control-config-file", "audit-policy-file",
		},
		"network.services": {"service-cluster-ip-range"},
	}
	etcdArgs = ownedArgs{
		"Talos": {
			"name", "data-dir", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "initial-advertise-peer-urls", "advertise-client-urls",
			"listen-peer-urls", "listen-client-urls", "cert-file", "key-file", "trusted-ca-file", "client-cert-auth",
			"peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth", "auto-tls", "peer-auto-tls", "force-new-cluster",
		},
		"etcd.quota": {"quota-backend-bytes"},
	}
	kubeletArgs = ownedArgs{
		"Talos": {"bootstrap-kubeconfig", "kubeconfig", "config", "cert-dir", "root-dir", "container-runtime-endpoint",
			"image-service-endpoint", "hostname-override"},
		"network":    {"node-ip", "cluster-dns", "cluster-domain", "cloud-provider"},
		"the labels": {"node-labels"},
		"the taints": {"register-with-taints"},
	}
	// kubeletConfig are fields that bastide derives from others of the file.
	kubeletConfig = []string{"clusterDNS", "clusterDomain", "tlsCertFile", "tlsPrivateKeyFile", "registerWithTaints", "address"}
)

// ownedArgs lists flags that a user cannot set, by their owner.
type ownedArgs map[string][]string

func (o ownedArgs) owner(flag string) string {
	for owner, flags := range o {
		if slices.Contains(flags, flag) {
			return owner
		}
	}
	return ""
}

func (s *source) validateKubernetes(k *Kubernetes) {
	s.validateArgs("kubernetes.apiServer.extraArgs", k.APIServer.ExtraArgs, apiServerArgs)
	s.validateArgs("kubernetes.etcd.extraArgs", k.Etcd.ExtraArgs, etcdArgs)
	s.validateArgs("kubernetes.kubelet.extraArgs", k.Kubelet.ExtraArgs, kubeletArgs)
	s.validateOIDC(k)
	for _, key := range slices.Sorted(maps.Keys(k.Kubelet.ExtraConfig)) {
		here := keyed("kubernetes.kubelet.extraConfig", key)
		if slices.Contains(kubeletConfig, key) {
			s.refuse(here, "cannot be set here", "bastide derives it from other fields", "remove it")
		} else if fault := component.Kubelet(map[string]any{key: k.Kubelet.ExtraConfig[key]}); fault != nil {
			s.refuse(here, inside(key, fault), fault.Why, "correct it as Kubernetes documents KubeletConfiguration, or remove it")
		}
	}
	for i, a := range k.Admission {
		path := indexed("kubernetes.admission", i)
		if a.Name != "" && !component.IsAdmissionPlugin(a.Name) {
			s.refuse(path+".name", quoted(a.Name)+" is not an admission plug-in", "the API server would ignore its configuration",
				suggest(a.Name, component.AdmissionPlugins, "write the name as Kubernetes documents it, such as PodSecurity"))
		}
	}
	sameNames(s, "kubernetes.admission", k.Admission, func(a AdmissionPlugin) string { return a.Name },
		"a plug-in has one configuration", "merge the two")
	if q := k.Etcd.Quota; q != 0 && (q < smallestQuota || q > largestQuota) {
		s.refuse("kubernetes.etcd.quota", q.String()+" is out of bounds",
			"below 512MiB etcd soon refuses writes, and above 8GiB a member takes too long to catch up", "write between 512MiB and 8GiB, or remove the line for etcd's own 2GiB")
	}
}

var (
	claimName  = regexp.MustCompile(`^[A-Za-z0-9_.:/-]+$`)
	oidcPrefix = regexp.MustCompile(`^[A-Za-z0-9_.-]+[:/#]$`)
	oidcIssuer = regexp.MustCompile(`^https://[^\s?#@]+$`)
)

func (s *source) validateOIDC(k *Kubernetes) {
	o := k.OIDC
	if o == nil {
		return
	}
	if o.Issuer != "" && !oidcIssuer.MatchString(o.Issuer) {
		s.refuse("kubernetes.oidc.issuer", quoted(o.Issuer)+" is not the address of a provider", "Kubernetes accepts only https, and no query",
			"write the field issuer of the provider's /.well-known/openid-configuration")
	}
	for _, claim := range []struct{ path, name string }{{"username", o.Username}, {"groups", o.Groups}} {
		if !claimName.MatchString(claim.name) {
			s.refuse("kubernetes.oidc."+claim.path, quoted(claim.name)+" is not the name of a claim", "tokens have no such field", "write one such as "+claim.path)
		}
	}
	if !oidcPrefix.MatchString(o.Prefix) || strings.HasPrefix(o.Prefix, "system:") {
		s.refuse("kubernetes.oidc.prefix", quoted(o.Prefix)+" cannot be the prefix", "a user of the provider could take the name of another account, such as a member of system:masters",
			`write a word that ends with a colon, such as "oidc:"`)
	}
	for _, flag := range slices.Sorted(maps.Keys(k.APIServer.ExtraArgs)) {
		if strings.HasPrefix(flag, "oidc-") {
			s.refuse(keyed("kubernetes.apiServer.extraArgs", flag), "cannot be set here", "kubernetes.oidc decides it", "remove it")
		}
	}
}

// inside describes an error in a value, with the path of its part.
func inside(key string, fault *component.Fault) string {
	if part := strings.TrimLeft(strings.TrimPrefix(fault.Path, key), "."); part != "" {
		return part + " " + fault.What
	}
	return fault.What
}

func (s *source) validateArgs(path string, args map[string]string, owned ownedArgs) {
	for _, flag := range slices.Sorted(maps.Keys(args)) {
		here := keyed(path, flag)
		if !flagName.MatchString(flag) {
			hint := "write it as the component's help does, in lower case with dashes"
			if bare := strings.TrimLeft(flag, "-"); flagName.MatchString(bare) {
				hint = "leave out the leading dashes: " + bare
			}
			s.refuse(here, quoted(flag)+" is not a flag's name", "the component would not start", hint)
		} else if owner := owned.owner(flag); owner != "" {
			s.refuse(here, "cannot be set here", owner+" decides it, and another value would break the cluster or be ignored", "remove it")
		}
	}
}

// validateQuotaFits limits etcd's database to half of its volume, because defragmentation
// and snapshots write a second copy.
func (s *source) validateQuotaFits(e *Estate) {
	volume, path := e.ControlPlane.Disk.Size, "controlPlane.disk.size"
	if e.ControlPlane.Ephemeral != nil {
		volume, path = e.ControlPlane.Ephemeral.Size, "controlPlane.ephemeral.size"
	}
	if q := e.Kubernetes.Etcd.Quota; q > 0 && q > volume/2 && !s.silenced(path) {
		s.refuse("kubernetes.etcd.quota", fmt.Sprintf("%s does not fit twice into %s (%s)", q, path, volume),
			"defragmenting writes a second copy of the database next to the first", "lower the quota, or enlarge the volume")
	}
}
