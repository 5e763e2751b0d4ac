package session

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// These notes say what a feature does not protect against. Each appears only in the plan that begins to use it.

// zoneNotes returns a note if a plan creates the first server of a private estate outside its home zone.
func zoneNotes(p plan.Plan, e *estate.Estate) []string {
	outside := map[string]bool{}
	for _, n := range e.Nodes() {
		outside[n.Name] = n.Zone != e.Home()
	}

	var creates, exists bool
	for _, a := range p.Actions {
		if outside[a.Step.Node] && slices.Contains(blueprint.Servers, a.Step.Kind) {
			creates = creates || a.Op == plan.Create
			exists = exists || a.Op != plan.Create
		}
	}
	if e.Public() || !creates || exists {
		return nil
	}

	return []string{"nodes in several zones do not protect against the loss of " + e.Home() + ", which has the gateway " +
		"and the load balancers: all workers would lose the internet, their visitors and the Kubernetes API"}
}

// unsavedDataNotes returns a note if a plan creates buckets or local volumes.
func unsavedDataNotes(p plan.Plan, e *estate.Estate) []string {
	var names []string
	for _, a := range p.Having(plan.Create) {
		ofApplications := func(b estate.Bucket) bool { return b.Name == a.Step.Name }
		switch {
		case a.Step.Kind == blueprint.KindBucket && slices.ContainsFunc(e.Services.Buckets, ofApplications):
			names = append(names, "the bucket "+a.Step.Name)
		case a.Step.ID == blueprint.ID(blueprint.KindAddOn, estate.LocalVolumesName):
			names = append(names, "the local volumes")
		}
	}
	if len(names) == 0 {
		return nil
	}

	return []string{"bastide's backups do not include " + strings.Join(names, " or ") +
		"; docs/other-data.md shows how to back up such data"}
}
