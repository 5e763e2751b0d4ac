package addons

import (
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// excuseBeforeMigrations excuses the failed dry run of a CustomResourceDefinition that loses a stored version, if its
// chart has a pre-upgrade Job or Pod. That hook may migrate the stored objects before the definition is applied.
func excuseBeforeMigrations(all []addOn, sights [][]seen) {
	for i, a := range all {
		if !slices.ContainsFunc(hooks.At(a.hooks, chart.PreUpgrade), hooks.RunsOnce) {
			continue
		}
		for j, s := range sights[i] {
			if losesStoredVersion(a.objects[j], s.refused) {
				sights[i][j].refused = nil
				sights[i][j].changes = uncompared("after the pre-upgrade hook: it loses a stored version")
			}
		}
	}
}

// excuseBeforeNewDefinitions excuses the failed dry run of a custom resource whose CustomResourceDefinition changes in
// the same run, because the dry run was checked against the old definition.
func excuseBeforeNewDefinitions(all []addOn, sights [][]seen) {
	changing := map[schema.GroupKind]bool{}
	for i, a := range all {
		for j, s := range sights[i] {
			if kind, is := object.Defines(a.objects[j]); is && len(s.changes) > 0 {
				changing[kind] = true
			}
		}
	}
	for i, a := range all {
		for j, s := range sights[i] {
			if s.refused != nil && changing[object.RefOf(a.objects[j]).GroupKind()] && !apierrors.IsConflict(s.refused) &&
				!immutable(s.refused) {
				sights[i][j].refused = nil
				sights[i][j].changes = uncompared("after its CustomResourceDefinition has changed")
			}
		}
	}
}

// forDefinition is how long API servers may go on using the old definition of a kind.
const forDefinition = 15 * time.Second

// redefined says that the definition of a kind is about to change, or has only just changed.
func (r *rollout) redefined(ctx context.Context, kind ownedObject) bool {
	if at, has := r.defined.Load(kind.GetName()); has {
		return time.Since(at.(time.Time)) < forDefinition
	}
	s, err := look(ctx, r.api, kind.Object)
	return err == nil && len(s.changes) > 0 && !r.known[kind.addOn].given
}

// tooEarly reports whether an error comes from a missing kind or a silent webhook, which a starting program may cure.
func tooEarly(err error) bool {
	return errors.As(err, new(*kube.NoKindError)) || object.NoWebhook(err)
}
