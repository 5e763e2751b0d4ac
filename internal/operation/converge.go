package operation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/poll/once"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/team"
)

// Target is the estate as the shared phases see it. Env is the real one.
type Target interface {
	Locker
	Path() string
	Look(context.Context, session.Request) (*Survey, error)
	Copies(context.Context) (*secrets.Copies, error)
	Snapshots(context.Context) ([]store.Snapshot, error)
	Show(*Survey)
	Preflight(context.Context, *Survey, plan.Plan) error
	Apply(context.Context, *Survey, plan.Plan, Report) error
	Verify(context.Context, *session.Survey) []talos.Check
}

// Converger provides the phases that make an estate match its file. It is used for one run of one command.
type Converger struct {
	Target     Target
	User       User
	Title      string                // names the command in proposals
	Resume     func() string         // the command that continues
	Permit     func(plan.Plan) error // refuses what the command's options do not allow
	NewCluster bool                  // a new cluster can begin although there are etcd snapshots of an earlier cluster
	Skip       []string              // checks that the user does not want
	IsUp       bool                  // the command is up, which asks about changes that are rarely meant
	Upgrades   bool                  // the command brings the nodes to the file's versions
	Records    team.Scope            // what the estate remembers of the file; team.FirstFile by default

	Broken *session.BrokenApplications // nil unless the command is about nodes, so that no application may block it

	Last           *Survey
	accessRepaired bool     // it is repaired only once in a run
	nodesRemoved   bool     // the next plan only takes them out of the firewalls
	kept           []string // objects of manifests that the run could not renew

	unchecked    []string // checks that the run did without
	beyondAddOns bool     // the run has applied a step that is no add-on
	converged    bool     // a whole plan was applied
	followUps    []string // what the user has to know about people
}

// NewConverger returns a Converger, after the checks that need no API call. It returns the Converger even with an
// error, so that the caller can pass the error to Finish.
func NewConverger(e Env, title string) (*Converger, error) {
	c := &Converger{
		Target:  e,
		User:    e.User,
		Title:   title,
		Resume:  e.Command,
		Records: team.FirstFile,
		Permit:  func(plan.Plan) error { return nil },
	}

	if _, err := e.Bundle(); err != nil {
		return c, err
	}
	return c, secrets.CheckReplica(e.Session)
}

// Look reads the estate and the copies of its secrets bundle.
func (c *Converger) Look(ctx context.Context, r session.Request) (*Survey, error) {
	if r.Recovery == nil { // the command that continues a restore depends on its progress
		r.Command = c.Resume()
	}
	r.Broken = c.Broken
	if c.Records != team.LowerRetention {
		r.Amend = keepingExpiry(r.Amend)
	}

	var copies *secrets.Copies
	listing := once.Go(ctx, func(ctx context.Context) (err error) {
		copies, err = c.Target.Copies(ctx)
		return err
	})
	defer listing.Stop()

	v, err := c.Target.Look(ctx, r)
	if err != nil {
		return nil, err
	}
	if err := RefuseExpired(v); err != nil && r.Expires.IsZero() {
		return nil, err
	}

	c.Last = v
	regrants := !c.IsUp && v.Team.FileIsOld() && len(v.Planned.Grants()) > 0
	v.withholdGrants(c.IsUp)
	if len(v.Inherited) > 0 || regrants { // only a part of this file is applied
		c.Records = team.OnlyKeys
	}
	v.SkipChecks = c.Skip
	err = listing.Wait()
	v.Copies = copies
	if err != nil {
		return v, err
	}

	v.addCopies()
	return v, nil
}

// KeepingLocalData is for commands other than up that apply the whole file. They have no --delete-data, so they delete
// local data only on the nodes that the user has named.
func KeepingLocalData(p plan.Plan, named ...string) plan.Plan {
	howToDelete := advice.Sayf("to lose that data, first run `%s`", advice.Up("--delete-data", blueprint.DataLocal))
	return p.KeepingLocalData(howToDelete, named...)
}

// RefuseExpired refuses to change an estate after its deadline.
func RefuseExpired(v *Survey) error {
	if at := v.Inventory.Expires; !at.IsZero() && time.Now().After(at) {
		return outcome.Refuse(v.Estate.Name+" expired on "+outcome.Time(at),
			"`bastide destroy --expired` can delete it at any time",
			advice.Sayf("keep it with `%s`, or delete it with `%s`", advice.Up("--ttl", "4h"),
				advice.Bastide("destroy", advice.Env)))
	}
	return nil
}

// Propose returns the usual proposal for a part of a survey's plan.
func (c *Converger) Propose(title string, v *Survey, part plan.Plan) *Proposal {
	return &Proposal{
		Title:    title,
		Plan:     part,
		More:     true,
		Resume:   c.Resume(),
		Question: Question(v.Planned),
		Show:     func() { c.Target.Show(v) },
		Check:    func(ctx context.Context) error { return c.Target.Preflight(ctx, v, v.Planned) },
		Apply: func(ctx context.Context, report Report) error {
			c.noteScope(part)
			return c.Target.Apply(ctx, v, part, report)
		},
	}
}

// RepairAccess proposes the steps that let bastide reach the nodes. It comes first, because nothing else is changed
// while a node cannot be read.
func (c *Converger) RepairAccess(_ context.Context, v *Survey) (*Proposal, error) {
	p := c.Propose("repair the access to "+v.Estate.Name, v, AccessRepair(v.Planned))
	p.Check = nil // the preflight checks cover the whole plan, which is not applied yet
	p.Question = "Apply these changes first?"

	switch {
	case !p.Plan.Empty() && !c.accessRepaired:
		p.Preface = "cannot reach the nodes yet; up repairs the access first"
		p.Apply = func(ctx context.Context, report Report) error {
			c.accessRepaired = true
			return c.Apply(ctx, v, p.Plan, report) // there may be no cluster yet whose add-ons could be waited for
		}
	case v.StaleKeys: // the survey under the lock makes the bastion read the keys again
		p.Plan = plan.Plan{}
		p.OtherWork = true
		p.Preface = "cannot reach the nodes yet; the bastion accepted none of your SSH keys; " +
			"up first makes it read the project's keys again"
	default:
		return nil, nil
	}
	return p, nil
}

// StartMachines proposes to start only the servers, if the rest of the plan depends on what their disks contain.
func (c *Converger) StartMachines(ctx context.Context, v *Survey) (*Proposal, error) {
	d := diagnosis.Of(v.Etcd)
	p := v.Planned
	blockedErr := ControlPlaneBlocks(v)
	nodesDown := d.Cause == problem.NodesDown && v.Etcd.Has(diagnosis.Leaderless, diagnosis.Stopped, diagnosis.Silent)

	switch {
	case nodesDown && !p.Machines().Empty():
	// Starting the servers might unblock the control plane.
	case blockedErr != nil:
		c.Target.Show(v)
		return nil, blockedErr
	case p.EtcdAwaitsServers() || startsReleased(v):
		// Check the whole plan now, because proposing only its first part would hide a refusal.
		if err := cmp.Or(run.Blocked(p), c.Permit(p)); err != nil {
			c.Target.Show(v)
			return nil, err
		}
	case p.Revives() && c.checkBootstrap(ctx, p) != nil:
	// An empty cluster is not allowed, but the old disks might still contain the earlier one.
	default:
		return nil, nil
	}

	proposal := c.Propose("create the machines of "+v.Estate.Name, v, v.Planned.Machines())
	if startsReleased(v) {
		proposal.Title = "start the servers of " + v.Estate.Name
		proposal.Covers = true
	}
	return proposal, nil
}

// ControlPlaneBlocks returns an error with the diagnosis and its advice if a control plane node blocks the plan.
func ControlPlaneBlocks(v *Survey) error {
	blocked, ok := errors.AsType[*outcome.Error](run.Blocked(v.Planned))
	unreachable := v.NoAccess != nil || v.Shut != nil
	if !ok || unreachable || !v.Etcd.Has(diagnosis.Silent, diagnosis.DiskLocked) {
		return nil
	}

	d := diagnosis.Of(v.Etcd)
	explained := *blocked
	explained.Why += "\n" + d.What
	explained.Do = d.Advice
	return &explained
}

// Converge proposes the whole plan.
func (c *Converger) Converge(_ context.Context, v *Survey) (*Proposal, error) {
	return c.ConvergeTo(v, v.Planned), nil
}

// ConvergeTo proposes a part of the plan's steps, with all of the plan's extra changes.
func (c *Converger) ConvergeTo(v *Survey, part plan.Plan) *Proposal {
	part.Extras = v.Planned.Extras
	p := c.Propose(c.Title+" "+v.Estate.Name, v, part)

	leaving := len(v.Estate.Leaving) > 0
	p.OtherWork = len(part.Extras) > 0
	p.Covers = leaving
	// The firewalls still admit the address of a cancelled server for some seconds.
	p.More = leaving && !c.nodesRemoved // the next plan takes the removed nodes out of the firewalls

	if v.AddOns.Unobserved() && !part.Empty() && !c.converged {
		p.More = true // that plan may delete, so this consent does not cover it
	}

	addOnsFollow := v.AddOns.NeedsSecondPlan() && !part.Empty() && !c.converged
	copiesFollow := v.Copies != nil && team.Rekeys(part)
	if addOnsFollow || v.RenewsSecret(part) || copiesFollow {
		p.More, p.Covers = true, true
	}

	p.Check = func(ctx context.Context) error {
		if err := errors.Join(c.checkBootstrap(ctx, v.Planned), c.Permit(v.Planned)); err != nil {
			return err
		}
		return c.Target.Preflight(ctx, v, v.Planned)
	}

	if v.Cluster != nil {
		p.Obstacles = func(ctx context.Context) error { return v.Cluster.Upgradable(ctx, v.Planned, c.Skip) }
	}

	p.Apply = func(ctx context.Context, report Report) error {
		c.nodesRemoved = leaving
		c.converged = true

		if err := v.Team.Record(ctx, part, c.Records); err != nil {
			return err
		}
		if err := v.Copies.Keep(ctx); err != nil { // before anything that needs the bundle
			return err
		}

		if part.Empty() {
			return nil
		}
		return c.Settle(ctx, v, part, report)
	}

	for _, attach := range v.extraWork {
		attach(p)
	}
	return p
}

// Apply applies a plan, and collects the notes for the result. It does not wait for add-ons or workloads.
func (c *Converger) Apply(ctx context.Context, v *Survey, p plan.Plan, report Report) error {
	c.noteScope(p)
	err := c.Target.Apply(ctx, v, p, report)
	c.followUps = append(c.followUps, p.Stale()...) // a run that fails may have changed the data, too
	if err != nil || v.Cluster == nil {
		return err
	}

	v.Team.RecordHostKey(ctx, v.Now())
	c.followUps = slices.Concat(c.followUps, v.Team.Afterwards(p), talos.UndoneBy(ctx, v.Cluster, p))
	c.kept = append(c.kept, v.Cluster.Kept()...)
	c.unchecked = append(c.unchecked, talos.Skipped(p, c.Skip)...)
	return nil
}

// noteScope remembers that a run may have restarted nodes. Only up applies all its steps through the Converger.
func (c *Converger) noteScope(p plan.Plan) {
	c.beyondAddOns = c.beyondAddOns || !c.IsUp || slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Op != plan.Keep && a.Step.Kind != blueprint.KindAddOn
	})
}

// Settle applies a plan, and waits for the add-ons that came before the nodes, and for the workloads of replaced nodes.
func (c *Converger) Settle(ctx context.Context, v *Survey, p plan.Plan, report Report) error {
	if err := c.Apply(ctx, v, p, report); err != nil {
		return err
	}
	if v.Cluster == nil {
		return nil
	}

	defer activity.Begin(ctx, "waiting for add-ons and workloads")()
	if err := announceLate(ctx, v.Survey, p); err != nil {
		return err
	}
	if !c.beyondAddOns { // each rollout has waited with all nodes present
		return nil
	}
	if err := v.AddOns.Settle(ctx, v.Known); err != nil {
		return err
	}
	if err := v.Cluster.AwaitReplaced(ctx); err != nil || !awaitsNodes(p) {
		return err
	}
	return v.AddOns.AwaitSpread(ctx)
}

// awaitsNodes reports whether a plan brings a node into service.
func awaitsNodes(p plan.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindKubernetesNodes && a.Op != plan.Keep
	})
}

// ErrEmptyCluster is the cause of the refusal to begin a new cluster in place of one that can be restored.
var ErrEmptyCluster = errors.New("there are etcd snapshots of an earlier cluster")

// RefuseEmptyCluster returns the error with which up would refuse a plan that bootstraps etcd. It returns nil if up
// would first start servers to see what their disks contain.
func (c *Converger) RefuseEmptyCluster(ctx context.Context, v *Survey) error {
	p := v.Planned
	if p.EtcdAwaitsServers() || p.Revives() {
		return nil
	}
	return c.checkBootstrap(ctx, p)
}

// checkBootstrap refuses an empty cluster in place of one that can be restored: all control plane nodes might be lost,
// or a restore was interrupted.
func (c *Converger) checkBootstrap(ctx context.Context, p plan.Plan) error {
	if c.NewCluster || !Begins(p) {
		return nil
	}

	snapshots, err := c.Target.Snapshots(ctx)
	if err != nil {
		return err
	}
	if len(snapshots) == 0 {
		return nil
	}

	newest := snapshots[len(snapshots)-1]
	return outcome.Refuse("up would begin an empty cluster",
		fmt.Sprintf("the estate's bucket has snapshots of an earlier one, the newest of %s",
			outcome.Time(newest.Taken)),
		advice.Sayf("bring it back with `%s`; if you want an empty one, add --new-cluster",
			advice.Bastide("restore", advice.Env))).Because(ErrEmptyCluster)
}

// Begins reports whether a plan bootstraps etcd.
func Begins(p plan.Plan) bool {
	return slices.ContainsFunc(p.Having(plan.Create), func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindEtcdBootstrap
	})
}

// AccessRepair returns the part of a plan that lets bastide reach the nodes, such as a changed admin range. It
// is empty if all nodes could be read. While one cannot be read, up changes nothing else.
func AccessRepair(p plan.Plan) plan.Plan {
	if len(p.Having(plan.Unknown)) == 0 {
		return plan.Plan{}
	}
	return p.OpensDoor()
}
