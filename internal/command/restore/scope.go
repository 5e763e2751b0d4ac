package restore

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session/podsetup"
)

// scope narrows the plan of up to what a restore is allowed to do. The checkout might be stale, so whatever is not in
// the file is kept. Rights are the exception, because those of a person who has left must not come back.
type scope struct {
	// moved says that the snapshot is of an estate in another place, whose edge must not serve here.
	moved bool
	// listed are the deleting steps that the confirmation prompt has shown; nil before that.
	listed sets.Set[string]

	kept    []string // what the last plan would have deleted
	workers []string // the nodes among that
}

// prunes reports whether the restore deletes the objects that were removed from an add-on.
func (s scope) prunes(addOn string) bool {
	switch addOn {
	case estate.PeopleName, estate.TenantsName, addons.UnfinishedDestroy:
		return true
	case estate.EdgeName, estate.EdgeCertificatesName:
		return s.moved
	}
	return false
}

// limitTo limits all later plans to the deletions of the plan that the user sees.
func (s *scope) limitTo(shown plan.Plan) {
	s.listed = sets.New[string]()
	for _, a := range shown.Having(plan.Delete) {
		s.listed.Insert(a.Step.ID)
	}
}

// narrow removes the deletions from a survey's plan, and from the add-ons that it applies.
func (s *scope) narrow(v *operation.Survey) {
	s.kept = nil
	s.workers = nil
	for i, a := range v.Planned.Actions {
		v.Planned.Actions[i] = s.narrowAction(a, v.Live)
	}

	leaveOutUnread(v)

	if v.AddOns != nil {
		v.AddOns.Prunes = s.prunes
		v.AddOns.Dead = slices.Concat(v.AddOns.Dead, s.workers) // the survey has not checked that they work
	}
	if len(s.kept) > 0 {
		v.Live.Pending = append(slices.Clip(v.Live.Pending), advice.Sayf("the file does not list %s, which the restore has "+
			"left alone; update your checkout if it is stale, and then run `%s`, "+
			"which deletes whatever is still not in the file",
			strings.Join(s.kept, ", "), advice.Up()).Text)
	}
}

// leaveOutUnread removes the products and add-ons that could not be read from the plan, and names them.
func leaveOutUnread(v *operation.Survey) {
	var steps []string
	for i, a := range v.Planned.Actions {
		if v.LeftOut(a.Step) != nil {
			v.Planned.Actions[i] = leftAlone(a)
			steps = append(steps, a.Step.ID)
		}
	}
	lacksMaintenancePod := slices.Contains(steps, podsetup.Step)

	v.Held = append(v.Held, describeUnreadAddOns(v)...)
	for name := range unreadAddOns(v) {
		steps = slices.DeleteFunc(steps, func(id string) bool { return id == blueprint.ID(blueprint.KindAddOn, name) })
	}

	if v.Inventory != nil && v.Inventory.LeftOut[scaleway.SSHKeys] != nil {
		steps = append(steps, "the SSH keys")
	}
	if lacksMaintenancePod {
		v.Held = append(v.Held, advice.Sayf("the cluster takes no restore points and sends no alerts until you run `%s`; "+
			"meanwhile, run `%s` yourself", advice.Up(), advice.Bastide("maintain", advice.Env, "--every", "5m")).Text)
	}
	if len(steps) > 0 {
		v.Held = append(v.Held, advice.Sayf("the restore could not read %s; run `%s` when Scaleway allows that again",
			joinFew(steps), advice.Up()).Text)
	}
}

// narrowAction returns an action without the deletions that a restore must not make, and notes what it has spared.
func (s *scope) narrowAction(a plan.Action, live plan.Live) plan.Action {
	node, isNode := a.Step.Spec.(blueprint.RemovedNode)
	givesRights := a.Step.Kind == blueprint.KindSSHKey || a.Step.Kind == blueprint.KindCredentials
	shown := s.listed == nil || s.listed.Has(a.Step.ID)

	switch {
	case a.Step.Kind == blueprint.KindAddOn && s.prunes(a.Step.Name):
		return a
	case a.Step.Kind == blueprint.KindAddOn:
		return s.withoutDeletions(a, live)
	case isNode && len(node.Parts) == 0: // the snapshot has brought back the Node of a server that is gone
		return a
	case isNode:
		s.kept = append(s.kept, "the node "+node.Node)
		if node.Runs() && !node.Votes() {
			s.workers = append(s.workers, node.Node)
		}
	case a.Op != plan.Delete, givesRights && shown:
		return a
	default:
		s.kept = append(s.kept, "the "+string(a.Step.Kind)+" "+a.Step.Name)
	}
	return leftAlone(a)
}

// withoutDeletions returns the action of an add-on without the objects that were removed from the file.
func (s *scope) withoutDeletions(a plan.Action, live plan.Live) plan.Action {
	if a.Op == plan.Delete {
		s.kept = append(s.kept, "the add-on "+a.Step.Name)
		return leftAlone(a)
	}

	var lines plan.Lines
	var names []string
	for _, line := range a.Detail {
		switch {
		case line.Op == plan.ObjectDeleted, line.Op == plan.ObjectStays:
			names = append(names, line.Object.String())
		case line.Why == plan.GoesWithReplica:
			names = append(names, "the replica with "+line.Object.String()+", whose StatefulSet was not applied")
		case (line.Op == plan.ObjectRetained || line.Op == plan.ObjectSeparated) && a.Existing.Old > 0:
			// its owner may be among those
		default:
			lines = append(lines, line)
		}
	}
	if a.Op != plan.Update || a.Existing.Old+len(names) == 0 {
		return a
	}

	what := "objects of the add-on " + a.Step.Name
	if len(names) > 0 {
		what += " (" + joinFew(names) + ")"
	}
	s.kept = append(s.kept, what)

	a.Detail = lines
	a.Changes = slices.DeleteFunc(slices.Clone(a.Changes), func(c plan.Change) bool {
		return c.Attribute == blueprint.OldObjectsAttribute
	})
	if len(a.Changes) == 0 && live.Steps[a.Step.ID].Settled {
		return leftAlone(a)
	}
	return a
}

func leftAlone(a plan.Action) plan.Action {
	return plan.Action{Step: a.Step, Op: plan.Keep, Disruption: plan.None}
}

// describe returns the sentences of the confirmation prompt about what is not in the file.
func (s scope) describe(lacksObjects bool) (lines []string) {
	exceptions := "the rights of people, and the settings of tenants"
	if s.moved {
		exceptions = "the edge, " + exceptions
	}

	if lacksObjects {
		lines = append(lines, "Anything that is in the backup but not in the file is kept, except "+exceptions)
	}
	if len(s.workers) > 0 {
		lines = append(lines, "These workers are not in the file, and are kept too: "+strings.Join(s.workers, ", "))
	}
	return lines
}
