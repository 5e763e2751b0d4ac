// Package refresh gives bastide's own controllers and jobs in an etcd snapshot the current project, region, API keys
// and servers. They start together with etcd, before any add-on is applied, and a restore can be killed in between.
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
	revoked   []string                  // the keys in etcd of Secrets that must not be restored
	workloads workloads
}

// Snapshot corrects the objects in a marked etcd snapshot, and adds none. moved means that it was taken in another
// project or region. A program for which this estate has no API key then loses the old one, and so does not start.
func Snapshot(f *os.File, keys snapshot.Keys, e *estate.Estate, facts profile.Facts, moved bool) error {
	ed := &editor{wanted: map[string]runtime.Object{}, workloads: workloads{}}
	others := []string{estate.SecretsKeyName, estate.KubeletCertificatesName, estate.ArgoCDName}

	for _, name := range slices.Concat(cloudClients, others) {
		if err := ed.addProfile(e, name, facts); err != nil {
			return err
		}
		if _, known := facts.Keys[name]; known {
			continue
		}

		secret := keyOf("Secret", profile.KeyObject(e, name))
		delete(ed.wanted, secret)
		if moved && slices.Contains(cloudClients, name) {
			ed.revoked = append(ed.revoked, secret)
		}
	}

	folders := slices.Concat(slices.Collect(maps.Keys(ed.wanted)), ed.revoked, ed.workloads.folders(), podFolders)
	return keys.Rewrite(f, folders, ed.edit)
}

// addProfile records the current objects of an add-on, if the file enables it.
func (ed *editor) addProfile(e *estate.Estate, name string, facts profile.Facts) error {
	forGitOps := name == estate.ArgoCDName && e.GitOps != nil
	enabled := forGitOps || slices.ContainsFunc(e.Profiles(), func(p estate.Profile) bool { return p.Name == name })
	if !enabled {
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
	if err != nil {
		return err
	}

	switch t := typed.(type) {
	case *apps.Deployment:
		ed.workloads[t.Name] = t.Spec.Template
	case *batch.CronJob:
		ed.workloads[t.Name] = t.Spec.JobTemplate.Spec.Template
	case *core.Secret, *core.ConfigMap, *core.ServiceAccount:
		ed.wanted[keyOf(o.GetKind(), o)] = typed
	}
	return nil
}

func keyOf(kind string, o metav1.Object) string {
	return path.Join(strings.ToLower(kind)+"s", o.GetNamespace(), o.GetName())
}

// edit corrects an object of the etcd snapshot, and reports whether to keep it.
func (ed *editor) edit(object runtime.Object) (keep bool) {
	if ofMaintain(object) {
		return false
	}

	switch o := object.(type) {
	case *core.Secret:
		key := keyOf("Secret", o)
		if want, ok := ed.wanted[key].(*core.Secret); ok {
			data := map[string][]byte{}
			for name, text := range want.StringData {
				data[name] = []byte(text)
			}
			o.Data = merge(o, o.Data, data, "data")
		}

		revoked := slices.Contains(ed.revoked, key) && appliedFields(o) != nil
		return !revoked
	case *core.ConfigMap:
		if want, ok := ed.wanted[keyOf("ConfigMap", o)].(*core.ConfigMap); ok {
			o.Data = merge(o, o.Data, want.Data, "data")
		}
	case *core.ServiceAccount:
		if want, ok := ed.wanted[keyOf("ServiceAccount", o)].(*core.ServiceAccount); ok {
			o.Annotations = merge(o, o.Annotations, want.Annotations, "metadata", "annotations")
		}
	}
	return ed.workloads.edit(object)
}
