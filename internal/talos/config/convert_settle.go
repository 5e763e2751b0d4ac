package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
)

// Talos 1.14 reads the older section of a program if the program has no document. Only that section can hold
// some settings, such as the kubelet's extraMounts. So a patch with one keeps the whole section there.

// keepable are the sections that can stay in the older form, each with the kinds of documents that replace it.
var keepable = []struct {
	old   string
	kinds []string
}{
	{"machine.kubelet", []string{k8s.KubeletConfig, k8s.KubeCredentialProviderConfig}},
	{"cluster.apiServer", []string{k8s.KubeAPIServerConfig}},
	{"cluster.controllerManager", []string{k8s.KubeControllerManagerConfig}},
	{"cluster.scheduler", []string{k8s.KubeSchedulerConfig}},
	{"cluster.proxy", []string{k8s.KubeProxyConfig}},
}

const (
	apiFlagsKey    = "cluster.apiServer.extraArgs"
	proxyFlagsKey  = "cluster.proxy.extraArgs"
	authorizersKey = "cluster.apiServer.authorizationConfig"
)

// olderFlag says whether KubeAPIServerConfig refuses a flag that the older section takes.
func olderFlag(flag string) bool {
	return slices.ContainsFunc([]string{"oidc-", "anonymous-auth", "authentication-config", "authorization-mode",
		"authorization-webhook-"},
		func(prefix string) bool { return strings.HasPrefix(flag, prefix) })
}

// cutOlderFlags takes out the flags that work only in the older form. With its document, kube-proxy
// gets a file of settings, and then ignores most flags.
func (s *conversion) cutOlderFlags() map[string]any {
	api := tree{}
	flags, _ := s.main.get(apiFlagsKey).(tree)
	for flag := range flags {
		if olderFlag(flag) {
			api[flag] = flags.pull(flag)
		}
	}
	older := map[string]any{apiFlagsKey: api}
	flags, _ = s.main.get(proxyFlagsKey).(tree)
	for flag, value := range flags {
		if had, there := s.proxyFlags[flag]; !there || !reflect.DeepEqual(value, had) { // an older key has set it
			older[proxyFlagsKey] = s.main.cut(proxyFlagsKey)
			break
		}
	}
	return older
}

// settle moves a program's documents back into its older section, if lift had to leave a setting in that section.
// It returns a breach if a document has a setting that the older section cannot hold.
func (s *conversion) settle(oidc *estate.OIDC) *breach {
	for _, f := range features {
		if s.docs[f.kind] != nil { // a document has switched it on again
			s.main.cut(f.old)
		}
	}
	for _, k := range keepable {
		left, _ := s.main.get(k.old).(tree)
		if len(left) == 0 || s.docs[k.kinds[0]] == nil {
			continue
		}
		cause := causeIn(k.old, left)
		if k.kinds[0] == k8s.KubeAPIServerConfig {
			if other := s.settleAccess(oidc); other != "" {
				return bothForms(other, cause)
			}
		}
		for _, kind := range k.kinds {
			s.lowerDocument(kind)
			if rest := s.docs[kind].settings(); len(rest) > 0 {
				return bothForms(kind+"."+rest[0], cause)
			}
			delete(s.docs, kind)
		}
	}
	return nil
}

// causeIn names a key for which a section stays.
func causeIn(old string, left tree) string {
	key := slices.Min(slices.Collect(maps.Keys(left)))
	if flags, is := left[key].(tree); is && len(flags) > 0 {
		key += "." + slices.Min(slices.Collect(maps.Keys(flags)))
	}
	return old + "." + key
}

func bothForms(newer, older string) *breach {
	return newBreach(older, "does not go with "+newer,
		"the first works only in the form of Talos 1.13, and the second only in that of 1.14",
		"remove one of them")
}

// settleAccess removes the documents that the older section of the API server would ignore or be overruled by.
// It names a setting that would be lost.
func (s *conversion) settleAccess(oidc *estate.OIDC) (lost string) {
	api := s.docs[k8s.KubeAPIServerConfig]
	if api["apiPort"] != nil && api.pull("apiPort") != constants.DefaultControlPlanePort {
		return k8s.KubeAPIServerConfig + ".apiPort"
	}
	if doc := s.docs[k8s.KubeAuthenticationConfig]; doc != nil {
		flags, ok := flagsOf(doc["configuration"])
		if !ok || (flags != nil && (oidc == nil || !maps.Equal(flags, oidcFlags(oidc)))) {
			return k8s.KubeAuthenticationConfig + ".configuration"
		}
		for flag, value := range flags {
			if own := s.main.in("cluster", "apiServer", "extraArgs"); own[flag] == nil {
				own[flag] = value
			}
		}
		delete(s.docs, k8s.KubeAuthenticationConfig)
	}
	if s.main.get(authorizersKey) == nil {
		return ""
	}
	for _, name := range s.named(k8s.KubeAuthorizerConfig) {
		if !slices.Contains(onlyControl, name) {
			return name
		}
		delete(s.docs, name) // Talos adds these two to the older list
	}
	return ""
}

// restoreAccess brings back the documents that settleAccess removes.
func (s *conversion) restoreAccess() {
	if s.docs[k8s.KubeAuthenticationConfig] == nil {
		s.doc(k8s.KubeAuthenticationConfig)["configuration"] = k8s.DefaultAuthenticationConfig().AuthConfig.Object
	}
	for _, a := range k8s.DefaultAuthorizationConfig() {
		s.doc(documentName(a))["type"] = a.AuthorizerType
	}
}
