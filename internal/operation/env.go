package operation

import (
	"context"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/image/rescue"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/team"
)

// Env is an open environment with its user.
type Env struct {
	*session.Session
	User User

	AllowsNewBucket bool // store.bucket may change, because the user gives the old one up or rebuilds the estate
}

// Survey is a reading of the estate with its plan.
type Survey struct {
	*session.Survey
	Planned    plan.Plan
	Locked     bool            // it was read under the lock
	Copies     *secrets.Copies // the copies of the secrets bundle; only a Converger lists them
	Disks      rescue.Wish     // for the disks of Elastic Metal that are written
	SkipChecks []string        // checks before an upgrade that the user does not want

	Unpriced         bool // the plan is only a part, so the price of the whole file would mislead
	RefusesOpenNodes bool // the preflight refuses new nodes that strangers could reach

	BeforeReplacement *plan.Live // what existed before node replace deleted its nodes; nil for other commands

	extraWork []func(*Proposal) // see AddExtras
}

// Hold takes the estate's lock.
func (s Env) Hold(ctx context.Context) (context.Context, Lock, error) {
	ctx, h, err := s.Lock(ctx)
	return ctx, journaled{Lock: h, session: s.Session}, err
}

// adviceToMove says how to change store.bucket anyway. A restore needs the backups, so it never advises their deletion.
func adviceToMove(r session.Request) advice.Advice {
	if r.Recovery != nil {
		return session.AskPlanToMove
	}
	return advice.Sayf("to delete them for good and begin again in the new bucket, run `%s`",
		advice.Up("--delete-data", "buckets"))
}

// Look reads the estate and compares it with the file. Meanwhile it asks for prices. It refuses a file that names an
// age key which was removed from the estate, or a bucket that lacks the estate's backups.
func (s Env) Look(ctx context.Context, r session.Request) (*Survey, error) {
	if err := s.AskPrices(ctx); err != nil {
		return nil, err
	}

	s.Memory.Refresh(ctx)

	// These checks run before the nodes are asked, because an old secrets bundle might not fit them.
	amend := r.Amend
	r.Amend = func(v *session.Survey) error {
		if barred := team.Barred(s.Estate, s.Vault()); len(barred) > 0 {
			return append(barred, s.Memory.Named()...).Refusal() // the advised flag has to name them all
		}
		if err := s.RefuseSecondHome(ctx, v); err != nil {
			return err
		}
		if !s.AllowsNewBucket {
			if err := s.RefuseNewBucket(ctx, v, adviceToMove(r)); err != nil {
				return err
			}
		}

		if amend == nil {
			return nil
		}
		return amend(v)
	}

	v, err := s.Survey(ctx, r)
	if err != nil {
		return nil, err
	}
	if err := s.ObserveTeam(v); err != nil {
		return nil, err
	}

	p := v.Plan()
	p.ProjectName = projectName(ctx, v)
	if p.Empty() { // such a plan shows no notes
		s.Warn(v.Team.Notes(false))
	}
	return &Survey{Survey: v, Planned: p, Locked: s.Held() != nil}, nil
}

// Show prints a plan with its price. It waits only briefly for Scaleway's catalogue, because the built-in price table
// is good enough.
func (s Env) Show(v *Survey) {
	if v.Unpriced {
		s.User.ShowPlan(v.Estate, v.Planned, nil)
		return
	}
	book := s.Prices(time.Second)
	bill := price.Make(v.Graph, v.Live.ForBill(v.Planned.Deletes), book)
	if v.BeforeReplacement != nil {
		bill.BeforeReplacement = price.Make(v.Graph, v.BeforeReplacement, book).Have
	}
	bill.PointsKnown = s.Memory.PointsUnchanged()
	if v.AddOns != nil {
		bill.Without = v.AddOns.Wanted.Unpriced()
	}

	s.User.ShowPlan(v.Estate, v.Planned, &bill)
}

// Copies lists the copies of the secrets bundle.
func (s Env) Copies(ctx context.Context) (*secrets.Copies, error) {
	return secrets.ListCopies(ctx, s.Session)
}

// Snapshots lists the etcd snapshots in the estate's bucket, the newest last.
func (s Env) Snapshots(ctx context.Context) ([]store.Snapshot, error) {
	bucket, err := s.Store()
	if err != nil {
		return nil, err
	}
	return bucket.Snapshots(ctx)
}

// RefuseFrozen refuses to disturb frozen nodes.
func RefuseFrozen(e *estate.Estate, nodes ...string) error {
	for _, node := range nodes {
		if slices.Contains(e.Frozen, node) {
			return outcome.Refuse(node+" is frozen", "the file says that bastide leaves it alone",
				"remove it from `frozen` in the file first")
		}
	}
	return nil
}
