package argo

import (
	"bytes"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// FieldsOf are the fields of an object that a manager applied.
func FieldsOf(o *kube.Object, manager string) (*fieldpath.Set, error) {
	out := fieldpath.NewSet()
	for _, f := range o.GetManagedFields() {
		if f.Manager == manager && f.Operation == metav1.ManagedFieldsOperationApply && f.Subresource == "" &&
			f.FieldsV1 != nil {
			if err := out.FromJSON(bytes.NewReader(f.FieldsV1.Raw)); err != nil {
				return nil, fmt.Errorf("the fields of %s: %w", object.RefOf(o), err)
			}
		}
	}
	return out, nil
}

// ManagersBack are the managers as which the file's object is applied in turn. Applying it as Argo CD removes the
// fields that only git has in the same change, so no pod starts with a mixture of both versions.
func ManagersBack(have *kube.Object) []string {
	if object.AppliedBy(have, Manager) {
		return []string{Manager, kube.Manager}
	}
	return []string{kube.Manager}
}

// RefuseTakeBack refuses while the Application would take an add-on again.
func (a *Application) RefuseTakeBack(name string) error {
	what := "Argo CD would take " + name + " again"
	its := "its Application " + a.ID()
	switch {
	case a.Automated():
		pause := advice.Kubectl("-n", a.Namespace, "patch", "application", a.Name, "--type", "merge", "-p",
			`{"spec":{"syncPolicy":{"automated":{"enabled":false}}}}`)
		return outcome.Refuse(what, its+" syncs by itself",
			advice.Sayf("pause it with `%s`; if git sets automated.enabled, or Argo CD is older than 3.1, "+
				"remove automated where the Application is defined", pause))
	case a.PausedByRestore():
		return outcome.Refuse(what, "a restore has paused "+its+" only until it is resumed",
			advice.Sayf("make the pause last with `%s`",
				advice.Kubectl("-n", a.Namespace, "annotate", "application", a.Name, "bastide/paused-")))
	case a.Syncing():
		return outcome.Refuse(what, its+" is in a sync, which a pause does not stop",
			"wait until the sync has ended, or terminate it in Argo CD; then run the command again")
	}
	return nil
}

// AddedNotes says what only git has.
func (a *Application) AddedNotes(on AddOn) []string {
	var names []string
	for _, r := range a.added(on.InFile) {
		names = append(names, r.String())
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"the Application " + a.ID() + " also has objects that the file lacks; they stay, and " +
		"bastide does not manage them: " + words.FirstFew(names, 20)}
}
