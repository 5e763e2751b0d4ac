package node

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

type object = map[string]any

// mountedOver is what the API server reads in one of its secret files: a file of the node, if the pod mounts that in
// its place. Talos writes such files only when it boots. For a missing one the runtime makes a folder, and cannot mount
// it.
func (a *apiserver) mountedOver(cfg config.Config, name string, own []byte) ([]byte, error) {
	for _, v := range cfg.K8sAPIServerConfig().ExtraVolumes() {
		if v.MountPath() != path.Join(constants.KubernetesAPIServerSecretsDir, name) {
			continue
		}
		i := slices.IndexFunc(a.userFiles, func(f config.File) bool { return f.Path() == v.HostPath() })
		if i < 0 {
			return nil, fmt.Errorf("error mounting %q to rootfs at %q: not a directory", v.HostPath(), v.MountPath())
		}
		return []byte(a.userFiles[i].Content()), nil
	}
	return own, nil
}

// encryption is the configuration of secrets in etcd: the configured ciphers first, and
// plain text for older values.
func encryption(cfg config.Config) object {
	if c := cfg.K8sEtcdEncryptionConfig(); c != nil {
		whole := object{"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration"}
		maps.Copy(whole, c.EtcdEncryptionConfig())
		return whole
	}
	cl := cfg.Cluster()
	var providers []any
	if s := cl.SecretboxEncryptionSecret(); s != "" {
		providers = append(providers, object{"secretbox": object{"keys": []any{object{"name": "key2", "secret": s}}}})
	}
	if s := cl.AESCBCEncryptionSecret(); s != "" {
		providers = append(providers, object{"aescbc": object{"keys": []any{object{"name": "key1", "secret": s}}}})
	}
	providers = append(providers, object{"identity": object{}})
	return object{
		"apiVersion": "v1", "kind": "EncryptionConfig",
		"resources": []any{object{"resources": []any{"secrets"}, "providers": providers}},
	}
}

// admission is the configuration of the admission plug-ins.
func admission(cfg config.Config) object {
	plugins := []any{}
	for _, p := range cfg.K8sAdmissionControlPluginConfigs() {
		plugins = append(plugins, object{"name": p.Name(), "configuration": p.Configuration()})
	}
	return object{"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": plugins}
}

// authentication says who may log in besides those with certificates and tokens of the cluster.
// Before Talos 1.14 there is none.
func authentication(cfg config.Config) object {
	c := cfg.K8sAuthenticationConfig()
	if c == nil {
		return nil
	}
	whole := object{}
	maps.Copy(whole, c.Configuration())
	whole["apiVersion"], whole["kind"] = "apiserver.config.k8s.io/v1beta1", "AuthenticationConfiguration"
	return whole
}

// authorizers are the configured ones, and always Node and RBAC.
func authorizers(cfg config.Config) object {
	var list []any
	has := map[string]bool{}
	for _, a := range cfg.K8sAuthorizerConfigs() {
		has[a.Type()] = true
		entry := object{"type": a.Type(), "name": a.Name()}
		if w := a.Webhook(); len(w) > 0 {
			entry["webhook"] = w
		}
		list = append(list, entry)
	}
	if !has["RBAC"] {
		list = append([]any{object{"type": "RBAC", "name": "rbac"}}, list...)
	}
	if !has["Node"] {
		list = append([]any{object{"type": "Node", "name": "node"}}, list...)
	}
	version := "apiserver.config.k8s.io/v1"
	if kubernetesMinor(imageTag(cfg.K8sAPIServerConfig().Image())) < 32 {
		version += "beta1"
	}
	return object{"apiVersion": version, "kind": "AuthorizationConfiguration", "authorizers": list}
}
