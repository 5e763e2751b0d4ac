package addons

import (
	"context"
	"errors"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// review adds to what was observed of the objects: the hooks that are due, and an object that two add-ons have.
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
	var refusal *outcome.Error
	if wrong := twice(all); wrong != nil && errors.As(wrong, &refusal) {
		id := blueprint.ID(blueprint.KindAddOn, wrong.addOn)
		out.Steps[id] = plan.Observed{Step: id, Spec: blueprint.AddOn{}, Broken: refusal.What + ": " + refusal.Why, Remedy: refusal.Do}
	}
}

// hookLines say what up does about the hooks of an add-on, and what it leaves as it is.
func (l *Layer) hookLines(ctx context.Context, api *kube.Client, a addOn, has inventory) (out, stale []string, _ error) {
	if !has.given {
		p, err := l.due(ctx, api, a, has)
		lines := p.lines(a)
		if len(lines) == 0 && p.Due != "" && has.hooks.Due != "" { // or the next change would be taken for this one
			lines = []string{"finishes the " + string(p.Due) + " that a run has begun"}
		}
		return lines, staleHooks(ctx, api, a, p), err
	}
	for _, o := range a.hookSecrets() {
		s, err := look(ctx, api, o)
		if err != nil {
			return nil, nil, err
		}
		if !s.exists || len(s.changes) > 0 {
			out = append(out, refOf(o).String()+": is applied for the hooks that Argo CD runs")
		}
	}
	return out, nil, nil
}

// hookSecrets stay with bastide after a hand-over, as all Secrets do.
func (a addOn) hookSecrets() []*kube.Object {
	ordinary := keysOf(refsOf(a.objects))
	return slices.DeleteFunc(a.secrets(a.usedHooks()), func(o *kube.Object) bool { return ordinary[refOf(o).key()] })
}

// unaccepted is what is seen of an object whose dry run has failed.
func unaccepted(o, have *kube.Object, err error) (seen, error) {
	switch err = discreet(err, o, have); {
	case outdated(have, err):
		return seen{exists: true, changes: []string{"is replaced and runs again, because Kubernetes cannot change a Job"}}, nil
	case immutable(err):
		return seen{exists: true, refused: &unchangeable{err, replaceByHand(o, have)}}, nil
	case final(err):
		return seen{exists: true, refused: err}, nil
	case noWebhook(err): // this run may be the one that repairs it
		return seen{exists: true, changes: []string{"is applied without a comparison, when its webhook answers: " + why(o, err)}}, nil
	}
	return seen{}, err
}
