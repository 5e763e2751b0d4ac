package restore

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/loss"
	"bastide/internal/operation/backup/source"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
)

// locator reads what a source.Locator needs for the claims of one namespace. A restore asks for them, so unlike in
// status they count as wanted.
type locator struct {
	source.Locator
	claims []core.PersistentVolumeClaim
}

// readLocator reads the claims and kept volumes of a namespace. The result lists no losses until compare is called.
func readLocator(ctx context.Context, e operation.Env, v *session.Survey, namespace string) (l *locator, err error) {
	reading := loss.Read(ctx, v)
	if reading.Unread != nil {
		return nil, outcome.CannotTell("could not read the claims and retained volumes of "+namespace, "",
			advice.Sayf("this needs a working cluster, so run `%s`", advice.Bastide("status", advice.Env))).
			Because(reading.Unread)
	}

	reading.Claims = slices.DeleteFunc(reading.Claims, func(c core.PersistentVolumeClaim) bool {
		return c.Namespace != namespace
	})

	ctx, cancel := context.WithTimeout(ctx, optionalReadTimeout) // a zone might not answer
	defer cancel()

	l = &locator{claims: reading.Claims}
	l.Kept = reading.Kept(ctx, v, namespace)
	if l.Now, err = reading.AllWanted(ctx, v); err != nil {
		e.Warn([]string{"not checked: whether Scaleway still has the volumes of " + namespace + ": " + err.Error()})
	}
	l.Now.Wants = func(s loss.Subject) bool { return s.Namespace == namespace }
	return l, nil
}

// compare finds the claims that lack data. The kept volumes in vouched count even if no restore point includes their
// claims.
func (l *locator) compare(backups *catalog, vouched []string) {
	l.Catalog = backups.Catalog
	l.Losses = loss.Find(l.Lineage(l.claims, vouched...), l.Now)
}
