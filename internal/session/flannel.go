package session

import (
	"context"
	"slices"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/talos/snapshot"
)

// A file that does not choose a network plug-in has two meanings. A new cluster gets Cilium and the other
// default add-ons. A cluster with flannel is older than those defaults, and gets none of them.

// keepsFlannel finds out which meaning the file has. The nodes tell. If none is left, the snapshot of a
// restore does. Once known, the meaning holds for the session, also while nodes are replaced.
func (s *Session) keepsFlannel(ctx context.Context, v *Survey) bool {
	if s.Estate.FlannelAddons == nil || v.Cluster == nil || s.assumed != nil { // import asks the user to choose
		return false
	}
	if flannel, told := v.Cluster.HasFlannel(ctx, v.Live); told {
		if !flannel {
			s.Estate.FlannelAddons = nil
		}
		return flannel
	}
	v.Undecided = hidesNodes(plan.Make(v.Graph, v.Live))
	return !v.Undecided && s.restoresFlannel
}

// hidesNodes says whether a node may have a configuration that nobody can read now: it does not answer,
// or it has a disk and does not run.
func hidesNodes(p plan.Plan) bool {
	disks := map[string]bool{}
	for _, a := range p.Actions {
		if a.Step.Kind == blueprint.KindVolume && a.Op != plan.Create {
			disks[a.Step.Node] = true
		}
	}
	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		starts := a.Step.Kind == blueprint.KindPower || a.Step.Kind == blueprint.KindPrivateNIC
		return starts && a.Op != plan.Keep && disks[a.Step.Node] || a.Step.Kind == blueprint.KindMachine && a.Op == plan.Unknown
	})
}

// withDefaults is what the file means for a new cluster.
type withDefaults struct {
	addons   estate.Addons
	profiles []estate.Profile
}

// surveyFlannel reads the estate again, without the default add-ons.
func (s *Session) surveyFlannel(ctx context.Context) (*Survey, error) {
	s.dropped = &withDefaults{s.Estate.Addons, s.Estate.Profiles()}
	s.Estate.Addons, s.Estate.FlannelAddons = *s.Estate.FlannelAddons, nil
	v, err := s.survey(ctx)
	if err == nil && s.dropped != nil && !s.config.Quiet {
		s.config.Notice("the cluster runs flannel, so it gets no default add-ons; to say so in the file, set addons.defaults to false")
	}
	return v, err
}

// takesDefaultsBack finds a cluster with flannel that has default add-ons: its file lost a line. With the
// defaults, the plan refuses that and deletes none. Every survey asks, because Kubernetes may answer late.
func (s *Session) takesDefaultsBack(v *Survey) bool {
	if s.dropped == nil || !slices.ContainsFunc(s.dropped.profiles, func(p estate.Profile) bool {
		_, installed := v.Live.Steps[blueprint.ID(blueprint.KindAddOn, p.Name)]
		return installed && !slices.Contains(s.Estate.Profiles(), p)
	}) {
		return false
	}
	s.Estate.Addons, s.dropped = s.dropped.addons, nil
	return true
}

// readPlugIn notes whether the snapshot of a restore is of a cluster with flannel, if the file leaves that open.
func (s *Session) readPlugIn() error {
	if s.Estate.FlannelAddons == nil {
		return nil
	}
	has, err := snapshot.DaemonSets(s.backup)
	s.restoresFlannel = has["kube-system/kube-flannel"] && !has["kube-system/cilium"]
	return err
}

// withoutAddOns is the plan of an undecided survey.
func withoutAddOns(p plan.Plan) plan.Plan {
	p.Actions = slices.DeleteFunc(p.Actions, func(a plan.Action) bool { return a.Step.Kind == blueprint.KindAddOn })
	p.Notes = append(p.Notes, "add-ons are planned when a node answers: the file does not set addons.defaults, so they depend on the cluster's network plug-in")
	return p
}

// decided refuses to configure a node while its network plug-in is a guess.
func (s *Session) decided(v *Survey, p plan.Plan) error {
	if v.Undecided && slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Step.Kind == blueprint.KindMachine && a.Op != plan.Keep }) {
		return outcome.CannotTell("no node was configured", "no node answers, and the file does not say whether the cluster runs Cilium or flannel",
			"set addons.defaults in the file: true for Cilium, false for flannel")
	}
	return nil
}
