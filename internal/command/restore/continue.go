package restore

import (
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

// CheckContinue refuses --continue, unless the flags are those of the unfinished restore of a part. open is the entry
// of that part, if it has one, and volumes are the values of --volume.
func (o Choice) CheckContinue(found restores.Record, subject string, open restores.Entry, volumes ...string) error {
	switch {
	case !o.Continue:
		return nil
	case !open.Exists():
		return refuseToContinue(found, subject)
	case !o.fitsSource(open.Source, volumes):
		return outcome.Refuse("nothing was restored", "the unfinished restore of "+subject+" uses other data",
			advice.Sayf("continue it with `%s`; to restore the data that you have named, leave out --continue", open.Resume()))
	}
	return nil
}

// fitsSource reports whether the flags name the data of an unfinished restore of a part, or no data at all.
func (o Choice) fitsSource(from restores.Source, volumes []string) bool {
	samePlace := o.FromReplica() == from.Replica

	switch {
	case o.At != "":
		return false
	case len(volumes) > 0:
		return slices.Equal(volumes, from.Volumes)
	case o.File != "":
		return o.File == from.File
	case o.ID != "":
		return o.ID == from.Snapshot && samePlace
	case o.Point != "":
		return o.Point == from.Point && from.Snapshot == "" && samePlace
	}
	return samePlace || from.Replica
}

// IsRecorded reports whether an entry of the record is that of a run, so that --continue finds it.
func IsRecorded(open, entry restores.Entry) bool {
	return open.Exists() && open.Name() == entry.Name() && open.Point == entry.Point &&
		open.Snapshot == entry.Snapshot && open.Replica == entry.Replica && slices.Equal(open.Volumes, entry.Volumes) &&
		slices.Equal(open.Only, entry.Only)
}

// ResumePart returns the running command with the flags of an entry. Once the entry is recorded, that command cannot
// begin another restore. Until then, there is nothing to continue, so it names the same data.
func ResumePart(e operation.Env, entry restores.Entry, recorded bool) string {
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
