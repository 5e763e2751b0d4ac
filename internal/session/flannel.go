package session

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// A file that does not choose a network plug-in has two meanings. A new cluster gets Cilium and the other
// default add-ons. A cluster with flannel is older than those defaults, and gets none of them.

// plugIn is what the nodes said about their network plug-in. The session keeps it, also while nodes are replaced.
type plugIn struct {
	known   bool
	flannel bool // the file means no default add-ons
}

// meant returns the file with the add-ons that fit the cluster's network plug-in.
func (s *Session) meant() estate.Estate {
	e := *s.Estate
	if s.plugIn.flannel {
		e.Addons = *e.FlannelAddons
	}
	if s.plugIn.known {
		e.FlannelAddons = nil
	}
	return e
}

// findsFlannel reports whether a file that chooses no network plug-in belongs to a cluster with flannel. It asks the
// nodes. If no node is left, the request says which plug-in the restored data has.
func (s *Session) findsFlannel(ctx context.Context, v *Survey) bool {
	if v.Estate.FlannelAddons == nil || v.Cluster == nil || v.Request.Assumed != nil { // import asks the user to choose
		return false
	}

	flannel, answered := v.Cluster.HasFlannel(ctx, v.Live)
	if !answered {
		v.Undecided = hidesNodes(plan.Make(v.Graph, v.Live))
		flannel = !v.Undecided && v.Request.Flannel
	}

	s.plugIn = plugIn{known: answered || flannel, flannel: flannel}
	return flannel
}

// hidesNodes reports whether a node might have a configuration that cannot be read now: it does not answer, or it has a
// disk and does not run.
func hidesNodes(p plan.Plan) bool {
	hasDisk := map[string]bool{}
	for _, a := range p.Actions {
		if a.Step.Kind == blueprint.KindVolume && a.Op != plan.Create {
			hasDisk[a.Step.Node] = true
		}
	}

	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		starts := a.Step.Kind == blueprint.KindPower || a.Step.Kind == blueprint.KindPrivateNIC
		stoppedWithDisk := starts && a.Op != plan.Keep && hasDisk[a.Step.Node]
		silent := a.Step.Kind == blueprint.KindMachine && a.Op == plan.Unknown
		return stoppedWithDisk || silent
	})
}

// hasDefaults reports whether a cluster with flannel runs default add-ons, which means that its file has lost a line. A
// plan made with the defaults refuses that, and deletes no add-on. Every survey checks it, because Kubernetes might
// answer late.
func (s *Session) hasDefaults(v *Survey) bool {
	return s.plugIn.flannel && slices.ContainsFunc(s.Estate.Profiles(), func(p estate.Profile) bool {
		_, installed := v.Live.Steps[blueprint.ID(blueprint.KindAddOn, p.Name)]
		return installed && !slices.Contains(v.Estate.Profiles(), p)
	})
}

// withoutAddOns removes the add-ons from the plan of an undecided survey.
func withoutAddOns(p plan.Plan) plan.Plan {
	p.Actions = slices.DeleteFunc(p.Actions, func(a plan.Action) bool { return a.Step.Kind == blueprint.KindAddOn })
	p.Notes = append(p.Notes,
		"add-ons are planned when a node answers: the file does not set addons.defaults, "+
			"so they depend on the cluster's network plug-in")
	return p
}
