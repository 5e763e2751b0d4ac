package restore

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/talos/diagnosis"
)

// endAsUp proposes the remaining work of up, if the cluster has recovered by itself.
func (r *restore) endAsUp(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	p, err := r.StartMachines(ctx, v)
	if p == nil && err == nil {
		p, err = r.Converge(ctx, v)
	}
	if err != nil {
		return nil, err
	}

	if r.agreed {
		p.Show = nil
		p.Question = ""
	}
	return p.Prepend(r.writeEntry), nil
}

// refuse ends a restore that cannot succeed, before its next change.
func (r *restore) refuse(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if err := r.refuseLateHold(); err != nil {
		return nil, err
	}

	mayHaveData := v.Etcd.Has(holders...) || v.Etcd.Has(down...) || len(r.aside) > 0
	switch d := diagnosis.Of(v.Etcd); {
	case v.NoAccess != nil:
		return nil, v.NoAccess
	case d.Cause == problem.ReadingFailed: // a rescue would reset a cluster that works
		return nil, outcome.CannotTell("nothing was restored", d.Text(), d.Advice)
	case v.Etcd.Has(diagnosis.Silent): // it may have the newest data, and its old member must not come back
		return nil, outcome.CannotTell("nothing was restored", d.What, d.Advice)
	case d.Cause == problem.DisksLocked:
		return nil, outcome.Refuse("nothing was restored", d.What, d.Advice)
	case r.snapshotErr != nil && !r.rescues():
		return nil, r.snapshotErr
	case !mayHaveData:
		if err := r.refuseOlderThanFile(v.Survey); err != nil {
			return nil, err
		}
	}

	if canUseMember := r.rescues() && mayHaveData; !canUseMember {
		if r.source == nil {
			return nil, r.noData()
		}
		if err := r.refuseRepeatedDestroy(); err != nil {
			return nil, err
		}
	}
	if err := r.refuseUnaskedRollback(); err != nil {
		return nil, err
	}
	if err := r.refuseUnreadAddOns(v); err != nil {
		return nil, err
	}
	return nil, r.target.Restorable(v, r.source)
}

// refuseUnaskedRollback keeps --confirm from rolling back a working cluster, unless the user has named the data. The
// same command rescues a cluster, and this one might have recovered just before the run.
func (r *restore) refuseUnaskedRollback() error {
	if !r.given.Confirmed || r.goal != goBack || r.Named() || r.committed() {
		return nil
	}

	return outcome.Refuse("nothing was restored",
		"the cluster works, so --confirm would roll it back to an etcd snapshot that you have not named",
		advice.Sayf("if you expected an outage, see `%s`; to roll all Kubernetes objects back, add --snapshot latest",
			advice.Bastide("status", advice.Env)))
}

// noData returns the refusal for a restore that has found no etcd snapshot.
func (r *restore) noData() error {
	do := advice.Sayf("`%s` lists them; --file restores a file", advice.Bastide("etcd", "list", advice.Env))
	if r.rescues() {
		do = advice.Sayf("if you have a file, name it with --file; otherwise run `%s`, which begins an empty cluster",
			advice.Up("--new-cluster"))
	}
	return outcome.Refuse("there is no snapshot to restore", "the bucket contains no suitable one", do)
}

// setAside deletes the servers of lost nodes and keeps their disks, so that new nodes can take their names.
func (r *restore) setAside(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if len(r.aside) == 0 {
		return nil, nil
	}

	return r.propose(ctx, v, "set disks aside", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		for _, node := range r.aside {
			r.User.Notice("setting the disks of " + node + " aside")
			if err := r.target.SetAside(ctx, v, node); err != nil {
				return err
			}
		}

		r.aside = nil
		r.Lost = nil
		return nil
	})
}

// createMachines creates and starts the missing servers. It comes before the resets, because their old disks may have
// the newest data.
func (r *restore) createMachines(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	machines := r.point.machines(v)
	if machines.Empty() || (r.point.stores == nil && changesOnlyWorkers(v.Estate, machines)) {
		return nil, nil
	}

	return r.propose(ctx, v, "create the machines of "+v.Estate.Name, machines,
		func(ctx context.Context, report operation.Report) error {
			return r.Target.Apply(ctx, v, machines, report)
		})
}

// changesOnlyWorkers says that etcd does not need a plan. Its steps then run beside the bootstrap, so that a worker
// which is out of stock does not keep the cluster down.
func changesOnlyWorkers(e *estate.Estate, p plan.Plan) bool {
	return !slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		pool, _, ofNode := e.ParseName(a.Step.Node)
		return a.Op != plan.Keep && (!ofNode || pool == estate.ControlPlanePool)
	})
}

// saveNewest saves the newest data of the etcd members. It is a separate phase in a rescue, so that the next survey
// plans with that data, and sees whether the cluster has recovered meanwhile.
func (r *restore) saveNewest(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if r.etcdSaved || v.Planned.Resets().Empty() {
		return nil, nil
	}

	return r.propose(ctx, v, "save the data of etcd", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		return r.save(ctx, v)
	})
}

// maxResets is how often a restore resets the control plane nodes before it gives up, if etcd data keeps reappearing.
const maxResets = 3

// reset deletes the etcd data. After that, the estate is like a new one.
//
// With edge.onControlPlane, the nodes' addresses stay in DNS, and only health checks take them out. A wait for the TTL
// would prolong the outage, and a failure of DNS would stop the restore.
func (r *restore) reset(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	resets := v.Planned.Resets()
	if resets.Empty() {
		return nil, nil
	}
	if r.agreed { // otherwise propose does it
		if err := r.checkRest(ctx, v); err != nil {
			return nil, err
		}
	}

	return r.propose(ctx, v, "reset the control plane nodes of "+v.Estate.Name, resets,
		func(ctx context.Context, report operation.Report) error {
			r.resets++
			if r.resets > maxResets {
				return outcome.Fail("etcd data keeps reappearing on the control plane nodes", "",
					advice.Sayf("look at them with `%s`, then run the command again", advice.Bastide("status", advice.Env)))
			}

			if !r.etcdSaved {
				if err := r.save(ctx, v); err != nil {
					return err
				}
			}
			if err := r.advance(ctx, r.entry.BeginReplacing); err != nil {
				return err
			}

			r.etcdSaved = false
			r.commit()
			return r.Target.Apply(ctx, v, resets, report)
		})
}

// converge starts etcd with the source, and does what up does within the scope of a restore.
func (r *restore) converge(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if r.source == nil {
		return nil, r.noData()
	}

	r.NewCluster = true // the guard against an empty cluster does not apply, because etcd starts with data
	whole := r.ConvergeTo(v, v.Planned)
	if whole.Plan.Empty() && !whole.OtherWork {
		return &operation.Proposal{Title: "compare " + v.Estate.Name + " with Scaleway", OtherWork: true, Resume: r.resume(),
			Plan:  plan.Plan{Estate: v.Estate.Name},
			Apply: func(ctx context.Context, _ operation.Report) error { return r.readBack(ctx, v) }}, nil
	}

	more := whole.More || operation.Begins(whole.Plan)
	p, err := r.propose(ctx, v, whole.Title, whole.Plan, func(ctx context.Context, report operation.Report) error {
		r.commit()
		if operation.Begins(whole.Plan) {
			if err := r.beforeEtcdStarts(ctx, v); err != nil {
				return err
			}
		}

		stop, err := r.target.Reconcile(ctx, v, r.source)
		if err != nil {
			return err
		}
		err = whole.Apply(ctx, func(e run.Event) {
			report(e)
			if e.Step.Kind == blueprint.KindEtcdBootstrap && e.Phase == run.Finished {
				_ = r.advance(ctx, r.entry.MarkReplaced) // the token in etcd says the same
			}
		})
		stop()

		if err != nil {
			return err
		}
		if more {
			return nil
		}
		return r.readBack(ctx, v)
	})
	if err != nil {
		return nil, err
	}

	p.Check = whole.Check
	p.More = more
	return p, nil
}

// beforeEtcdStarts makes the last edits to the source, which need the current servers and the rendered add-ons.
func (r *restore) beforeEtcdStarts(ctx context.Context, v *operation.Survey) error {
	if err := r.target.Refresh(ctx, v, r.source); err != nil {
		return err
	}
	if err := r.writeHolds(v); err != nil {
		return err
	}
	if err := r.advance(ctx, r.entry.BeginReplacing); err != nil {
		return err
	}

	r.point.startUnlisted(ctx, v)
	return nil
}

// readBack compares the cluster with Scaleway. It is the last work under the lock, which it needs to detach a volume.
// finish reports what it finds, so that the user also gets the result with the undo command.
func (r *restore) readBack(ctx context.Context, v *operation.Survey) error {
	if err := r.target.AwaitRemoved(ctx, v); err != nil {
		return err
	}

	r.mismatchErr, r.readBackErr = r.target.ReadBack(ctx, v)
	return ctx.Err()
}

// checkRest checks the part of the plan that follows the resets. After them, it would be too late to find out that it
// cannot be applied.
func (r *restore) checkRest(ctx context.Context, v *operation.Survey) error {
	for _, a := range v.Planned.Actions {
		if n, ok := a.Step.Spec.(blueprint.RemovedNode); ok && n.Votes() {
			return outcome.Refuse("the cluster cannot be restored while "+n.Node+" is to be removed",
				"its member would continue with the old data",
				"update your checkout if it is stale; or raise controlPlane.count again, restore, and lower it then")
		}
	}

	rest := v.Planned.Only(func(a plan.Action) bool { return !slices.Contains(etcdKinds, a.Step.Kind) })
	if err := run.Blocked(rest); err != nil {
		return err
	}
	if rest.Empty() {
		return nil
	}
	return r.Target.Preflight(ctx, v, rest)
}
