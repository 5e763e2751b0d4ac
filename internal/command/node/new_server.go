package node

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
	"bastide/internal/team"
)

// newServer moves control plane nodes whose hosts have failed to new servers, with their disks.
type newServer struct {
	*operation.Converger
	env   operation.Env
	nodes []string // whose servers are still to be deleted
}

// ReplaceServers deletes only the servers of control plane nodes that do not answer. It then does what up does, which
// starts new servers from their disks.
func ReplaceServers(ctx context.Context, e operation.Env, nodes []string) (operation.Result, error) {
	if err := operation.RefuseFrozen(e.Estate, nodes...); err != nil {
		return operation.Result{}, err
	}
	c, err := operation.NewConverger(e, "up")
	if err != nil {
		return operation.Result{}, err
	}

	n := &newServer{Converger: c, env: e, nodes: slices.Compact(slices.Sorted(slices.Values(nodes)))}
	c.Records = team.AppliedFile
	c.Resume = n.resume
	c.Broken = &session.BrokenApplications{}

	build := operation.CheckBuild(ctx, e.Session)
	look := func(ctx context.Context) (*operation.Survey, error) { return n.look(ctx, build.LeaveOutAddOns) }
	err = operation.Run(ctx, e, e.User, look, c.RepairAccess, n.deleteServers, c.StartMachines, c.Converge)
	return c.Finish(ctx, err)
}

func (n *newServer) resume() string {
	if len(n.nodes) == 0 {
		return "bastide up " + n.env.Path()
	}
	return n.env.Command() + " " + shell.Command(n.nodes...) + " --keep-disks"
}

func (n *newServer) look(ctx context.Context, amend func(*operation.Survey)) (*operation.Survey, error) {
	var r session.Request
	if len(n.nodes) > 0 { // the user has waited for them already
		r.Limits.Patience = reach.Defaults().Patience
	}

	v, err := n.Look(ctx, r)
	if err == nil {
		amend(v)
		v.Planned = operation.KeepingLocalData(v.Planned)
	}
	return v, err
}

// deleteServers proposes to delete the servers that still exist.
func (n *newServer) deleteServers(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	deleted := v.Etcd.In(diagnosis.DiskLeft)
	n.nodes = slices.DeleteFunc(n.nodes, func(node string) bool { return slices.Contains(deleted, node) })
	if len(n.nodes) == 0 {
		return nil, nil
	}
	if err := n.requireSilent(v); err != nil {
		return nil, err
	}
	if err := scaleway.RefuseDeleting("nothing was deleted", v.Inventory.Instances(n.nodes...)); err != nil {
		return nil, err
	}

	names := strings.Join(n.nodes, ", ")
	return &operation.Proposal{Title: "delete the server of " + names, Plan: plan.Plan{Estate: v.Estate.Name},
		OtherWork: true, More: true, Resume: n.resume(),
		Preface: "bastide deletes only the server of " + names + ", and then starts a new one from the same disks. " +
			"If these are encrypted, their key is stored on the system disk in clear text from then on",
		Question: "Delete the server of " + names + "?",
		Apply: func(ctx context.Context, _ operation.Report) error {
			defer activity.Begin(ctx, "deleting the server of "+names)()
			for _, node := range n.nodes {
				if err := n.env.NameOtherVolumes(ctx, v.Survey, node); err != nil {
					return err
				}
				if err := scaleway.DeleteServerOnly(ctx, v.Cloud, v.Inventory, node); err != nil {
					return err
				}
			}

			n.nodes = nil
			n.User.Resume(n.resume())
			return nil
		}}, nil
}

// requireSilent refuses a node that answers, because deleting its server could cost the quorum.
func (n *newServer) requireSilent(v *operation.Survey) error {
	if v.NoAccess != nil {
		return v.NoAccess
	}
	if v.Shut != nil {
		return v.Shut
	}

	silent := v.Etcd.In(diagnosis.Silent)
	for _, node := range n.nodes {
		if !slices.Contains(silent, node) {
			return outcome.Refuse("nothing was deleted",
				"--keep-disks is for a control plane node whose server runs and does not answer, and "+node+" is not one",
				advice.Run(advice.Bastide("status", advice.Env), "shows what helps"))
		}
	}
	return nil
}
