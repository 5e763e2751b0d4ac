// Package check proves a restore point, or its copy in the replica, without touching live data.
//
// Only a fault of the point fails it, and only a proof of every part passes it. A call that fails gives no verdict.
package check

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/backup"
	"bastide/internal/backup/dumps"
	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

const nothingChecked = "nothing was checked"

// checker checks one point or copy.
type checker struct {
	env    operation.Env
	of     Target
	bucket *store.Store
	keeper *points.Keeper
	source offsite.Source // a point has no replica there
}

// Run checks a point or a copy, and remembers the verdict. Without an ID, it is the newest that no restore took.
// The error says that the check could not be done or remembered; [Result.Err] has the verdict.
func Run(ctx context.Context, e operation.Env, of Target, id string) (none Result, err error) {
	c, err := open(ctx, e, of)
	if err != nil {
		return none, err
	}
	all, err := c.list(ctx)
	if err != nil {
		return none, err
	}
	if c.source.Copy, err = of.choose(all, id); err != nil {
		return none, err
	}
	parts, err := c.parts(ctx)
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return none, err
	}
	r := resultOf(of, c.source.Copy.Point, parts)
	if r.Verdict == Failed {
		if err := c.stillThere(ctx); err != nil {
			return none, err
		}
	}
	record, err := c.bucket.Checks(ctx, of.Record)
	if err == nil {
		err = c.bucket.KeepChecks(ctx, of.Record, remember(record, r, time.Now().UTC()))
	}
	return r, err
}

func open(ctx context.Context, e operation.Env, of Target) (c checker, err error) {
	c = checker{env: e, of: of, source: offsite.Source{Session: e.Session}}
	if of == Copies {
		if e.Estate.Store.Replica == nil {
			return c, outcome.Refuse(nothingChecked, "the file does not set store.replica",
				"add it to the file, or leave out --from")
		}
		if c.source.Replica, err = e.ReplicaStore(); err != nil {
			return c, err
		}
	}
	if _, err := e.Keyring(); err != nil { // it may ask for a key, so not under the lock
		return c, err
	}
	if c.bucket, err = e.Store(); err == nil {
		c.keeper, err = points.Open(ctx, e.Session)
	}
	return c, err
}

// list gives a point as a copy without files.
func (c checker) list(ctx context.Context) (all []offsite.Copy, err error) {
	if c.of == Copies {
		return offsite.List(ctx, c.source.Replica)
	}
	listed, err := c.keeper.List(ctx)
	for _, p := range listed {
		all = append(all, offsite.Copy{Point: p.Point})
	}
	return all, err
}

// stillThere tells a point that has lost a part from one that another run has deleted during the check.
func (c checker) stillThere(ctx context.Context) error {
	all, err := c.list(ctx)
	if err != nil {
		return err
	}
	if _, err := c.of.choose(all, c.source.Copy.ID); err != nil {
		return outcome.Unproven(outcome.CannotTell(c.of.Name(c.source.Copy.ID)+" was not checked",
			"another run has deleted it", advice.Run(c.of.Command(), "checks the newest")))
	}
	return nil
}

// parts begins with the dumps, so that a refusal or a busy lock wastes no download.
func (c checker) parts(ctx context.Context) (all []Part, err error) {
	p := c.source.Copy
	t := trial{env: c.env, databases: c.keeper.Databases(), point: p.Point}
	if c.of == Copies {
		t.read = c.source.Dump
	}
	loaded, err := t.run(ctx)
	if err != nil {
		return nil, err
	}
	all = append(all, c.etcd(ctx))
	switch {
	case c.of == Copies:
		all = append(all, judged("the files in the replica", "all bytes decrypt, and match their digests",
			c.source.Verify(ctx)))
	case p.Damaged != "":
		all = append(all, Part{Name: "the record", Verdict: Failed, Detail: p.Damaged})
	default:
		all = append(all, c.volumes(ctx)...)
	}
	return slices.Concat(all, loaded, c.lacks()), nil
}

func (c checker) etcd(ctx context.Context) Part {
	const name = "the snapshot of etcd"
	bucket := backup.In(c.env.Session, cmp.Or(c.source.Replica, c.bucket))
	all, err := bucket.List(ctx)
	if err != nil {
		return judged(name, "", err)
	}
	i := slices.IndexFunc(all, func(s store.Snapshot) bool {
		return s.ID == c.source.Copy.ID && s.By == store.TakenForPoint && s.Good()
	})
	if i < 0 {
		return Part{Name: name, Verdict: Failed, Detail: "it is gone or damaged"}
	}
	f, facts, err := bucket.Download(ctx, all[i])
	if err == nil {
		err = f.Close()
	}
	return judged(name, "it opens, and has "+words.Count(int(facts.Keys), "key"), err)
}

func (c checker) volumes(ctx context.Context) (all []Part) {
	var listed []scaleway.Item
	cloud, err := c.env.Cloud(ctx)
	if err == nil {
		listed, err = scaleway.PointSnapshots{Cloud: cloud}.List(ctx)
	}
	for _, v := range c.source.Copy.Volumes {
		if err != nil {
			all = append(all, judged(volumeName(v), "", err))
		} else {
			all = append(all, judgeVolume(v, listed, c.env.Estate.Scaleway.LostZones))
		}
	}
	return all
}

func volumeName(v store.PointVolume) string { return "the volume of " + v.Namespace + "/" + v.Claim }

func judgeVolume(v store.PointVolume, listed []scaleway.Item, lostZones []string) Part {
	name := volumeName(v)
	switch i := slices.IndexFunc(listed, func(it scaleway.Item) bool { return it.CloudID == v.SnapshotID }); {
	case slices.Contains(lostZones, v.Zone):
		return unchecked(name, "its zone "+v.Zone+" was declared lost", advice.Run(Copies.Command(), "checks a copy"))
	case i < 0:
		return Part{Name: name, Verdict: Failed, Detail: "Scaleway no longer has its snapshot"}
	case !listed[i].Settled:
		return Part{Name: name, Verdict: Failed, Detail: "its snapshot has the status " + listed[i].Status}
	}
	return Part{Name: name, Verdict: Passed, Detail: "Scaleway reports its snapshot as usable"}
}

// lacks are the parts that no restore would bring back, as the record alone shows.
func (c checker) lacks() (all []Part) {
	for _, l := range c.source.Copy.LeftOut {
		if l.Failed {
			all = append(all, Part{Name: l.Name(), Verdict: Failed,
				Detail: "the restore point does not include it, because " + l.Why})
		}
	}
	for _, v := range c.source.Copy.Volumes {
		if why := offsite.Unimportable(v); why != "" && c.of == Copies {
			all = append(all, Part{Name: volumeName(v), Verdict: Failed, Detail: why,
				do: advice.Say("move its data to volumes within that size range, or exclude the claim from restore points")})
		}
	}
	return all
}

// judged tells a fault of the part from one of the network or of this machine.
func judged(name, proof string, err error) Part {
	if err == nil {
		return Part{Name: name, Verdict: Passed, Detail: proof}
	}
	why, do := outcome.Explain(err)
	if backup.OfContent(err) || errors.Is(err, offsite.ErrDamaged) || errors.Is(err, dumps.ErrRejected) {
		return Part{Name: name, Verdict: Failed, Detail: why}
	}
	return Part{Name: name, Verdict: Unchecked, Detail: why, do: do, aborted: true}
}
