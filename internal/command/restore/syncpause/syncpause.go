// Package syncpause keeps git from undoing a restore. If volumes or databases are restored, it pauses the Argo CD
// Applications that could delete or change the restored objects. Otherwise, and for Flux, it only warns.
package syncpause

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome/advice"
)

// Plan lists the GitOps controllers that manage the restored objects. The zero value lists none.
type Plan struct {
	applications argocd.Tree // parents first
	claims       []string    // NAMESPACE/NAME of the restored claims; without any, nothing is paused
	flux         []fluxObject
	whole        bool   // the restore replaces the Applications too
	remote       bool   // objects are from Argo CD, but the cluster has no Application
	unread       string // why the Applications are not known
}

// Pauses reports whether the restore pauses an Application.
func (p Plan) Pauses() bool { return len(p.claims) > 0 && len(p.applications) > 0 }

func resume() advice.Command { return advice.Bastide("gitops", "resume", advice.Env) }

// Question returns sentences for the confirmation prompt, without full stops. now contains the Applications that a
// restore of the whole cluster replaces, if they are known.
func (p Plan) Question(now argocd.Tree) []string {
	var names []string
	for _, a := range p.applications {
		name := a.AtCommit()
		if same := now.Only(argocd.Tree{a}.Has); len(same) > 0 && same[0].Commit() != a.Commit() {
			name += " (now at " + same[0].Commit() + ")"
		}
		names = append(names, name)
	}

	const danger = "These Argo CD Applications could delete or change the restored objects, "
	lines := p.fluxWarnings()
	switch {
	case p.unread != "":
		lines = append(lines, "It is not known whether Argo CD manages the restored objects: "+p.unread)
	case p.remote:
		lines = append(lines, "Argo CD has applied some of the objects to restore, but this cluster has no Application; "+
			"if it runs in another cluster, pause it there first")
	case p.Pauses():
		lines = append(lines, advice.Sayf("%sso bastide pauses them until `%s`: %s", danger, resume(),
			strings.Join(names, ", ")).Text)
	case len(names) > 0:
		lines = append(lines, danger+"so correct git first: "+strings.Join(names, ", "))
	}

	if p.Pauses() && p.applications.HasSet() {
		lines = append(lines, "An ApplicationSet ignores the pause if it has RollingSync, or its controller has a fixed "+
			"policy; in that case, correct git first")
	}
	return lines
}

// Result is the part of a restore's result that is about git.
type Result struct {
	Paused   []string `json:"paused,omitempty"` // Applications, as NAMESPACE/NAME
	Warnings []string `json:"warnings,omitempty"`
}

// ReadBack reads which Applications are paused, including those that an earlier run has paused.
func (p Plan) ReadBack(ctx context.Context, api *kube.Client) Result {
	r := Result{Warnings: p.fluxWarnings()}
	now, err := argocd.ReadTree(ctx, api) // with an error, it still returns what it could read
	if err != nil && p.Pauses() {
		r.Warnings = append(r.Warnings, advice.Sayf("could not read whether Argo CD waits for `%s`: %s", resume(), err).Text)
	}

	r.Paused = now.Only(argocd.Application.PausedByRestore).Names()
	if running := now.Only(p.applications.Has).Only(argocd.Application.Automated); len(running) > 0 {
		r.Warnings = append(r.Warnings,
			"these Argo CD Applications are not paused, and will sync the restored objects from git: "+
				strings.Join(running.Names(), ", "))
	}
	return r
}

// Lines returns the lines to print at the end of a restore.
func (r Result) Lines() (lines []string) {
	for _, warning := range r.Warnings {
		lines = append(lines, "warning: "+warning)
	}

	if len(r.Paused) == 0 {
		return lines
	}

	lines = append(lines,
		"note: the pause does not stop a manual sync or a commit with automated.enabled: true, so avoid both")
	return append(lines, "checked: these Argo CD Applications are paused: "+strings.Join(r.Paused, ", "),
		advice.Sayf("action required: update git to match the restored data, and run `%s`", resume()).Text)
}

// tracked reports whether Argo CD has marked an object as its own. The default label of Argo CD 2 does not count,
// because Helm charts set it too.
func tracked(o *kube.Object) bool {
	return o.GetAnnotations()[argocd.TrackingID] != "" || o.GetLabels()["argocd.argoproj.io/instance"] != ""
}

// fluxKinds maps API groups to the kinds as the flux command names them.
var fluxKinds = map[string]string{
	"kustomize.toolkit.fluxcd.io": "kustomization",
	"helm.toolkit.fluxcd.io":      "helmrelease",
}

type fluxObject struct{ kind, namespace, name string }

// fluxOwners reads the labels that Flux gives to what it applies.
func fluxOwners(objects []*kube.Object) (owners []fluxObject) {
	for _, o := range objects {
		for group, kind := range fluxKinds {
			if labels := o.GetLabels(); labels[group+"/name"] != "" {
				owners = append(owners, fluxObject{kind, labels[group+"/namespace"], labels[group+"/name"]})
			}
		}
	}
	return owners
}

func (p Plan) fluxWarnings() []string {
	var commands []string
	for _, o := range p.flux {
		suspend := advice.Bastide("door", advice.Env, "--", "flux", "suspend", o.kind, "--namespace", o.namespace, o.name)
		commands = append(commands, "`"+suspend.String()+"`")
	}

	if len(commands) == 0 {
		return nil
	}

	when := ""
	if p.whole { // the restore undoes an earlier suspension
		when = " as soon as the restored cluster answers,"
	}

	slices.Sort(commands)
	return []string{"Flux can delete or change the restored objects, and bastide does not pause it; correct git, " +
		"or suspend it" + when + " with " + strings.Join(slices.Compact(commands), " and ")}
}
