package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome/advice"
	"bastide/internal/vault"
)

const (
	secretsResource = "secrets"
	allResources    = "*.*"
	plainProvider   = "identity"
)

// ciphers encrypt Secrets in etcd. key is the name of the key in the API server's configuration.
var ciphers = []struct{ cipher, key, old string }{
	{"secretbox", "key2", "cluster.secretboxEncryptionSecret"}, {"aescbc", "key1", "cluster.aescbcEncryptionSecret"},
}

// encryption is the API server's EncryptionConfiguration. It encrypts Secrets in etcd as earlier versions of Talos do,
// so that an upgraded cluster can read its data.
// With kubernetes.encryption, a last rule writes all other resources plain and also reads them encrypted. So a resource
// can leave the list, and API servers with different lists can run together.
func (r *Renderer) encryption() map[string]any {
	now := r.bundle.DataKeys()
	other := r.bundle.OtherKeys()
	var keyed []any
	// Two keys can have the same name, because the API server tries all keys of a name.
	for i, secret := range []string{now.Secretbox, now.AESCBC, other.Secretbox, other.AESCBC} {
		if secret != "" {
			c := ciphers[i%len(ciphers)]
			keys := []any{map[string]any{"name": c.key, "secret": secret}}
			keyed = append(keyed, map[string]any{c.cipher: map[string]any{"keys": keys}})
		}
	}
	plain := []any{map[string]any{plainProvider: map[string]any{}}}
	names := []any{secretsResource}
	var last []any
	if more := r.estate.Kubernetes.Encryption; more != nil {
		for _, name := range more.Resources {
			if name != secretsResource {
				names = append(names, name)
			}
		}
		last = []any{map[string]any{"resources": []any{allResources}, "providers": slices.Concat(plain, keyed)}}
	}
	first := map[string]any{"resources": names, "providers": slices.Concat(keyed, plain)}
	return map[string]any{"resources": append([]any{first}, last...)}
}

// encryption moves the keys of the first rule to their older places. The document is then empty, unless it says
// more than earlier versions make of these keys.
func (t tree) encryption(doc tree) {
	all := itemsOf(doc.in("config")["resources"])
	if len(all) == 0 {
		return
	}
	rule, _ := all[0].(tree)
	usual := len(all) == 1 && reflect.DeepEqual(rule["resources"], []any{secretsResource})
	free := ciphers // earlier versions have each once, in this order
	for i, p := range itemsOf(rule["providers"]) {
		provider, _ := p.(tree)
		_, known := provider[plainProvider]
		known = known && i > 0
		for j, c := range free {
			part, _ := provider[c.cipher].(tree)
			if keys := itemsOf(part["keys"]); len(keys) == 1 {
				if key, _ := keys[0].(tree); key["name"] == c.key {
					t.set(c.old, key["secret"])
					known = true
					free = free[j+1:]
					break
				}
			}
		}
		usual = usual && known
	}
	if usual {
		delete(doc, "config")
	}
}

// atRest refuses a patch that adds rules of encryption, or changes those of kubernetes.encryption.
func (r rules) atRest(p config.Provider) *breach {
	have, err := encryptionRules(p.K8sEtcdEncryptionConfig().EtcdEncryptionConfig())
	if err == nil && len(have) == 1 && r.renderer.estate.Kubernetes.Encryption == nil {
		return nil // its keys are checked with the other secrets
	}
	if want, _ := encryptionRules(r.renderer.encryption()); err == nil && reflect.DeepEqual(have, want) {
		return nil
	}
	return newBreach(k8s.KubeEtcdEncryptionConfig, "is changed",
		"the secrets bundle alone has to open the data and every snapshot of it",
		"remove the document, and list what is to be encrypted in kubernetes.encryption.resources")
}

// encryptionRule is an item of Kubernetes's EncryptionConfiguration.
type encryptionRule struct {
	Resources []string `yaml:"resources"`
	Providers []map[string]struct {
		Name string `yaml:"name"` // of a KMS
		Keys []struct {
			Name   string `yaml:"name"`
			Secret string `yaml:"secret"`
		} `yaml:"keys"`
	} `yaml:"providers"`
}

func encryptionRules(object map[string]any) ([]encryptionRule, error) {
	text, err := yaml.Marshal(object)
	if err != nil {
		return nil, err
	}
	var whole struct {
		Rules []encryptionRule `yaml:"resources"`
	}
	err = yaml.Unmarshal(text, &whole)
	return whole.Rules, err
}

// AtRest is what an API server encrypts in etcd besides Secrets, and what it can decrypt.
type AtRest struct {
	Writes []string
	reads  []string // the resources that it can decrypt, Secrets included
	keys   []string // the names of the keys that are not from the secrets bundle
	// secrets are the keys themselves, all of them. A rotation changes them, but not their names.
	secrets []string
}

// AtRestOf reads the configuration of a control plane node.
func AtRestOf(text []byte) (AtRest, error) {
	var a AtRest
	p, err := configloader.NewFromBytes(text)
	if err == nil && p.RawV1Alpha1() != nil && p.RawV1Alpha1().ClusterConfig != nil {
		a.secrets = []string{p.Cluster().SecretboxEncryptionSecret(), p.Cluster().AESCBCEncryptionSecret()}
	}
	if err != nil || p.K8sEtcdEncryptionConfig() == nil {
		return AtRest{reads: []string{secretsResource}, secrets: a.secrets}, err
	}
	all, err := encryptionRules(p.K8sEtcdEncryptionConfig().EtcdEncryptionConfig())
	if err != nil {
		// the error may quote a key
		return a, fmt.Errorf("%s has another form than Kubernetes reads", k8s.KubeEtcdEncryptionConfig)
	}
	for _, rule := range all {
		a.add(rule)
	}
	a.Writes = slices.DeleteFunc(a.Writes, func(name string) bool { return name == secretsResource })
	for _, c := range ciphers {
		a.keys = slices.DeleteFunc(a.keys, func(key string) bool { return key == c.cipher+" "+c.key })
	}
	return a, nil
}

// add records the resources and keys of one rule. The API server writes with the first provider, and reads with all.
func (a *AtRest) add(rule encryptionRule) {
	for i, provider := range rule.Providers {
		for kind, p := range provider {
			if kind == plainProvider {
				continue
			}
			a.reads = append(a.reads, rule.Resources...)
			if i == 0 {
				a.Writes = append(a.Writes, rule.Resources...)
			}
			if p.Name != "" {
				a.keys = append(a.keys, kind+" "+p.Name)
			}
			for _, key := range p.Keys {
				a.keys = append(a.keys, kind+" "+key.Name)
				a.secrets = append(a.secrets, key.Secret)
			}
		}
	}
}

// Reads says whether the API server can decrypt all these resources.
func (a AtRest) Reads(resources ...string) bool {
	return slices.Contains(a.reads, allResources) ||
		!slices.ContainsFunc(resources, func(name string) bool { return !slices.Contains(a.reads, name) })
}

// OnlySecrets says whether the API server can decrypt nothing but Secrets.
func (a AtRest) OnlySecrets() bool {
	return !slices.ContainsFunc(a.reads, func(name string) bool { return name != secretsResource })
}

// Newer says that a has a key which next drops, and of which the bundle knows nothing.
func (a AtRest) Newer(next AtRest, b *vault.Bundle) bool {
	known := append([]string{""}, next.secrets...)
	for _, keys := range append(b.RetiredKeys(), b.DataKeys(), b.OtherKeys()) {
		known = append(known, keys.Secretbox, keys.AESCBC)
	}
	return slices.ContainsFunc(a.secrets, func(secret string) bool { return !slices.Contains(known, secret) })
}

// Loses says what a can decrypt and next cannot: a key, or some resources.
func (a AtRest) Loses(next AtRest) (key string, resources bool) {
	if i := slices.IndexFunc(a.keys, func(key string) bool { return !slices.Contains(next.keys, key) }); i >= 0 {
		key = a.keys[i]
	}
	return key, !next.Reads(a.reads...)
}

// WriteAgain is the command that writes all objects of these resources again, so that the API server encrypts them with
// its current key.
func WriteAgain(resources ...string) advice.Command {
	read := advice.Command{"kubectl", "get", strings.Join(resources, ","), "-A", "-o", "json"}
	pipeline := read.With(advice.Pipe, "kubectl", "replace", "-f", "-")
	return advice.Bastide("door", advice.Env, "--", "sh", "-c", pipeline.String())
}
