package destroy

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

const retiredLayout = "20060102T150405Z.snap.zst.age"

func (p Predecessor) filePrefix() string { return "last-snapshot-retired-" + p.Bucket + "-" }

// savedEarlier finds the last snapshot of a retirement that was interrupted, whose rest may give no other. It does not
// count while workers run, which may have written since.
func (s *Destroyer) savedEarlier(inv *scaleway.Inventory) string {
	if s.old == nil || len(s.runningWorkers(inv)) > 0 {
		return ""
	}
	entries, _ := os.ReadDir(s.Estate.Dir) // without them, another one is taken
	for _, entry := range slices.Backward(entries) {
		stamp, ours := strings.CutPrefix(entry.Name(), s.old.filePrefix())
		if taken, err := time.Parse(retiredLayout, stamp); ours && err == nil && taken.After(s.old.replaced) {
			return filepath.Join(s.Estate.Dir, entry.Name())
		}
	}
	return ""
}

// forOldControlPlane is how long a control plane that was off may take to give a snapshot.
const forOldControlPlane = 5 * time.Minute

// saveOldData starts the control plane for the last snapshot, because a rebuild advises to power the old servers off.
// The workers stay off.
func (s *Destroyer) saveOldData(ctx context.Context, d *Teardown) (last LastSnapshot, err error) {
	started, err := s.powerControlPlane(ctx, d.Before, "running")
	defer func() {
		if err != nil {
			s.stopAgain(ctx, d.Before)
		}
	}()
	if err != nil {
		return last, err
	}
	if !started {
		return s.saveData(ctx, d, false)
	}
	running := *d
	if running.Before, err = s.cloud.Inventory(ctx); err != nil {
		return last, err
	}
	var failure error
	err = poll.Pauses{Min: time.Second, Max: 10 * time.Second}.Until(ctx, forOldControlPlane,
		func(ctx context.Context) (bool, error) {
			if last, failure = s.saveData(ctx, &running, false); failure == nil {
				return true, nil
			}
			return false, nil
		}, func(time.Duration) error { return failure })
	return last, err
}

// stopAgain keeps the old controllers from running beside their successors, also after an interrupt.
func (s *Destroyer) stopAgain(ctx context.Context, before *scaleway.Inventory) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastLook)
	defer cancel()
	if _, err := s.powerControlPlane(ctx, before, "stopped"); err != nil {
		s.Notice("warning: the old control plane may still run: " + reason(err))
	}
}

// powerControlPlane changes the nodes that are off in the inventory. It fails only if it changes none, because the
// others may not be needed for a quorum.
func (s *Destroyer) powerControlPlane(
	ctx context.Context, inv *scaleway.Inventory, state string,
) (changed bool, err error) {
	e, err := s.wholeFile()
	if err != nil {
		return false, err
	}
	v, err := session.New(e, s.Config()).Around(inv, session.Request{})
	if err != nil {
		return false, err
	}
	live := inv.Live(v.Graph)
	for _, n := range v.Estate.Nodes() {
		step, _ := v.Graph.Step(blueprint.ID(blueprint.KindPower, n.Name))
		if _, exists := live.Get(step.ID); !exists || n.Role != estate.RoleControlPlane || inv.Runs(n.Name) {
			continue
		}
		power, _ := step.Spec.(blueprint.Power)
		power.State = state
		step.Spec = power
		s.Notice("the old " + n.Name + " was off; waiting until it is " + state)
		_, failed := s.cloud.For(v.Estate).Apply(ctx, plan.Action{Step: step, Op: plan.Update}, live)
		changed = changed || failed == nil
		err = errors.Join(err, failed)
	}
	if changed {
		return true, nil
	}
	return false, err
}
