package addons

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/applied"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// footprints has, by footprintKey, the fields that the file has set in each object of an application.
type footprints map[string]kube.Footprint

func footprintKey(o *kube.Object) string {
	r := object.RefOf(o).Key()
	return strings.Join([]string{r.APIVersion, r.Kind, r.Namespace, r.Name}, "/")
}

// mostFootprintBytes keeps an inventory well within the size of a ConfigMap.
const mostFootprintBytes = 300_000

// footprints returns those of the user's own objects, except for CustomResourceDefinitions, which are large.
func (a addOn) footprints() footprints {
	all, size := footprints{}, 0
	for _, o := range a.objects {
		if _, isDefinition := object.Defines(o); isDefinition || !a.application {
			continue
		}

		key := footprintKey(o)
		footprint := kube.FootprintOf(o)
		if size += len(key) + len(footprint); size < mostFootprintBytes {
			all[key] = footprint
		}
	}
	return all
}

// union adds the fields that the same objects had earlier.
func (f footprints) union(earlier footprints) footprints {
	for key, footprint := range f {
		f[key] = footprint.Union(earlier[key])
	}
	return f
}

// lookAtOwn is look for an object of the user's own add-on, which people may have created or changed by hand.
func (a addOn) lookAtOwn(ctx context.Context, api *kube.Client, o *kube.Object, has inventory) (seen, error) {
	have, err := api.Find(ctx, o)
	if object.NoWebhook(err) { // that converts it
		return afterFailedDryRun(o, nil, err)
	}
	if err != nil || have == nil {
		return seen{}, err
	}

	adopted := a.adopts(o, have, has)
	if adopted {
		have = marked(have, nil)
	}
	s, err := judge(ctx, api, o, have)
	if err != nil {
		return s, err
	}
	s.adopted = adopted

	hand, err := kube.ReadHandFields(have, marked(o, have), has.footprints[footprintKey(o)])
	if err != nil {
		return s, err
	}
	if !appliedBefore(have) {
		s.left = append(s.left, extraFieldWarnings(o, hand)...)
	}
	if s, err = s.withHandFields(ctx, api, o, have, hand); err != nil {
		return s, err
	}
	if has.heldAt != "" || has.withArgoCD() { // up does not apply the object for that
		s.unclaimed = nil
	}
	return s, nil
}

// withHandFields adds the fields that leave although a person has set them too, and those that bastide takes over.
func (s seen) withHandFields(
	ctx context.Context, api *kube.Client, o, have *kube.Object, hand *kube.HandFields,
) (seen, error) {
	if !hand.Withdraws() && len(hand.Unclaimed(o, nil)) == 0 {
		return s, nil
	}

	offered, _, err := toApply(ctx, api, o, have)
	if err != nil {
		return s, err
	}
	var tried *kube.Object
	next := applied.Foresee(have, offered)
	switch {
	case s.refused != nil: // a dry run keeps the withdrawn fields, and they may clash with the new ones
		if !hand.Withdraws() || immutable(s.refused) || !isValidByItself(ctx, api, offered, s.refused) {
			return s, nil
		}
		s.refused = nil
	case !api.Reader():
		if tried, err = applyWhole(ctx, api, offered, kube.Applying{Try: true, Force: overrides(have)}); err != nil {
			return s, nil //nolint:nilerr // judge has made the same dry run, and has dealt with its error
		}
		if refusal := refusedWithdrawal(ctx, api, tried, hand); refusal != nil {
			return afterFailedDryRun(o, have, refusal)
		}
		next = tried
	}

	if hand.Withdraws() {
		s.changes = compare(have, hand.WithoutWithdrawn(next))
		s.uncompared = s.uncompared && len(s.changes) == 0
	}
	s.unclaimed = hand.Unclaimed(offered, tried)
	return s, nil
}

// refusedWithdrawal returns the API server's refusal if a withdrawn field is immutable. tried is the result of a dry
// run, which still has such fields.
func refusedWithdrawal(ctx context.Context, api *kube.Client, tried *kube.Object, hand *kube.HandFields) error {
	if !hand.Withdraws() {
		return nil
	}

	if _, err := api.ReplaceContent(ctx, tried, hand.WithoutWithdrawn(tried), true); immutable(err) {
		return err
	}
	return nil
}

// extraFieldWarnings names what an object that is taken over has beyond the file.
func extraFieldWarnings(o *kube.Object, hand *kube.HandFields) (lines []string) {
	for _, extra := range hand.Extra() {
		lines = append(lines, fmt.Sprintf("%s has set %s of %s, which the file does not have, so it stays",
			extra.Manager, strings.TrimPrefix(extra.Field, "."), object.RefOf(o)))
	}
	return lines
}

// takeFromHandTools lets the next apply of an object remove the fields that have left the file. It also removes
// kubectl's copy of an earlier file, which would keep a withdrawn secret.
func (r *rollout) takeFromHandTools(ctx context.Context, o, have *kube.Object) error {
	if have == nil || !r.application {
		return nil
	}

	hand, err := kube.ReadHandFields(have, marked(o, have), r.has.footprints[footprintKey(o)])
	if err != nil {
		return err
	}
	if hand.Withdraws() {
		err = r.api.Release(ctx, hand)
	}

	inFile := o.GetAnnotations()[core.LastAppliedConfigAnnotation] != ""
	outdated := hand.Withdraws() || object.IsManaged(have) || have.GetKind() == "Secret"
	if err != nil || inFile || !outdated || !kube.HasLastApplied(have) {
		return err
	}
	return r.annotate(ctx, have, core.LastAppliedConfigAnnotation, "null")
}

// annotate sets an annotation to a value in JSON.
func (r *rollout) annotate(ctx context.Context, have *kube.Object, key, value string) error {
	uri, err := r.api.URI(ctx, have)
	if err != nil {
		return err
	}

	patch := fmt.Sprintf(`{"metadata":{"annotations":{%q:%s}}}`, key, value)
	return r.api.PatchAs(ctx, kube.Manager+"-takeover", uri, json.RawMessage(patch))
}
