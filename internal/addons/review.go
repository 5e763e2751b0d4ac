package addons

import (
	"context"
	"errors"
	"slices"

	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// review completes the observed steps with the hooks that are due, and marks an add-on as broken if another one has
// the same object, or a foreign program does its work.
func (l *Layer) review(ctx context.Context, api *kube.Client, all []addOn, known inventories, out *plan.Live) {
	for _, a := range all {
		id := blueprint.ID(blueprint.KindAddOn, a.name)
		o, exists := out.Steps[id]
		if len(a.hooks) == 0 || out.Unreachable[id] != "" || !exists {
			continue // the step of a new add-on names its hooks itself
		}
		if api.Reader() {
			reviewAsReader(a, known[a.name], out)
			continue
		}
		if len(a.filled.unread) > 0 && len(o.Detail) == 0 && known[a.name].hooks.Due == "" {
			continue // its digest has stand-ins for secrets, so only the objects tell of a change
		}
		lines, stale, err := l.hookLines(ctx, api, a, known[a.name])
		if err != nil {
			delete(out.Steps, id)
			out.Unreachable[id] = err.Error()
			continue
		}
		spec, _ := o.Spec.(blueprint.AddOn)
		spec.Hooks = len(lines)
		o.Spec = spec
		o.Detail = slices.Concat(lines, o.Detail)
		out.Steps[id] = o
		out.Warnings = append(out.Warnings, stale...)
	}
	for _, a := range all {
		a.foreign.addTo(out, a.name)
	}
	noteServiceOutage(out)
	var refusal *outcome.Error
	if wrong := findDuplicate(all); wrong != nil && errors.As(wrong, &refusal) {
		id := blueprint.ID(blueprint.KindAddOn, wrong.addOn)
		out.Steps[id] = plan.Observed{Step: id, Spec: blueprint.AddOn{}, Broken: refusal.What + ": " + refusal.Why,
			Remedy: refusal.Do}
	}
}

// hookLines returns the plan's lines for the hooks of an add-on, and warnings about stale hook objects that up leaves
// alone.
func (l *Layer) hookLines(
	ctx context.Context, api *kube.Client, a addOn, has inventory,
) (out plan.Lines, stale []string, _ error) {
	if !has.withArgoCD() {
		p, err := l.due(ctx, api, a, has)
		lines := p.Lines(a.chart())
		if len(lines) == 0 && p.Due != "" && has.hooks.Due != "" { // or the next change would be taken for this one
			lines = plan.Lines{p.Due.Finishing()}
		}
		if len(a.filled.unread) > 0 { // some secrets are stand-ins, so the data cannot be compared
			return lines, nil, err
		}
		return lines, warnings([]addOn{{name: a.name, notes: a.chart().Stale(ctx, api, p)}}), err
	}
	for _, o := range a.hookSecrets() {
		s, err := look(ctx, api, o)
		if err != nil {
			return nil, nil, err
		}
		if !s.exists || len(s.changes) > 0 {
			out.Note(object.RefOf(o).String() + ": is applied for the hooks that Argo CD runs")
		}
	}
	return out, nil, nil
}

// hookSecrets returns the Secrets among the hooks. bastide keeps applying them after Argo CD has taken over the
// add-on, as it does all Secrets.
func (a addOn) hookSecrets() []*kube.Object {
	ordinary := object.KeysOf(object.RefsOf(a.objects))
	return slices.DeleteFunc(a.secrets(hooks.Used(a.hooks)), func(o *kube.Object) bool {
		return ordinary[object.RefOf(o).Key()]
	})
}

// afterFailedDryRun turns the error of an object's dry run into a change or a refusal for the plan. It returns any
// other error.
func afterFailedDryRun(o, have *kube.Object, err error) (seen, error) {
	switch err = withoutSecrets(err, o, have); {
	case outdated(have, err):
		return seen{exists: true, changes: []change{replacement}}, nil
	case final(err):
		return seen{exists: true, refused: withRemedy(o, have, err)}, nil
	case object.NoWebhook(err): // this run may be the one that repairs it
		return seen{exists: true, changes: uncompared("when its webhook answers: " + why(o, err))}, nil
	}
	return seen{}, err
}
