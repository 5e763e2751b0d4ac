package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

type Op string

const (
	Keep   Op = "keep"   // as wanted
	Create Op = "create" // does not exist
	Update Op = "update" // exists and can be changed where it is
	Wait   Op = "wait"   // exists, on its way to what is wanted
	Refuse Op = "refuse" // cannot be made right by up; a person decides
	Delete Op = "delete" // is taken down: a worker that left the file, or all by destroy
	// Unknown could not be read. It is never taken for absent.
	Unknown Op = "unknown"
)

type Disruption = blueprint.Disruption

const (
	None    = blueprint.None
	Brief   = blueprint.Brief
	Restart = blueprint.Restart
	Reboot  = blueprint.Reboot
	Drain   = blueprint.Drain
)

type Change struct {
	Attribute string `json:"attribute"`
	Have      string `json:"have"`
	Want      string `json:"want"`
	Unknown   string `json:"unknown,omitempty"` // why Want is not known yet
}

type Action struct {
	Step       blueprint.Step
	Op         Op
	Changes    []Change
	Reason     string
	Remedy     advice.Advice // of a refusal: what a person can do
	Disruption Disruption
	Detail     Lines           // what Changes cannot show
	Losses     []Loss          // what Detail names as lost
	Content    string          // of an add-on: a digest of all that is applied, for the plan's ID
	Stranded   []string        // of a removal: the workloads that Detail names as left without a node
	Grant      string          // the rights that it gives, and to whom
	Stale      []string        // workloads that have read a secret which it changes, and how to restart them
	Existing   blueprint.AddOn // of an add-on that is updated: what the cluster has
	Lane       Lane            // what is carried out one at a time
	After      []string        // steps of this plan that come first, though the thing itself needs them not
	Uncompared []string        // parts that a reader could not compare, so up may change them too

	Class blueprint.Data // of a leftover that goes only because the user has named this class

	KeepsOtherDisks bool // of a reinstallation: local volumes survive it
}

// Plan is what up would do, in order.
type Plan struct {
	Refusal string // why up would refuse the whole plan on any machine; only the command plan sets it

	Estate  string
	Place   blueprint.Place
	Actions []Action
	Extras  []Extra
	Strays  []Stray
	Pending []string // what a person still has to complete; up does not
	Notes   []string // what a reader could take for granted and must not

	ProjectName string // only in the plan of a new estate, if it can be read

	Held      bool     // an add-on differs from the file, and has no step because a restore holds it
	Warnings  []string // about the file; only Markdown includes them, because a terminal gets them on stderr
	Explained []string // IDs of steps that the command describes itself, so that the short text leaves them out

	LiveWarnings []string // what the layers have found in the cluster; the ID does not cover them
	HeldWarnings bool     // the user has not got LiveWarnings as notices, so the text includes them

	Replaces bool // it only deletes nodes, which the next plan creates again

	Problems []Problem // preconditions that are not met; Make does not know them
	Upgrade  *Plan     // what upgrade would do afterwards; only the command plan looks for it

	Masked []MaskedStep // for plan --show-secrets
}

// Absent is the usual reason to create something, and Differs begins the usual reason to change it.
const (
	Absent  = "it does not exist"
	Differs = "differs from the file: "
)

const PrivateTraffic = "traffic inside the private network is filtered by the nodes' own firewall (Talos ingress rules) only; security groups filter public interfaces, and Instances have none"

func Make(g *blueprint.Graph, live Live) Plan {
	p := Plan{Estate: g.Estate, Place: g.Place, Strays: live.Strays, Pending: live.Pending, Held: len(live.Held) > 0}
	p.LiveWarnings = live.Warnings
	p.Actions = slices.Grow(p.Actions, len(g.Steps))
	for _, s := range g.Steps {
		p.Actions = append(p.Actions, leave(decide(s, live)))
		if s.Kind == blueprint.KindPrivateNetwork {
			p.Notes = append(p.Notes, PrivateTraffic)
		}
	}
	deferBilling(g, p.Actions)
	refuseProtected(live, p.Actions)
	p.Notes = slices.Concat(p.Notes, mailNotes(p.Actions), unlockNotes(live, p.Actions), rollbackNotes(live, p.Actions),
		resize(live, p.Actions))
	for _, kind := range rolled {
		roll(p.Actions, kind)
		p.Notes = append(p.Notes, order(p.Actions, kind)...)
	}
	p.Actions = slices.Concat(p.Actions, removedHosts(g, live), removedAddOns(g, live))
	p.Actions = append(p.Actions, departures(g, live, p.Actions)...)
	p.orderEdge(live)
	served := p.changesOfServers(g, live)
	others := slices.DeleteFunc(p.changed(), func(id string) bool { return slices.Contains(served, id) })
	p.Actions = append(p.Actions, removals(g, live, others)...)
	p.serveLast(served)
	p.addStakes(live)
	p.addConsequences()
	p.pushBeforeBuying()
	p.addOnsAfterOutage()
	p.nameAPIOutage(g)
	p.alarmFirst(live)
	p.Masked = maskedSteps(p.Actions, live)
	p.Notes = append(p.Notes, networkNameNotes(p)...)
	if idle := idleIOPS(p); idle != "" {
		p.Notes = append(p.Notes, idle)
	}
	if len(live.Others) > 0 && slices.ContainsFunc(p.Actions,
		func(a Action) bool { return a.Step.Kind == blueprint.KindPrivateNetwork && a.Op == Create }) {
		p.Notes = append(p.Notes,
			fmt.Sprintf("this is a new estate; the project already has %s; if you mean that one, correct the name in the file",
				strings.Join(live.Others, ", ")))
	}
	return p
}

// idleIOPS warns of fast volumes for Instances that are too small for them: 15,000 IOPS take 3
// GiB/s of block bandwidth, and a PLAY2-NANO has 80 MiB/s (Scaleway's documentation).
func idleIOPS(p Plan) string {
	fast := map[string]bool{}
	for _, a := range p.Actions {
		if v, ok := a.Step.Spec.(blueprint.Volume); ok && v.IOPS > 5000 && a.Op != Keep {
			fast[a.Step.ID] = true
		}
	}
	for _, a := range p.Actions {
		s, ok := a.Step.Spec.(blueprint.Server)
		if ok && strings.HasPrefix(strings.ToUpper(s.Type), "PLAY2-") && slices.ContainsFunc(s.Volumes, func(v string) bool { return fast[v] }) {
			return "volumes with 15000 IOPS cost more and are no faster on PLAY2 Instances, whose block bandwidth is too small; 5000 is enough there"
		}
	}
	return ""
}

// Empty reports whether no step changes. The plan can still have Extras.
func (p Plan) Empty() bool { return len(p.changed()) == 0 }

// changed are the steps that the plan does not keep.
func (p Plan) changed() []string {
	var out []string
	for _, a := range p.Actions {
		if a.Op != Keep {
			out = append(out, a.Step.ID)
		}
	}
	return out
}

func (p Plan) Having(op Op) []Action {
	var out []Action
	for _, a := range p.Actions {
		if a.Op == op {
			out = append(out, a)
		}
	}
	return out
}

// Only is the plan with everything kept but the chosen actions.
func (p Plan) Only(chosen func(Action) bool) Plan {
	out := Plan{Estate: p.Estate}
	for _, a := range p.Actions {
		if !chosen(a) {
			a = Action{Step: a.Step, Op: Keep, Disruption: None}
		}
		out.Actions = append(out.Actions, a)
	}
	return out
}

// OpensDoor is the part of a plan that gives access to the nodes: the gateway with its address,
// its SSH keys, and its place in the private network; or the firewall of a public estate.
func (p Plan) OpensDoor() Plan {
	var booked []string
	for _, a := range p.Actions {
		if a.Step.Kind == blueprint.KindGatewayNetwork || a.Step.Kind == blueprint.KindSecurityRules {
			booked = append(booked, a.Step.Needs...)
		}
	}
	return p.Only(func(a Action) bool {
		switch a.Step.Kind {
		case blueprint.KindSSHKey, blueprint.KindGatewayIP, blueprint.KindGateway, blueprint.KindGatewayNetwork,
			blueprint.KindSecurityRules:
			return true
		case blueprint.KindAddress, blueprint.KindPublicIP, blueprint.KindSecurityGroup:
			return slices.Contains(booked, a.Step.ID)
		}
		return false
	})
}

// Machines is the part of a plan that brings machines into being, before any of them is configured, and
// the way to them. Load balancers take as long as machines, so they come at the same time.
func (p Plan) Machines() Plan {
	kinds := []blueprint.Kind{blueprint.KindPower, blueprint.KindMetalDisk, blueprint.KindGatewayNetwork, blueprint.KindSecurityRules, blueprint.KindLBFrontend}
	needed := p.withNeeds(func(a Action) bool { return slices.Contains(kinds, a.Step.Kind) })
	return p.Only(func(a Action) bool { return needed[a.Step.ID] })
}

// Revives says whether a control plane node that does not run starts from a disk that exists already.
func (p Plan) Revives() bool {
	return slices.ContainsFunc(p.Having(Create), func(power Action) bool {
		return power.Step.Kind == blueprint.KindPower && power.Step.Turns.Role == estate.RoleControlPlane &&
			slices.ContainsFunc(p.Having(Keep), func(a Action) bool { return a.Step.Kind == blueprint.KindVolume && a.Step.Node == power.Step.Node })
	})
}

// withNeeds are the chosen steps and all that they need.
func (p Plan) withNeeds(chosen func(Action) bool) map[string]bool {
	needed := map[string]bool{}
	for _, a := range slices.Backward(p.Actions) { // what a step needs comes before it
		if needed[a.Step.ID] || chosen(a) {
			needed[a.Step.ID] = true
			for _, id := range a.Step.Needs {
				needed[id] = true
			}
		}
	}
	return needed
}

// Resets is the part of a plan that deletes etcd's data before a restore. The steps after it ask etcd,
// which may have lost its quorum.
func (p Plan) Resets() Plan {
	return p.Only(func(a Action) bool { return a.Step.Kind == blueprint.KindEtcdBootstrap && a.Op != Create })
}

// leave keeps a frozen node as it is. What does not exist is created, because there is nothing to disturb.
// Of its configuration, the cluster layer changes only the firewall.
func leave(a Action) Action {
	firewall := a.Step.Kind == blueprint.KindMachine && a.Op == Update && a.Disruption == Brief
	kept := len(a.Changes) == 1 && a.Changes[0].Attribute == blueprint.Autoscaled // taken from the autoscaler
	if !a.Step.Turns.Frozen || a.Op == Create || firewall || kept || a.Op == Unknown && a.Step.Turns.Role == estate.RoleControlPlane {
		return a
	}
	return Action{Step: a.Step, Op: Keep, Disruption: None, Uncompared: a.Uncompared}
}

func decide(s blueprint.Step, live Live) Action {
	a := Action{Step: s, Op: Keep, Disruption: None}
	o, ok := live.Steps[s.ID]
	if !ok {
		a.Op, a.Reason = Create, Absent
		if why := live.Unreachable[s.ID]; why != "" {
			a.Op, a.Reason = Unknown, Unreadable+": "+why
			return a
		}
		if slices.Contains(live.Renewed, s.ID) {
			a.Reason, a.Disruption = "it is written again, and all data on the node is lost; drain it first", Reboot
		}
		for _, attr := range s.Spec.Attributes() {
			if attr.Routine {
				continue
			}
			a.Changes = append(a.Changes, Change{Attribute: attr.Name, Want: attr.Value, Unknown: attr.Unknown})
		}
		return a
	}
	a.Uncompared = o.Uncompared
	if o.Broken != "" {
		a.Op, a.Reason, a.Remedy = Refuse, o.Broken, o.Remedy
		return a
	}
	a.Changes = diff(s.Spec.Attributes(), o.Spec.Attributes())
	for _, c := range a.Changes {
		if why := stuck(s.Spec.Attributes(), c, s, o); why != "" {
			a.Op, a.Reason = Refuse, why
			return a
		}
	}
	switch {
	case len(a.Changes) > 0:
		a.Op = Update
		a.Reason = cmp.Or(o.Why, reasonFor(a.Changes))
		a.Disruption, a.Detail = cmp.Or(o.Cost, s.Kind.Facts().Disruption, None), o.Detail
		a.Losses = o.Losses
		a.Existing, _ = o.Spec.(blueprint.AddOn)
	case !o.Settled:
		a.Op, a.Reason = Wait, fmt.Sprintf("it is %s", o.Status)
		a.Detail = o.Detail.Of(ObjectStuck, NotYetRead)
	}
	return a
}

// Steps are those of all actions.
func (p Plan) Steps() (steps []blueprint.Step) {
	for _, a := range p.Actions {
		steps = append(steps, a.Step)
	}
	return steps
}

// Unreadable begins the reason of a step that could not be read.
const Unreadable = "it could not be read"
