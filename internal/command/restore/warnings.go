package restore

import (
	"context"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/session/guard"
)

// NewFieldsWarning warns if the cluster's Kubernetes version is unknown to bastide. Objects lose their new fields when
// they pass through the Go types that bastide was built with.
func NewFieldsWarning(e *estate.Estate, objects string) []string {
	if !e.Kubernetes.Unknown() {
		return nil
	}
	return []string{"warning: this bastide does not know Kubernetes " + e.Kubernetes.Version + ", so " + objects +
		" lose the fields that are new in it; use a newer bastide, or apply your manifests again afterwards"}
}

// bucketWarning warns if the estate's bucket differs from the file in its protection. A restore can create that bucket
// for its lock, but only up protects it.
func bucketWarning(ctx context.Context, s *session.Session) []string {
	if !s.Estate.IsProtected() && !s.Estate.Store.HasPolicy() {
		return nil
	}

	changes, err := guard.Ask(ctx, s)()
	switch {
	case err != nil:
		return []string{advice.Sayf("not checked: whether the estate's bucket is protected: %s; `%s` protects it",
			err.Error(), advice.Up()).Text}
	case changes.Due():
		return []string{advice.Sayf("warning: the estate's bucket differs from the file until you run `%s`: %s",
			advice.Up(), strings.Join(plan.Plan{Extras: changes.Extras}.ExtraTexts(), "; ")).Text}
	}
	return nil
}
