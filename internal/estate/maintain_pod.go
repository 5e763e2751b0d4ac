package estate

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// MaintainName is the add-on that runs bastide maintain in the cluster, and its API key.
	MaintainName = "maintain"
	// MaintainPod is the name of that add-on's objects in kube-system.
	MaintainPod = "bastide-maintain"
	// PodImageName is the name of its image within the registry namespace.
	PodImageName = "bastide"
)

// Period returns Every as a duration.
func (p Pod) Period() time.Duration {
	d, _ := time.ParseDuration(cmp.Or(p.Every, "5m")) // validation has checked it
	return d
}

// PushesPodImage says whether the estate has a registry namespace for the pod's image.
func (e *Estate) PushesPodImage() bool {
	return e.Maintenance.InCluster && e.Maintenance.Pod.Image == ""
}

// PodFreesVolumes reports whether the pod powers dead workers off, and marks them as out of service.
func (e *Estate) PodFreesVolumes() bool {
	m := e.Maintenance
	return m.InCluster && m.Repair != nil && m.Repair.Release() > 0
}

// PodNamespace is the name of that namespace. All customers of a region share these names.
func (e *Estate) PodNamespace() string {
	sum := sha256.Sum256([]byte(strings.ToLower(e.Scaleway.Project) + " " + e.Name))
	return fmt.Sprintf("bastide-%s-%x", strings.TrimRight(e.Name[:min(len(e.Name), 30)], "-"), sum[:4])
}

// Any says whether somebody hears of problems.
func (a Alerts) Any() bool { return a.Webhook != "" || a.Alertmanager != "" }

// secretField is a field of the section that can name a secret.
type secretField struct {
	path  string
	value Address
}

func (m Maintenance) secretFields() []secretField {
	all := []secretField{{"maintenance.alerts.alertmanager", m.Alerts.Alertmanager},
		{"maintenance.alerts.webhook", m.Alerts.Webhook}, {"maintenance.alerts.heartbeat", m.Alerts.Heartbeat}}
	if k := m.Pod.ReplicaKey; k != nil {
		all = append(all, secretField{"maintenance.pod.replicaKey.access", Address(k.Access)},
			secretField{"maintenance.pod.replicaKey.secret", Address(k.Secret)})
	}
	return all
}

// PodSecrets names the secrets of secrets.values that the pod gets.
func (e *Estate) PodSecrets() []string {
	if !e.Maintenance.InCluster || e.UnmetFor(MaintainName) != nil {
		return nil
	}
	return e.Maintenance.Variables()
}

// Variables lists each $NAME of the section.
func (m Maintenance) Variables() (names []string) {
	for _, f := range m.secretFields() {
		if name, refers := f.value.Variable(); refers {
			names = append(names, name)
		}
	}
	return names
}

// PodFiles lists the files that the pod gets besides the estate's own.
func (e *Estate) PodFiles() (names []string) {
	for _, f := range e.namedFiles() {
		if podReads(f.path) {
			names = append(names, f.file)
		}
	}
	return names
}

// podReads says whether the pod gets the files of a field. Manifests and charts would not fit into a Secret, and the
// file of an SSH key can differ between admins.
func podReads(path string) bool {
	return !slices.ContainsFunc([]string{"addons.manifests", "addons.charts", "admin.sshKeys", "people"},
		func(field string) bool { return strings.HasPrefix(path, field) })
}

// PodCanDelete says what the pod's keys allow it to delete.
func (e *Estate) PodCanDelete() string {
	text := "the project's backups"
	if e.TakesPoints() {
		text += ", volumes"
	}
	if e.DumpsDatabases() {
		text += ", databases"
	}
	if e.Maintenance.Repair != nil {
		text += ", servers"
	}
	text += " and bucket contents"
	if e.Maintenance.Pod.ReplicaKey != nil {
		text += ", and also the copies in the replica, unless that has object lock"
	}
	return text
}
