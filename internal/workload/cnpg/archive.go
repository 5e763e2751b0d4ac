package cnpg

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// A WAL archive does not go back in time with the volumes. A restored standby would replay all that happened after the
// restore point, and a restored primary would overwrite it. So a database that archives its log and gets older data is
// fenced, until the user has given it a new archive.
//
// Two of the operator's annotations are needed. The fence keeps existing pods from starting PostgreSQL, but the
// operator removes it when it adopts claims. So the operator is paused as well.
//
// All instances are fenced, because a former primary uploads its pending log before it reads the fence, as soon as it
// has connected to the current primary. A new serverName before the restore would not help, because the running
// database would write its newer log there.
const (
	fenceAnnotation = "cnpg.io/fencedInstances"
	allInstances    = `["*"]`

	// archiveAnnotation contains a serverName that was never used. Comparing with the old name would not do, because
	// the manifest can have a newer name than the etcd snapshot, and that archive is in use too.
	archiveAnnotation = "bastide/new-server-name"
)

const barmanPlugin = "barman-cloud.cloudnative-pg.io"

// archive is where a database sends its log.
type archive struct {
	serverName string
	pointer    string // the JSON pointer of serverName; empty for a plugin whose parameters are unknown
	setting    string // the same field, for people
}

// archiveOf returns the archive of a database, and whether it has one.
func archiveOf(o *kube.Object) (archive, bool) {
	plugins, _, _ := unstructured.NestedSlice(o.Object, "spec", "plugins")
	for i, item := range plugins {
		plugin, _ := item.(map[string]any)
		name, _ := plugin["name"].(string)

		switch {
		case plugin["enabled"] == false:
		case name == barmanPlugin: // the operator also lets a plugin archive without isWALArchiver
			serverName, _, _ := unstructured.NestedString(plugin, "parameters", "serverName")
			return archive{serverName, fmt.Sprintf("/spec/plugins/%d/parameters/serverName", i),
				"the parameter serverName of the plugin " + name}, true
		case plugin["isWALArchiver"] == true:
			return archive{setting: "the plugin " + name}, true
		}
	}

	store, exists, _ := unstructured.NestedMap(o.Object, "spec", "backup", "barmanObjectStore")
	serverName, _ := store["serverName"].(string)
	return archive{serverName, "/spec/backup/barmanObjectStore/serverName", "spec.backup.barmanObjectStore.serverName"},
		exists
}

// hasArchive reports whether an object is a database that archives its log.
func hasArchive(o *kube.Object) bool {
	if !IsDatabase(o) {
		return false
	}

	_, exists := archiveOf(o)
	return exists
}

// NeedsFence reports whether a database must be fenced before some of its claims get older data. A standby alone only
// catches up again, so its primary keeps running.
func (d Database) NeedsFence(older []metav1.Object) bool {
	current, _, _ := unstructured.NestedString(d.Object.Object, "status", "currentPrimary")
	target, _, _ := unstructured.NestedString(d.Object.Object, "status", "targetPrimary")

	return hasArchive(d.Object) && slices.ContainsFunc(older, func(claim metav1.Object) bool {
		instance := claim.GetLabels()[instanceLabel]
		mightBePrimary := current == "" || instance == current || instance == target
		return d.Owns(claim) && mightBePrimary
	})
}

func fenceFor(database string) labels.Set {
	return labels.Set{fenceAnnotation: allInstances, loopAnnotation: "disabled",
		archiveAnnotation: database + time.Now().UTC().Format("-20060102-150405")}
}

// markFenced fences a database in its manifest, or in an etcd snapshot.
func markFenced(manifest *kube.Object) {
	manifest.SetAnnotations(labels.Merge(manifest.GetAnnotations(), fenceFor(manifest.GetName())))
}

// ErrOperatorStopped is the reason why a database cannot be fenced after the user has scaled its operator down.
var ErrOperatorStopped = errors.New("CloudNativePG's operator is not running, so its webhook refuses every change")

// isFenced reports whether a restore has fenced a database, and the user has not undone all of that.
func isFenced(o *kube.Object) bool {
	have := o.GetAnnotations()
	stopped := have[fenceAnnotation] == allInstances || have[loopAnnotation] == "disabled"
	return have[archiveAnnotation] != "" && stopped
}

// IsFenced reports whether a restore had fenced the database when it was read.
func (d Database) IsFenced() bool { return isFenced(d.Object) }

// FenceCaution returns what the user has to know before a restore that fences a database. It has no last full stop.
func FenceCaution(database metav1.Object) string {
	return "The database " + titleOf(database) + " archives its WAL, so CloudNativePG's own recovery can reach newer " +
		"data. This restore fences it, and it is down until you give it a new archive"
}

// FenceNotice returns what the user has to know after such a restore.
func FenceNotice(database metav1.Object) string {
	return advice.Sayf("the database %s is fenced, to protect its WAL archive; `%s` says how to start it",
		titleOf(database), advice.Bastide("status", advice.Env)).Text
}

func titleOf(database metav1.Object) string {
	return database.GetNamespace() + "/" + database.GetName()
}

// Fenced is a database that a restore has fenced.
type Fenced struct {
	Title string        // NAMESPACE/NAME
	Next  advice.Advice // the next step to start it
}

// ListFenced returns the fenced databases of a namespace, or of all if it is empty. It returns none if the operator is
// not installed, or the user is not allowed to list databases.
func ListFenced(ctx context.Context, api *kube.Client, namespace string) (fenced []Fenced, _ error) {
	all, _, err := List(ctx, api, namespace, "")
	if apierrors.IsForbidden(err) {
		return nil, nil
	}

	for _, d := range all {
		if isFenced(d.Object) {
			fenced = append(fenced, Fenced{titleOf(d), nextStep(d.Object)})
		}
	}
	return fenced, err
}

// nextStep advises a new archive for a fenced database, and lifting the fence once it has one.
func nextStep(o *kube.Object) advice.Advice {
	target := []string{"--namespace", o.GetNamespace(), "clusters." + Group + "/" + o.GetName()}
	lift := advice.Kubectl("annotate").With(target...).With(fenceAnnotation+"-", loopAnnotation+"-", archiveAnnotation+"-")
	unused := o.GetAnnotations()[archiveAnnotation]

	switch a, archives := archiveOf(o); {
	case (Database{Object: o}).Paused(): // the operator would start a standby as the primary, and rewind the real one
		return advice.Sayf("its restore has not chosen the primary yet, so continue that first, as `%s` says; to give it "+
			"up, and lose the rows that only another instance has, remove the annotation %s",
			advice.Bastide("status", advice.Env), pausedAnnotation)
	case !archives:
		return advice.Sayf("it no longer archives its WAL, so start it with `%s`", lift)
	case a.pointer == "": // the command is only text, because it is not the first thing to do
		return advice.Sayf("give %s an empty archive in the database's manifest, and apply that; "+
			"only then run `%s`, and take a base backup", a.setting, lift.String())
	case a.serverName == unused:
		return advice.Sayf("check that its manifest has the serverName %s too, and start it with `%s`; "+
			"then take a base backup, because the new archive has none", unused, lift)
	default:
		patch := advice.Kubectl("patch").With(target...).With("--type=json", "--patch",
			fmt.Sprintf(`[{"op":"add","path":%q,"value":%q}]`, a.pointer, unused))
		return advice.Sayf("set %s to %s in its manifest, so that up or Argo CD does not bring the old archive back; "+
			"apply that, or run `%s`; then run status again", a.setting, unused, patch)
	}
}
