// Package live restores a namespace, or some of its claims, inside a running cluster. It contacts no node. Package
// restore opens the backups for it, and package namespace changes the objects.
package live

import (
	"context"

	"bastide/internal/command/restore"
	"bastide/internal/operation"
	"bastide/internal/store/restores"
)

// Options are the flags for a restore of a namespace, or of claims.
type Options struct {
	restore.Choice
	Namespace string        // the namespace that Namespace and NamespaceYAML restore
	Only      []string      // its objects to restore, as KIND/NAME; all if empty
	Claims    []string      // the claims in that namespace that Claims restores
	As        string        // the new claim that gets the data of one of them
	Volumes   []string      // PersistentVolumes that they get, instead of a point's data
	Changes   restore.Table // shows the table above the confirmation prompt; optional
}

// checkContinue refuses --continue, unless the flags are those of the unfinished restore of the namespace or claims.
func (o Options) checkContinue(found restores.Record) error {
	if len(o.Claims) == 0 {
		return o.CheckContinue(found, "the namespace "+o.Namespace, found.Namespace(o.Namespace), o.Volumes...)
	}

	wanted := restores.ForClaims(o.Namespace, o.Claims, restores.Source{}).Into("", o.As)
	open, _ := found.Overlapping(wanted)
	return o.CheckContinue(found, wanted.Name(), open, o.Volumes...)
}

// readAndCheckContinue is checkContinue with the record as it is now.
func (o Options) readAndCheckContinue(ctx context.Context, e operation.Env) error {
	if !o.Continue {
		return nil
	}

	found, err := e.Restores(ctx)
	if err != nil {
		return err
	}
	return o.checkContinue(found)
}

// whileUnfinished makes each look check --continue again, because another run may end the restore before this one has
// the lock.
func whileUnfinished[S any](
	e operation.Env, o Options, look func(context.Context) (S, error),
) func(context.Context) (S, error) {
	return func(ctx context.Context) (none S, err error) {
		if err := o.readAndCheckContinue(ctx, e); err != nil {
			return none, err
		}
		return look(ctx)
	}
}
