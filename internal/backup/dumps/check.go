package dumps

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Safeguards says which of them a restore uses.
type Safeguards struct {
	Trial bool // the dumps are tried first
	Undo  bool // the present content is saved, and that dump is tried
}

// Check refuses dumps that cannot come back, before any change. It does not know Scaleway's quota of backups. If that
// is full, the undo fails, and the restore ends before it replaces anything.
func (d Databases) Check(ctx context.Context, s State, all []Dump, with Safeguards) error {
	const what = "nothing was restored"
	var dumps, undos int64 // the largest scratch databases
	for _, db := range all {
		switch {
		case slices.Contains(s.On.Unmanaged, db.Name):
			return outcome.Refuse(what, "the database "+db.Name+
				" was created with SQL, so Scaleway cannot restore its permissions",
				"rename it with ALTER DATABASE, and run the command again, which creates a managed one")
		case !s.HasContent(db.Name):
			continue
		case with.Undo && s.On.Size > estate.LargestDumped:
			return outcome.Refuse(what, fmt.Sprintf("the current databases cannot be saved, because their volume is above %s",
				estate.LargestDumped), d.WithoutUndo(s))
		}
		if with.Trial {
			dumps = max(dumps, s.LoadedSize(db))
		}
		if with.Undo {
			undos = max(undos, d.presentSize(ctx, s, db))
		}
	}
	if dumps+undos == 0 {
		return nil
	}
	return d.refuseLackOfRoom(s, d.Room(ctx, s), dumps, undos)
}

func (d Databases) refuseLackOfRoom(s State, room Room, dumps, undos int64) error {
	var flags []string
	if dumps > 0 && !room.Fits(dumps) {
		flags = append(flags, "--no-trial")
	}
	if undos > 0 && !room.Fits(undos) {
		flags = append(flags, "--no-last-snapshot")
	}
	if len(flags) == 0 {
		return nil
	}
	why, do := room.Explain(max(dumps, undos))
	return outcome.Refuse("nothing was restored", why, do.And(advice.Sayf(
		"to continue without that test, save the instance with `%s`, and add %s", d.snapshotCommand(s),
		strings.Join(flags, " "))))
}

// WithoutUndo is the way to go on if the present content has no dump that loads.
func (d Databases) WithoutUndo(s State) advice.Advice {
	return advice.Sayf("to continue without an undo, save the instance with `%s`, and add --no-last-snapshot",
		d.snapshotCommand(s))
}

func (d Databases) snapshotCommand(s State) advice.Command {
	return advice.Command{"scw", "rdb", "snapshot", "create", "instance-id=" + s.On.ID, "name=before-restore",
		"region=" + string(d.cloud.Region)}
}

// unpacked is a cautious guess at how much larger a database is than its compressed dump.
const unpacked = 10

// LoadedSize is how many bytes a dump takes when it is loaded.
func (s State) LoadedSize(db Dump) int64 {
	if db.DiskSize > 0 {
		return db.DiskSize
	}
	return max(1, s.On.Sizes[db.Name], unpacked*db.Size)
}

// presentSize asks PostgreSQL if Scaleway lists no size. If nobody knows, all that is used may be this database.
func (d Databases) presentSize(ctx context.Context, s State, db Dump) int64 {
	if size := s.On.Sizes[db.Name]; size > 0 {
		return size
	}
	if c, err := d.readCatalog(ctx, db.Name, d.inspector(db.Name)); err == nil {
		return c.Size
	}
	return max(1, d.Room(ctx, s).used)
}

// Room is the use of the instance's volume, in bytes.
type Room struct {
	volume, used int64
	known        bool
}

// Room does not count the scratch database of an earlier run, which goes before the next is created.
func (d Databases) Room(ctx context.Context, s State) Room {
	used, known := d.backups().Used(ctx, s.On)
	return Room{int64(s.On.Size), used - s.On.Sizes[s.Record.Scratch.Name], known}
}

// volumeFor is the least volume for a scratch database. The load also writes PostgreSQL's log, and a tenth stays free
// for the applications.
func (r Room) volumeFor(size int64) int64 {
	log := min(size, max(2*int64(estate.GB), size/4))
	return (r.used + size + log) * 10 / 9
}

// Fits says whether a scratch database of a size leaves the instance enough room.
func (r Room) Fits(size int64) bool { return r.known && r.volumeFor(size) <= r.volume }

// Explain says why one does not fit, and what makes room.
func (r Room) Explain(size int64) (why string, do advice.Advice) {
	if !r.known {
		return "Scaleway does not say how full the database instance is, so a scratch database could fill it",
			advice.Say("run the command again")
	}
	const step = 5 * estate.GB
	enough := (estate.Size(r.volumeFor(size))/step + 1) * step
	return fmt.Sprintf("testing a dump needs a scratch database of %.2f GB, and the instance uses %.1f of %.0f GB",
			float64(size)/1e9, float64(r.used)/1e9, float64(r.volume)/1e9),
		advice.Sayf("raise services.postgres.volume.size to %s, and run `%s`", enough.String(), advice.Up())
}
