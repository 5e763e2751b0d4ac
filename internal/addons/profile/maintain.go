package profile

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/rbac"
	"bastide/internal/incluster"
	"bastide/internal/kube"
)

// Pod is what the add-on maintain needs besides its API key.
type Pod struct {
	incluster.Settings
	Registry string // the endpoint of the namespace for its image; empty until that exists
	Image    PodImage
	KeyLives map[string]incluster.KeyLife
}

// PodImage is an image that up pushes.
type PodImage struct {
	Digest string // empty until it is pushed
	Build  string // of its binary
	Arch   string
}

// podValues are what the manifest can use.
type podValues struct {
	Pod
	Secret                                         map[string]string // in base64
	PullSecret, Reference, Every, Lives, CanDelete string
	DNSPolicy                                      core.DNSPolicy
}

// MaintainObjects gives the objects of the add-on maintain. Objects leaves them out, because they depend on the other
// add-ons.
func MaintainObjects(e *estate.Estate, f Facts) ([]*kube.Object, error) {
	v := podValues{Pod: f.Pod, Secret: map[string]string{}, Reference: e.Maintenance.Pod.Image,
		Every: e.Maintenance.Pod.Period().String(), DNSPolicy: podDNS(e.Maintenance.Alerts),
		CanDelete: e.PodCanDelete()}
	settings, err := f.Pod.Encode()
	if err != nil {
		return nil, err
	}
	key := f.Keys[estate.MaintainName]
	add := func(name, value string) { v.Secret[name] = base64.StdEncoding.EncodeToString([]byte(value)) }
	add("SCW_ACCESS_KEY", key.Access.Reveal())
	add("SCW_SECRET_KEY", key.Secret.Reveal())
	add(incluster.SettingsKey, string(settings))
	for _, name := range e.PodSecrets() {
		value := ""
		if e.Secrets.Read != nil {
			value, _ = e.Secrets.Read(name) // an add-on is not applied without its secrets
		}
		add(incluster.ValuePrefix+name, value)
	}
	if e.PushesPodImage() {
		repository := cmp.Or(v.Registry, "known-when-it-exists/"+e.PodNamespace()) + "/" + estate.PodImageName
		host, _, _ := strings.Cut(repository, "/")
		v.Reference = repository + ":known-when-it-is-pushed"
		if v.Image.Digest != "" {
			v.Reference = repository + "@" + v.Image.Digest
		}
		v.Image.Arch = cmp.Or(v.Image.Arch, e.Nodes()[0].Arch(), "amd64")
		v.PullSecret = fmt.Sprintf(`{"auths":{%q:{"username":"nologin","password":%q}}}`, host, key.Secret.Reveal())
	}

	objects, err := v.render()
	if err != nil || !e.PodFreesVolumes() {
		return objects, err
	}

	rights, err := rbac.ReleaseRights(kube.ReleaseTaint)
	return append(objects, rights...), err
}

func (v podValues) render() ([]*kube.Object, error) {
	lives, err := json.Marshal(v.KeyLives)
	if err != nil {
		return nil, err
	}
	v.Lives = string(lives)
	var text bytes.Buffer
	if err := manifests.ExecuteTemplate(&text, estate.MaintainName+".yaml", v); err != nil {
		return nil, err
	}
	role, unmade := rbac.MaintainRole()
	objects, err := decodeOnce(estate.MaintainName, text.String())
	return append([]*kube.Object{role}, objects...), errors.Join(unmade, err)
}

// podDNS is the node's resolver, so that alerts leave while the cluster's DNS is down. Only a receiver that is a
// Service needs the other.
func podDNS(a estate.Alerts) core.DNSPolicy {
	for _, address := range []estate.Address{a.Alertmanager, a.Webhook, a.Heartbeat} {
		if u, err := url.Parse(string(address)); err == nil && strings.Contains(u.Hostname()+".", ".svc.") {
			return core.DNSClusterFirstWithHostNet
		}
	}
	return core.DNSDefault
}
