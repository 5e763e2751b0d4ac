package restore

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/operation/guard"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
)

// newFieldsWarning is for objects that pass through the Go types of the Kubernetes that bastide was built with.
func newFieldsWarning(e *estate.Estate, objects string) []string {
	if !e.Kubernetes.Unknown() {
		return nil
	}
	return []string{"warning: this bastide does not know Kubernetes " + e.Kubernetes.Version + ", so " + objects +
		" lose the fields that are new in it; use a newer bastide, or apply your manifests again afterwards"}
}

// bucketWarning is for a bucket that the lock of a restore has created, because only up protects one.
func bucketWarning(ctx context.Context, s *session.Session) []string {
	if !s.Estate.IsProtected() && !s.Estate.Store.HasPolicy() {
		return nil
	}
	switch changes, err := guard.Ask(ctx, s)(); {
	case err != nil:
		return []string{advice.Sayf("not checked: whether the estate's bucket is protected: %s; `%s` protects it",
			err.Error(), advice.Up()).Text}
	case changes.Due():
		return []string{advice.Sayf("warning: the estate's bucket is not protected as the file says; run `%s`",
			advice.Up()).Text}
	}
	return nil
}

// unaskedWarning is for a script that may have meant to rescue a cluster which had recovered by itself.
func unaskedWarning(undo string) string {
	return advice.Sayf("warning: the cluster was working, and --confirm took it back to a snapshot; "+
		"if you did not want that, run `%s`", advice.Bastide("restore", advice.Env, "--snapshot", undo)).Text
}
