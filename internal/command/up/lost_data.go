package up

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/loss/lossreport"
	"bastide/internal/backup/points"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/poll/once"
	"bastide/internal/session"
)

// lostData finds lost data, so that a plan does not silently replace it with an empty claim or database.
type lostData struct {
	session   *session.Session
	facts     lossreport.Facts
	reading   sync.WaitGroup
	report    lossreport.Report
	followUps []string // what the user has to do about it

	early session.Early[loss.Reading]
}

// askLostData reads the backups in the background. The session may be nil.
func askLostData(ctx context.Context, s *session.Session, awaitRestores restoresReading) *lostData {
	d := &lostData{session: s, early: session.Early[loss.Reading]{Stage: session.WithNodes, Read: readClaims}}
	if s != nil && s.Estate.TakesPoints() {
		d.reading.Go(func() { d.facts.Unread = d.readBackups(ctx, awaitRestores) })
	}
	return d
}

func (d *lostData) readBackups(ctx context.Context, awaitRestores restoresReading) error {
	f := &d.facts

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	awaitEmptied := once.Start(func() (map[string]string, error) { return loss.ReadEmptied(ctx, d.session) })

	var err error
	f.Points, err = points.Read(ctx, d.session)
	if err != nil {
		return err
	}
	if len(f.Points) == 0 {
		return nil
	}

	f.Emptied, err = awaitEmptied()
	if err != nil {
		return err
	}

	f.Restores, _ = awaitRestores() // without it, the loss is named although a restore has begun
	return nil
}

func readClaims(ctx context.Context, v *session.Survey) *loss.Reading {
	return new(loss.Read(ctx, v).WithVolumesChecked(ctx, v))
}

// readCluster returns the early reading, unless that has failed or the cluster is down.
func (d *lostData) readCluster(ctx context.Context, v *session.Survey) loss.Reading {
	if loss.IsUp(v) {
		if r := d.early.Result(ctx); r != nil && r.Unread == nil {
			return *r
		}
	}
	return loss.ReadIfUp(ctx, v)
}

// addTo names the losses in the plan.
func (d *lostData) addTo(ctx context.Context, v *operation.Survey) {
	d.find(ctx, v.Survey, !v.Planned.Empty())
	p := &v.Planned
	p.Pending = slices.Concat(d.followUps, p.Pending)

	first := slices.IndexFunc(p.Actions, func(a plan.Action) bool { return a.Op == plan.Create || a.Op == plan.Update })
	if first < 0 {
		return
	}

	for _, l := range d.report.Losses {
		p.Actions[first].Losses = append(slices.Clip(p.Actions[first].Losses),
			plan.Loss{What: "unless you restore it, the earlier data of", Nodes: []string{l.String()}})
	}
}

// find looks for losses. Without restore points, only a retained volume can show a loss, so it then asks the cluster
// only for a run that changes something.
func (d *lostData) find(ctx context.Context, v *session.Survey, changes bool) {
	d.reading.Wait()
	hasPoints := len(d.facts.Points) > 0
	if hasPoints || changes {
		d.facts.Cluster = d.readCluster(ctx, v)
	}
	if hasPoints || len(d.facts.Cluster.Volumes) > 0 {
		d.report = lossreport.Make(ctx, d.session, v, d.facts)
	}

	for _, p := range d.report.Problems() {
		d.followUps = append(d.followUps, p.InOneLine().String())
	}

	if err := cmp.Or(d.facts.Unread, d.report.Unread); err != nil && !errors.Is(err, loss.ErrNoCluster) {
		why, _ := outcome.Explain(err)
		d.followUps = append(d.followUps, "could not check whether data is lost: "+why)
	}
}

// afterwards returns the lines about lost data for the run's result. It reads the estate again after a change, because
// a claim that exists now is restored with a different command.
func (d *lostData) afterwards(ctx context.Context, v *operation.Survey) []string {
	mightBeLost := d.report.Unread != nil || len(d.report.Problems()) > 0
	if !mightBeLost || !v.Locked {
		return d.followUps
	}

	fresh := askLostData(ctx, d.session, askRestores(ctx, d.session))
	now, err := d.session.Survey(ctx, session.Request{Created: true, SkipDead: true})
	if err != nil {
		fresh.reading.Wait()
		return d.followUps
	}

	fresh.find(ctx, now, true)
	return fresh.followUps
}
