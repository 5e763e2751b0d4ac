package rehearse

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bastide/internal/backup"
	"bastide/internal/command/rehearse/twin"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/rehearsal"
	"bastide/internal/session"
	"bastide/internal/team"
	"bastide/internal/ui"
)

// TwinOptions are the flags that only a twin has.
type TwinOptions struct {
	Base       string
	Drain      time.Duration // zero for a time that fits the number of pods
	SkipChecks []string
}

// twinRun tries a change on a copy of the live cluster.
type twinRun struct {
	*rehearser
	TwinOptions
	drill         *drill
	base          twin.Base
	original      *twin.State    // as the snapshot has it
	before, after *estate.Estate // as the twin gets them
	fault         *twin.Fault    // nil without --fault
	stage         *rehearsal.Twin
	cluster       *twin.Cluster

	applied time.Time // when the last change to the placement of pods ended
	broken  bool      // the twin itself has failed, which says nothing about the change

	result   twinResult
	live     []ui.Check // of the real cluster
	findings []ui.Workload
	hosts    []ui.HostEffect
	planned  []string        // the harm that its plans have named
	warnings []string        // of its plans, about the cluster
	unjudged []ui.NotChecked // these leave the verdict incomplete
	limits   []ui.NotChecked
}

// Twin restores the newest snapshot with the file as it was last applied, and then applies the present file. It only
// reads from the real estate.
func (a *Options) Twin(ctx context.Context, s *session.Session, o TwinOptions) (err error) {
	s.KeepClosed()
	t := &twinRun{rehearser: &rehearser{Options: a, file: s.Estate}, TwinOptions: o}
	folder, err := t.openFolder()
	if err != nil {
		return err
	}
	defer func() {
		if !a.Keep || t.play == nil {
			if left := folder.Remove(); left != nil {
				err = outcome.Fail("could not delete the twin, which holds your Secrets", left.Error(), "delete "+folder.Dir)
			}
		}
		_ = folder.Close()
	}()
	if t.drill, err = a.newDrill(ctx, s); err != nil {
		if told, is := errors.AsType[*outcome.Error](err); is && backup.Damaged(err) {
			told.Code = outcome.Refused // a failure would say that the change does harm
		}
		return err
	}
	defer func() { _ = t.drill.database.Close() }()
	runs, err := t.readHistory(ctx, s)
	if err == nil {
		err = t.checkHistory(runs)
	}
	if err != nil {
		return err
	}
	if err := t.findBase(ctx, s, filepath.Join(folder.Dir, "git")); err != nil {
		return err
	}
	if err := t.readSnapshot(); err != nil {
		return err
	}
	t.checkRemovedAPIs(ctx, s)
	t.checkValues(ctx, s)
	if err := t.start(ctx, folder); err != nil {
		return err
	}
	t.playAll(ctx)
	var v ui.Verdict
	if ctx.Err() == nil { // an interrupted twin has no verdict
		v = t.conclude(ctx)
	}
	if a.Keep {
		a.UI.Warn(folder.Dir + " holds your cluster's Secrets; delete it when you have stopped the twin")
	}
	return t.finish(ctx, v)
}

// openFolder checks the options, and removes what an earlier run has left.
func (t *twinRun) openFolder() (*rehearsal.Folder, error) {
	if t.Nodes == "real" {
		return nil, outcome.Refuse("a twin cannot have real nodes",
			"they have no disks, and would start your containers with your Secrets", "remove --nodes real")
	}
	if err := t.Options.check(t.file); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(cmp.Or(t.Dir, rehearsal.DefaultDir(t.file.Name+".twin")))
	if err != nil {
		return nil, err
	}
	for _, path := range []string{t.file.File, t.Base} {
		if contains(dir, path) {
			return nil, outcome.Refuse("cannot rehearse in "+dir, "a twin empties its folder, and "+path+" is in it",
				"use --dir to name another folder")
		}
	}
	return rehearsal.OpenFolder(dir)
}

// contains says that a path exists, and is in a folder.
func contains(dir, path string) bool {
	absolute, _ := filepath.Abs(path)
	inner, innerErr := filepath.EvalSymlinks(absolute)
	outer, outerErr := filepath.EvalSymlinks(dir)
	below, err := filepath.Rel(outer, inner)
	return path != "" && errors.Join(innerErr, outerErr, err) == nil && filepath.IsLocal(below)
}

func (t *twinRun) findBase(ctx context.Context, s *session.Session, scratch string) error {
	applied, err := s.Memory.LastApplied(ctx)
	search := twin.Search{Present: t.file, Applied: applied, Scratch: scratch}
	if t.Base != "" {
		t.base, err = search.Named(ctx, t.Base)
	} else if err == nil {
		t.base, err = search.Find(ctx)
	}
	if err == nil && applied.File != "" && !applied.Matches(team.RevisionOf(t.base.Estate)) {
		t.warn("what differs between --base and the cluster", t.base.From+" is not what was applied last")
	}
	return err
}

// warn says at once what the twin cannot show, and again in the verdict.
func (t *twinRun) warn(what, why string) {
	t.UI.Warn(why)
	t.limits = append(t.limits, ui.NotChecked{What: what, Why: why})
}

// readSnapshot fits both files to the cluster as it ran.
func (t *twinRun) readSnapshot() (err error) {
	if t.original, err = twin.ReadOriginal(t.drill.database, t.drill.keys); err != nil {
		return fmt.Errorf("reading the snapshot %s: %w", t.drill.snapshot.ID, err)
	}
	t.before = t.original.AsRunning(t.base.Estate)
	t.after = t.original.WithAutoscaled(t.file)
	twin.AssumeUnconverted(t.before, t.after)
	for _, node := range t.original.NodesDown(t.base.Estate) {
		t.unjudged = append(t.unjudged, ui.NotChecked{What: "the change while " + node + " is down",
			Why: "that node is not Ready in the snapshot, and works on the twin"})
	}
	for _, node := range t.base.Estate.Frozen {
		if !slices.Contains(t.file.Frozen, node) {
			t.unjudged = append(t.unjudged, ui.NotChecked{What: "the changes that " + node + " has missed",
				Why: "that node was frozen, and the twin creates it like the others"})
		}
	}
	if t.Fault != "" {
		t.fault, err = twin.ParseFault(t.Fault, t.after)
	}
	return cmp.Or(err, CanSimulate(t.before.HasMetal()))
}

// start builds the stage, and opens its region.
func (t *twinRun) start(ctx context.Context, folder *rehearsal.Folder) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	t.UI.Notice(fmt.Sprintf("the twin of %s gets the snapshot %s, which is %s old, and begins with %s", t.file.Name,
		t.drill.snapshot.ID, t.drill.age().Round(time.Second), t.base.From))
	if t.stage, err = folder.BuildTwin(t.before, t.after); err != nil {
		return err
	}
	old, err := t.equip(ctx, t.stage.Before, t.before)
	if err != nil {
		return err
	}
	if t.unverified, err = t.equip(ctx, t.stage.After, t.after); err != nil {
		return err
	}
	for _, standIn := range old {
		if !slices.Contains(t.unverified, standIn) {
			t.unverified = append(t.unverified, standIn)
		}
	}
	t.noteStandIns(t.unverified)
	if err := t.drill.prepare(t.stage.Before, t.before); err != nil {
		return err
	}
	t.UI.Notice(fmt.Sprintf("rehearsing %s in the folder %s, at %g times real speed", t.file.Name, folder.Dir, t.Speed))
	t.reportStage(t.after, t.Speed, "")
	play, err := rehearsal.Open(ctx, t.stage.Before, program, t.Speed, t.regionFlags(true)...)
	if err == nil {
		t.play = play
		play.Debug = t.Debug
	} else if told, is := errors.AsType[*outcome.Error](err); is {
		told.Do = advice.Say("correct that, and run the command again") // it quotes the log, which is about to be deleted
	}
	return err
}
