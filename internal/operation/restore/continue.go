package restore

import (
	"context"
	"slices"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store/restores"
)

// refuseToContinue keeps --continue from beginning a restore, which would delete what was written since the last one.
func refuseToContinue(found restores.Record, subject string) error {
	why := "no restore of " + subject + " is unfinished"
	if others := found.Unfinished(); len(others) > 0 {
		return outcome.Refuse("nothing was restored", why,
			advice.Sayf("continue the restore of %s with `%s`", others[0].Name(), others[0].Resume()))
	}

	return outcome.Refuse("nothing was restored", why,
		advice.Run(advice.Bastide("status", advice.Env), "shows whether anything is left to do"))
}

// checkContinue refuses --continue, unless the flags are those of the unfinished restore of a part.
func (o Options) checkContinue(found restores.Record) error {
	if !o.Continue {
		return nil
	}

	subject, open := o.openPart(found)
	switch {
	case !open.Exists():
		return refuseToContinue(found, subject)
	case !o.fitsSource(open.Source):
		return outcome.Refuse("nothing was restored", "the unfinished restore of "+subject+" uses other data",
			advice.Sayf("continue it with `%s`; to restore the data that you have named, leave out --continue", open.Resume()))
	}
	return nil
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

// openPart returns the name of the part that the flags restore, and its entry if it has one.
func (o Options) openPart(found restores.Record) (subject string, open restores.Entry) {
	switch {
	case o.Database != "":
		return "the database " + o.Database, found.Database(o.Database)
	case len(o.Claims) == 0:
		return "the namespace " + o.Namespace, found.Namespace(o.Namespace)
	}

	wanted := restores.ForClaims(o.Namespace, o.Claims, restores.Source{}).Into("", o.As)
	open, _ = found.Overlapping(wanted)
	return wanted.Name(), open
}

// fitsSource reports whether the flags name the data of an unfinished restore of a part, or no data at all.
func (o Options) fitsSource(from restores.Source) bool {
	samePlace := o.fromReplica() == from.Replica

	switch {
	case o.At != "":
		return false
	case len(o.Volumes) > 0:
		return slices.Equal(o.Volumes, from.Volumes)
	case o.File != "":
		return o.File == from.File
	case o.ID != "":
		return o.ID == from.Snapshot && samePlace
	case o.Point != "":
		return o.Point == from.Point && from.Snapshot == "" && samePlace
	}
	return samePlace || from.Replica
}

// isRecorded reports whether an entry of the record is that of a run, so that --continue finds it.
func isRecorded(open, entry restores.Entry) bool {
	return open.Exists() && open.Name() == entry.Name() && open.Point == entry.Point &&
		open.Snapshot == entry.Snapshot && open.Replica == entry.Replica && slices.Equal(open.Volumes, entry.Volumes)
}

// resumePart returns the running command with the flags of an entry. Once the entry is recorded, that command cannot
// begin another restore. Until then, there is nothing to continue, so it names the same data.
func resumePart(e operation.Env, entry restores.Entry, recorded bool) string {
	command := entry.Command()
	if recorded {
		command = entry.Resume()
	}
	flags := command[slices.Index(command, advice.Env)+1:]

	// The user did not name this etcd snapshot. Without the entry, the flag would count as their choice.
	if i := slices.Index(flags, "--snapshot"); entry.Newest && !recorded && i >= 0 {
		flags = slices.Delete(flags, i, i+2)
	}
	return e.Command() + " " + flags.String()
}
