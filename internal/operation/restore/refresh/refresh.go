// Package refresh gives bastide's own controllers and jobs in a snapshot today's place, keys and servers. They start
// together with etcd, before any add-on is applied, and a restore can be killed in between.
package refresh

import (
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/talos/snapshot"
)

// cloudClients are the add-ons whose programs change something at Scaleway.
var cloudClients = []string{estate.CloudControllerName, estate.StorageName, estate.BackupName}

type editor struct {
	wanted    map[string]runtime.Object // Secrets and lists of nodes, by their keys in etcd
	revoked   []string                  // the keys in etcd of Secrets that must not come back
	workloads workloads
}

// Snapshot corrects the objects that a marked snapshot has, and adds none. moved says that it is of an estate in
// another place. A program for which this estate has no key then loses the old one, and so does not start.
func Snapshot(f *os.File, keys snapshot.Keys, e *estate.Estate, facts profile.Facts, moved bool) error {
	ed := &editor{wanted: map[string]runtime.Object{}, workloads: workloads{}}
	for _, name := range append(slices.Clone(cloudClients),
		estate.SecretsKeyName, estate.KubeletCertificatesName, estate.ArgoCDName) {
		if err := ed.addProfile(e, name, facts); err != nil {
			return err
		}
		if _, known := facts.Keys[name]; !known {
			secret := keyOf("Secret", profile.KeyObject(e, name))
			delete(ed.wanted, secret)
			if moved && slices.Contains(cloudClients, name) {
				ed.revoked = append(ed.revoked, secret)
			}
		}
	}
	folders := slices.Concat(slices.Collect(maps.Keys(ed.wanted)), ed.revoked, ed.workloads.folders(), podFolders)
	return keys.Rewrite(f, folders, ed.edit)
}

func (ed *editor) addProfile(e *estate.Estate, name string, facts profile.Facts) error {
	on := (name == estate.ArgoCDName && e.GitOps != nil) ||
		slices.ContainsFunc(e.Profiles(), func(p estate.Profile) bool { return p.Name == name })
	if !on {
		return nil
	}
	objects, err := profile.Objects(e, name, facts)
	if err != nil {
		return err
	}
	for _, o := range objects {
		if err := ed.add(o); err != nil {
			return err
		}
	}
	return nil
}

func (ed *editor) add(o *kube.Object) error {
	if !scheme.Scheme.Recognizes(o.GroupVersionKind()) {
		return nil
	}
	typed, err := scheme.Scheme.ConvertToVersion(o, o.GroupVersionKind().GroupVersion())
	switch t := typed.(type) {
	case *apps.Deployment:
		ed.workloads[t.Name] = t.Spec.Template
	case *batch.CronJob:
		ed.workloads[t.Name] = t.Spec.JobTemplate.Spec.Template
	case *core.Secret, *core.ConfigMap, *core.ServiceAccount:
		ed.wanted[keyOf(o.GetKind(), o)] = typed
	}
	return err
}

func keyOf(kind string, o metav1.Object) string {
	return path.Join(strings.ToLower(kind)+"s", o.GetNamespace(), o.GetName())
}

func (ed *editor) edit(object runtime.Object) (keep bool) {
	if ofMaintain(object) {
		return false
	}
	switch o := object.(type) {
	case *core.Secret:
		key := keyOf("Secret", o)
		if want, is := ed.wanted[key].(*core.Secret); is {
			data := map[string][]byte{}
			for name, text := range want.StringData {
				data[name] = []byte(text)
			}
			o.Data = merge(o, o.Data, data, "data")
		}
		return !slices.Contains(ed.revoked, key) || appliedFields(o) == nil
	case *core.ConfigMap:
		if want, is := ed.wanted[keyOf("ConfigMap", o)].(*core.ConfigMap); is {
			o.Data = merge(o, o.Data, want.Data, "data")
		}
	case *core.ServiceAccount:
		if want, is := ed.wanted[keyOf("ServiceAccount", o)].(*core.ServiceAccount); is {
			o.Annotations = merge(o, o.Annotations, want.Annotations, "metadata", "annotations")
		}
	}
	return ed.workloads.edit(object)
}
