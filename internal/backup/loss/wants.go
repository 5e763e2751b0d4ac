package loss

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/workload/cnpg"
)

// podSpecs says where each kind of workload has the spec of its pods.
var podSpecs = map[string]string{
	"Pod":         "spec",
	"Deployment":  "spec.template.spec",
	"StatefulSet": "spec.template.spec",
	"DaemonSet":   "spec.template.spec",
	"CronJob":     "spec.jobTemplate.spec.template.spec",
}

// Wishes are the objects that can want a claim.
type Wishes struct {
	Workloads []*kube.Object // in the cluster
	File      []*kube.Object
	Retained  []Subject // claims that a change by bastide has deleted, perhaps from a stale checkout
}

// Wants says whether one of them wants a claim with its data.
func (w Wishes) Wants(s Subject) (wanted bool) {
	seen := map[string]bool{} // a workload counts as the cluster has it, which may have scaled it
	for _, o := range slices.Concat(w.Workloads, w.File) {
		id := o.GetKind() + "/" + o.GetName()
		if cmp.Or(o.GetNamespace(), "default") != s.Namespace || o.GetDeletionTimestamp() != nil || seen[id] {
			continue
		}
		seen[id] = true
		replica := replicaOf(o, s.Name)
		disposable := at[string](o.Object, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") == "Delete"
		if replica > 0 && disposable && !slices.Contains(w.Retained, s) {
			return false // it gets an empty volume each time that the set grows
		}
		wanted = wanted || id == "PersistentVolumeClaim/"+s.Name || mounts(o, s.Name) || w.stoppedDatabaseHas(o, s) ||
			(replica >= 0 && replica < number(o, "spec.replicas", 1))
	}
	return wanted
}

// stoppedDatabaseHas reports whether a claim is of a database of CloudNativePG without pods. While it has some, they
// say which claims it wants.
func (w Wishes) stoppedDatabaseHas(database *kube.Object, s Subject) bool {
	name := database.GetName()
	if database.GroupVersionKind().GroupKind().String() != cnpg.Kind || !cnpg.Names(name, s.Name) {
		return false
	}

	return !slices.ContainsFunc(w.Workloads, func(pod *kube.Object) bool {
		return pod.GetNamespace() == s.Namespace && pod.GetDeletionTimestamp() == nil && cnpg.RunsInstanceOf(pod, name)
	})
}

// Paused says that a claim is of a StatefulSet which somebody has stopped.
func (w Wishes) Paused(s Subject) bool {
	return slices.ContainsFunc(w.Workloads, func(o *kube.Object) bool {
		return o.GetNamespace() == s.Namespace && replicaOf(o, s.Name) >= 0 && number(o, "spec.replicas", 1) == 0 &&
			at[string](o.Object, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") != "Delete"
	})
}

// mounts is false for a generic ephemeral volume, which does not name its claim.
func mounts(o *kube.Object, claim string) bool {
	spec, isWorkload := podSpecs[o.GetKind()]
	phase := at[string](o.Object, "status.phase")
	return isWorkload && phase != "Succeeded" && phase != "Failed" &&
		slices.Contains(texts(o, spec+".volumes", "persistentVolumeClaim.claimName"), claim)
}

// replicaOf is the replica of a StatefulSet that has a claim, counted from 0; negative if there is none.
func replicaOf(o *kube.Object, claim string) int {
	if o.GetKind() != "StatefulSet" {
		return -1
	}
	for _, template := range texts(o, "spec.volumeClaimTemplates", "metadata.name") {
		rest, matches := strings.CutPrefix(claim, template+"-"+o.GetName()+"-")
		if ordinal, err := strconv.Atoi(rest); matches && err == nil {
			return ordinal - number(o, "spec.ordinals.start", 0)
		}
	}
	return -1
}

// at is the value of a field. One of another type counts as absent.
func at[T any](fields map[string]any, path string) T {
	value, _, _ := unstructured.NestedFieldNoCopy(fields, strings.Split(path, ".")...)
	typed, _ := value.(T)
	return typed
}

// texts has one field of each item in a list.
func texts(o *kube.Object, list, field string) (all []string) {
	for _, item := range at[[]any](o.Object, list) {
		fields, _ := item.(map[string]any)
		all = append(all, at[string](fields, field))
	}
	return all
}

func number(o *kube.Object, path string, absent int) int {
	switch n := at[any](o.Object, path).(type) {
	case int64:
		return int(n)
	case float64:
		return int(n)
	}
	return absent
}
