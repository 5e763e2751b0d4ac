// Package upgrade brings running nodes to the versions of Talos and Kubernetes in the file.
package upgrade

import (
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/backup"
	"bastide/internal/command/backup/retentionplan"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
	"bastide/internal/team"
)

// Options are the flags of upgrade.
type Options struct {
	AllowOutdated bool // see operation.OutdatedFlag

	Approved     string        // the ID of the only plan that may begin; empty for any
	Drain        time.Duration // how long the pods of a node may take to leave
	SkipChecks   []string
	To           string // the version that was written into the file for this run
	AllowUnknown bool   // go to a Talos that bastide does not know

	OnlyVersions bool // refuse if the file differs in anything else, or asks for an earlier version
}

// Checks are the names for SkipChecks.
func Checks() []string { return talos.UpgradeChecks() }

// NotPulled says that an upgrade ended because the nodes could not pull its images.
func NotPulled(err error) bool { return errors.Is(err, talos.ErrNotPulled) }

type upgrade struct {
	Options
	*operation.Converger
	env operation.Env

	hadWork bool // one of its plans was not empty
}

// Run does what up does, brings the nodes to the file's versions, and checks them.
func Run(ctx context.Context, e operation.Env, o Options) (operation.Result, error) {
	c, err := operation.NewConverger(e, "upgrade")
	if err == nil {
		u := &upgrade{Options: o, Converger: c, env: e}
		c.Permit = u.permit
		c.Skip = o.SkipChecks
		c.Upgrades = true
		c.Broken = &session.BrokenApplications{}
		c.Records = team.LowerRetention
		if o.OnlyVersions { // nobody reads the plan
			c.Records = team.AppliedFile
		}
		c.Resume = func() string {
			command := e.Command() + operation.DrainFlag(o.Drain) + shell.ListFlag("--skip-check", o.SkipChecks)
			if o.AllowUnknown {
				command += " --" + talos.UnknownFlag
			}
			if o.AllowOutdated {
				command += " --" + operation.OutdatedFlag
			}
			return command
		}
		err = operation.Run(ctx, e, e.User, u.look, c.Approval(o.Approved), c.RepairAccess, c.StartMachines,
			u.removeLeavingNodes, u.upgrade)
		if err == nil && !u.hadWork && !o.OnlyVersions {
			u.tellAvailable(ctx)
		}
	}
	return c.Finish(ctx, err)
}

func (u *upgrade) look(ctx context.Context) (*operation.Survey, error) {
	build := operation.CheckBuild(ctx, u.env.Session)
	v, err := u.Look(ctx, session.Request{Limits: reach.Limits{Drain: u.Drain}, Upgrade: true})
	if err == nil {
		err = build.Refuse(v, u.AllowOutdated)
	}
	if err == nil && u.OnlyVersions {
		err = u.onlyVersions(v)
	}
	if err == nil {
		v.Planned = operation.KeepingLocalData(v.Planned)
	}
	if err == nil && u.Records == team.LowerRetention {
		retentionplan.Add(ctx, u.env.Session, v, false)
	}
	if err == nil && upgrades(v.Planned, upgradeKinds...) {
		note := "upgrade first takes an etcd snapshot, and keeps it in the estate's bucket"
		if recent, err := u.recentSnapshot(ctx); err == nil && recent != "" {
			note = "upgrade takes no etcd snapshot: " + recent + " is less than an hour old"
		}
		v.Planned.Notes = append(v.Planned.Notes, note)
	}
	if err == nil && !v.Planned.Empty() {
		u.hadWork = true
	}
	return v, err
}

// upgrades says whether a plan upgrades Talos or Kubernetes.
func upgrades(p plan.Plan, of ...blueprint.Kind) bool {
	return slices.ContainsFunc(p.Having(plan.Update), func(a plan.Action) bool { return slices.Contains(of, a.Step.Kind) })
}

// upgradeKinds are the steps that change the versions of running nodes, or follow from that.
var upgradeKinds = []blueprint.Kind{blueprint.KindTalos, blueprint.KindKubernetes, blueprint.KindForm}

// removeLeavingNodes comes first if nodes leave the estate, because they would keep their old versions. It proposes
// all of the plan except the upgrades.
func (u *upgrade) removeLeavingNodes(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	leaves := func(a plan.Action) bool { return a.Step.Kind == blueprint.KindRemovedNode && a.Op == plan.Delete }
	if !upgrades(v.Planned, upgradeKinds...) || !slices.ContainsFunc(v.Planned.Actions, leaves) {
		return nil, nil
	}
	p := u.ConvergeTo(v, v.Planned.Only(func(a plan.Action) bool {
		return !slices.Contains(upgradeKinds, a.Step.Kind) && a.Step.Kind != blueprint.KindManifests
	}))
	p.More = true
	return p.Prepend(u.prepare(v)), nil
}

func (u *upgrade) upgrade(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	p := u.ConvergeTo(v, v.Planned)
	p.More = p.More || upgrades(p.Plan, blueprint.KindTalos) // a node with a new Talos may need other settings
	return p.Prepend(u.prepare(v)), nil
}

// prepare does what could stop the upgrade halfway, before anything changes.
func (u *upgrade) prepare(v *operation.Survey) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := operation.RegisterInstallers(ctx, v); err != nil || !upgrades(v.Planned, upgradeKinds...) {
			return err
		}
		if err := v.Cluster.TryImages(ctx, v.Planned, u.SkipChecks, u.User.Notice); err != nil {
			return err
		}
		err := u.snapshotFirst(ctx)
		if told, ok := errors.AsType[*outcome.Error](err); ok {
			told.What = "the upgrade has not begun, because it has no etcd snapshot: " + told.What
		}
		return err
	}
}

// permit refuses an upgrade without all control plane nodes, and one that needs consent.
func (u *upgrade) permit(p plan.Plan) error {
	for _, n := range u.Last.Estate.Nodes() {
		if n.Frozen && n.Role == estate.RoleControlPlane && upgrades(p, blueprint.KindTalos, blueprint.KindKubernetes) {
			return outcome.Refuse("the cluster is not upgraded: "+n.Name+" is frozen",
				"control plane nodes have to run the same versions",
				"remove it from `frozen` in the file first; nothing was changed")
		}
	}
	return u.refuseUnknown(u.Last.Estate, p)
}

// lastSnapshot is how old the newest snapshot may be when an upgrade begins.
const lastSnapshot = time.Hour

// recentSnapshot is the ID of the newest good snapshot, if that is new enough.
func (u *upgrade) recentSnapshot(ctx context.Context) (id string, err error) {
	all, err := u.env.Snapshots(ctx)
	for _, s := range all {
		if s.Good() && time.Since(s.Taken) < lastSnapshot {
			id = s.ID
		}
	}
	return id, err
}

// snapshotFirst takes a snapshot of etcd, if there is no new one.
func (u *upgrade) snapshotFirst(ctx context.Context) error {
	if recent, err := u.recentSnapshot(ctx); err != nil || recent != "" {
		return err
	}
	snap, err := backup.Take(ctx, u.env.Session)
	if err == nil {
		u.User.Notice("took the snapshot " + snap.ID + " of etcd before the upgrade")
	}
	return err
}
