package addons

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	release "helm.sh/helm/v4/pkg/release/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// readHandOver reads what is missing for a hand-over, and what that would change.
func (g *Gift) readHandOver(ctx context.Context, api *kube.Client) error {
	has := g.known[g.Name]
	if has.given || g.overlap.LeavesAll() || (g.overlap.Whole && g.overlap.Renamed) {
		return g.readOtherVersion(ctx, api)
	}
	if has.hooks.Due != "" {
		if p, err := g.layer.due(ctx, api, g.addOn, has); err != nil || len(p.Lines(g.addOn.chart())) > 0 {
			return cmp.Or[error](err,
				outcome.Refuse("hooks of "+g.Name+" are still due", "", advice.Sayf("run `%s` first", advice.Up())))
		}
	}
	for _, o := range g.addOn.public() {
		missing, err := notInGit(ctx, api, o, g.found[object.RefOf(o)])
		if err != nil {
			return err
		}
		g.Missing = append(g.Missing, missing...)
	}
	return nil
}

// notInGit says what would get lost if bastide let go of an object.
func notInGit(ctx context.Context, api *kube.Client, o, have *kube.Object) ([]string, error) {
	name := object.RefOf(o).String()
	if have == nil {
		return []string{name + ": does not exist"}, nil
	}
	s, err := judge(ctx, api, o, have)
	if err != nil {
		return nil, err
	}
	if s.refused != nil {
		return []string{name + ": " + why(o, s.refused)}, nil
	}
	var out []string
	for _, change := range linesOf(object.RefOf(o), s.changes).Texts() {
		out = append(out, change+" (the file and the cluster differ)")
	}
	if len(out) > 0 {
		return out, nil
	}
	ours, err := argo.FieldsOf(have, kube.Manager)
	if err != nil {
		return nil, err
	}
	theirs, err := argo.FieldsOf(have, argo.Manager)
	if err != nil {
		return nil, err
	}
	ours.Difference(theirs).Leaves().Iterate(func(p fieldpath.Path) {
		field := strings.TrimPrefix(p.String(), ".")
		key, _ := strings.CutPrefix(field, "metadata.annotations.")
		if key != object.Managed && key != putBack && !strings.HasPrefix(key, release.HookAnnotation) { // see forArgoCD
			out = append(out, name+" "+field)
		}
	})
	return out, nil
}

// readOtherVersion prepares a hand-over after git has moved on. The objects become what git says, so they lose the
// fields that only bastide has applied. An object that git lacks stays as it is.
func (g *Gift) readOtherVersion(ctx context.Context, api *kube.Client) error {
	g.Done = g.known[g.Name].given
	sights := make([]seen, len(g.addOn.objects))
	for i, o := range g.addOn.objects {
		sights[i] = seen{exists: true, listed: true}
		have := g.found[object.RefOf(o)]
		switch {
		case have == nil || !appliedBefore(have):
		case object.AppliedBy(have, argo.Manager):
			g.Done = false
			rest, err := api.Apply(ctx, object.RefOf(o).Object(), kube.Applying{Try: true})
			if final(err) {
				g.Missing = append(g.Missing, object.RefOf(o).String()+": "+why(o, withoutSecrets(err, o, have)))
				continue
			}
			if err != nil {
				return withoutSecrets(err, o, have)
			}
			sights[i].changes = compareContent(have, rest)
		default:
			g.leaveBehind(have)
		}
	}
	if app := g.overlap.App; app != nil && app.Syncing() && !g.Done {
		g.Missing = append(g.Missing, "the Application "+app.ID()+" has not finished its sync")
	}
	g.change, _ = describe(g.addOn, sights)
	g.change.Why = "git lacks fields that bastide has applied"
	g.notes = slices.Insert(g.notes, 0, "the add-on keeps the version that git has, whatever the file says")
	return nil
}

// leaveBehind notes an object that Argo CD has not applied server-side. Letting go of it would empty it.
func (g *Gift) leaveBehind(have *kube.Object) {
	r := object.RefOf(have)
	g.behind = append(g.behind, r)
	app := g.apps.Find(func(a *argo.Application) bool { return a.HasApplied(have) || a.Lists(have) })
	switch {
	case g.known[g.Name].given, r.Kind == "Namespace":
	case app != nil:
		g.Missing = append(g.Missing, r.String()+": the Application "+app.ID()+" has not applied it server-side")
	case object.ReasonToKeep(have) != "":
		g.notes = append(g.notes, r.String()+" is not in git, and stays")
	default:
		g.notes = append(g.notes, fmt.Sprintf("%s is not in git, and stays; if nothing needs it, run `%s` afterwards",
			r, advice.Kubectl("delete").With(object.Address(r)...).With(r.Name)))
	}
}

// HandOver lets go of an add-on's objects. Each step can be repeated: the inventory says who
// has them before the first one changes hands.
func (g *Gift) HandOver(ctx context.Context) error {
	api, err := g.layer.API()
	if err != nil {
		return err
	}
	defer api.Close()
	has := inventory{objects: g.known[g.Name].objects, generated: g.known[g.Name].generated, given: true}
	if g.overlap.App != nil {
		has.application = g.overlap.App.ID()
	}
	if err := g.known.write(ctx, api, g.Name, has); err != nil {
		return err
	}
	behind := object.KeysOf(g.behind)
	for _, o := range g.addOn.public() {
		if behind[object.RefOf(o).Key()] {
			continue
		}
		have, err := api.Find(ctx, o)
		if err != nil {
			return err
		}
		if have == nil || !appliedBefore(have) {
			continue
		}
		if _, err := api.Apply(ctx, object.RefOf(o).Object(), kube.Applying{}); err != nil { // the fields of Argo CD stay
			return outcome.Fail(object.RefOf(o).String()+" did not change hands", why(o, err),
				"run the command again: it continues")
		}
	}
	return nil
}
