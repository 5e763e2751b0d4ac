package repair

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/command/maintain/round"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// release powers a dead worker off, and lets Kubernetes move its pods, if a new survey still speaks for that.
func (s *step) release(ctx context.Context) error {
	done, err := s.Act(ctx, round.Reboot, "power off "+s.node+" and free its volumes", func(ctx context.Context) error {
		return operation.Run(ctx, s.Env, s.User, s.Look, s.proposeRelease)
	})
	if err != nil {
		return err
	}

	if done && !slices.ContainsFunc(s.Problems, s.isReleaseAlert) {
		s.Report(releasedProblem(s.node))
	}
	return nil
}

func (s *step) isReleaseAlert(p problem.Problem) bool {
	return p.Cause == problem.RepairReleased && p.Subject == s.node
}

func (s *step) proposeRelease(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
	w, d, err := s.decideAgain(ctx, v, Release)
	if err != nil {
		return nil, err
	}

	reason := "a reboot has not helped, and pods wait for " + strings.Join(d.Node.Stranded.Claims, ", ")
	return s.proposePower(v, "power off "+s.node, reason, func(ctx context.Context, id string) error {
		return s.freeVolumes(ctx, v, w, d.Node, id)
	}), nil
}

// proposePower proposes a change to the power of the node's server. do gets the ID of that step.
func (s *step) proposePower(
	v *session.Survey, title, reason string, do func(ctx context.Context, id string) error,
) *operation.Proposal {
	id := blueprint.ID(blueprint.KindPower, s.node)
	power := blueprint.Step{ID: id, Kind: blueprint.KindPower, Name: s.node, Node: s.node}
	p := plan.Plan{Estate: v.Estate.Name, Place: v.Graph.Place,
		Actions: []plan.Action{{Step: power, Op: plan.Update, Disruption: plan.Reboot, Reason: reason}}}

	return &operation.Proposal{Title: title, Plan: p, Apply: func(ctx context.Context, report operation.Report) error {
		return s.Each(ctx, p, report, func(ctx context.Context, _ plan.Action) error { return do(ctx, id) })
	}}
}

// freeVolumes does the parts of a release. After a kill, the next round can repeat each of them.
func (s *step) freeVolumes(ctx context.Context, v *session.Survey, w World, n Node, id string) error {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()

	// Without the record, the next round would take the stopped server for a person's work.
	record := n.Record
	record.Release = Attempt{Server: n.Server, Outage: n.Since, At: w.Now}
	if err := record.Add(ctx, api, n.Name, n.UID); err != nil { // the taint deletes the pods
		return outcome.Fail("the volumes of "+n.Name+" were not freed, because its pods could not be listed", "",
			"the next round tries again").Because(err)
	}
	if err := record.write(ctx, v.Cluster, n.Name); err != nil {
		return err
	}
	if err := v.Cluster.Drainer.RetainVolumes(ctx, api, n.Name); err != nil {
		return err
	}

	// PowerOff ends with a reading of the state stopped, also if the server was off before.
	s.Say(id, "powering its server off")
	if err := scaleway.PowerOff(ctx, v.Cloud, n.Name, serverOf(v, n.Name)); err != nil {
		return outcome.Fail("the volumes of "+n.Name+" were not freed, because its server has not stopped", "",
			advice.Sayf("the next round tries again; if that fails too, run `%s`", replaceCommand(n.Name))).Because(err)
	}

	s.Say(id, "marking it as out of service")
	if err := kube.AddReleaseTaint(ctx, api, n.Name, types.UID(n.UID)); err != nil {
		return outcome.Fail(n.Name+" is off, but could not be marked as out of service", "",
			"the next round tries again").Because(err)
	}

	record.Release.Done = true
	return record.write(ctx, v.Cluster, n.Name)
}

// readmit removes maintain's taint from a worker that works again, because a person has started its server.
func (s *step) readmit(ctx context.Context) error {
	return operation.Run(ctx, s.Env, s.User, s.Look,
		func(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
			if _, _, err := s.decideAgain(ctx, v, Readmit); err != nil {
				return nil, err
			}

			return s.Propose(kindRecord, s.node, "put "+s.node+" back into service", func(ctx context.Context) error {
				api, err := v.Cluster.Reach.Kubernetes()
				if err != nil {
					return err
				}
				defer api.Close()
				return kube.RemoveReleaseTaint(ctx, api, s.node)
			}), nil
		})
}
