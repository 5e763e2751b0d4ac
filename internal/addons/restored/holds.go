// Package restored has what a restore leaves for the add-ons: holds on those that differ from the backup, and workloads
// that cannot start, so that no rollout waits for them.
package restored

import (
	"fmt"
	"maps"
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
)

// The file may still have the release that made a restore necessary. So a restore can put a hold on the add-ons that
// differ from its backup. It writes the holds into the data with which etcd starts, so every later command obeys them,
// also after a kill. A held add-on gets only new passwords. Its hold ends when the file matches the cluster
// again, or when a person removes the annotation. A field that was changed by hand keeps the hold, because the cluster
// no longer tells whether the file has the backup's value or that of the bad release.

// Where a cluster keeps its holds.
const (
	HoldsName  = "bastide-held-addons" // a ConfigMap in kube-system
	HoldPrefix = "held.bastide/"       // of its annotations: the rest is an add-on, and the value names the backup
)

// HoldsRef names that ConfigMap.
var HoldsRef = object.NewRef("v1", "ConfigMap", metav1.NamespaceSystem, HoldsName)

// Hold keeps an add-on as a backup has it.
type Hold struct {
	AddOn  string `json:"addOn"`
	Backup string `json:"backup"`
}

// State says what the hold does.
func (h Hold) State() string {
	return "the add-on " + h.AddOn + " is held after the restore of the backup " + h.Backup +
		", and the file differs from the cluster"
}

// Advice says how to end the hold.
func (h Hold) Advice() advice.Advice {
	return advice.Sayf("first revert that add-on in the file to the backup's version, and then run `%s`; "+
		"if the file's version is good, or the plan shows that only manual changes such as scaling still differ, "+
		"end the hold with `%s`, and then run `%s`", advice.Up(), ReleaseCommand(h.AddOn), advice.Up())
}

// ReleaseCommand returns the command that ends the hold of an add-on.
func ReleaseCommand(addOn string) advice.Command {
	return advice.Kubectl("-n", metav1.NamespaceSystem, "annotate", "configmap", HoldsName, HoldPrefix+addOn+"-")
}

func (h Hold) String() string { return h.State() + "; " + h.Advice().Text }

// HoldsConfigMap returns the object in which a cluster keeps its holds.
func HoldsConfigMap(holds []Hold) core.ConfigMap {
	meta := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: HoldsName,
		Labels: map[string]string{object.ManagedBy: kube.Manager}}
	for _, h := range holds {
		metav1.SetMetaDataAnnotation(&meta, HoldPrefix+h.AddOn, h.Backup)
	}
	return core.ConfigMap{ObjectMeta: meta}
}

// HoldsIn returns the holds that keep a plan from applying the file.
func HoldsIn(live plan.Live) (all []Hold) {
	for _, name := range slices.Sorted(maps.Keys(live.Held)) {
		all = append(all, Hold{name, live.Held[name]})
	}
	return all
}

// mostHeldLines keeps the upgrade of a large chart from burying the rest of a plan.
const mostHeldLines = 20

// List returns the lines of a plan for the changes that the hold prevents.
func (h Hold) List(changes []string) (lines []string) {
	prefix := "held back in " + h.AddOn + ": "
	for i, change := range changes {
		if i == mostHeldLines {
			return append(lines, fmt.Sprintf("%s%d more; `%s` lists every changed field", prefix, len(changes)-i,
				advice.Bastide("plan", advice.Env, "--show-secrets")))
		}
		lines = append(lines, prefix+change)
	}
	return lines
}
