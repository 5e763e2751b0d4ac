// Package preflight checks all that can be known before a plan buys anything, and reports it as one list.
// It only reads.
//
// What is certain blocks a run, and a guess warns. A precondition of a purchase blocks only a plan that buys.
package preflight

import (
	"context"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// Input is what the checks look at. A check whose function is nil is left out.
type Input struct {
	Estate    *estate.Estate
	Plan      plan.Plan
	Live      plan.Live // still with the servers that are replaced
	Inventory *scaleway.Inventory
	Cloud     *scaleway.Cloud
	API       api.Options   // to call Scaleway with a stored key
	Ahead     time.Duration // of this machine's clock
	First     bool          // the plan begins a new cluster
	Undecided bool          // the add-ons are not known yet

	Bundle  func() error
	Replica func() error
	Image   func(context.Context) error
	// Key reads the stored key of a program in the cluster.
	Key func(ctx context.Context, program, secret string) (scaleway.Key, error)
	// SSHKeys are the public halves of the keys that bastide can offer, and why it cannot use others.
	SSHKeys func() (keys, skipped []string, err error)
}

type check struct {
	name string // in JSON
	run  func(context.Context, Input) List
}

// checks are in the order of the list.
var checks = []check{
	{"catalogue", checkCatalogue},
	{"stock", checkStock},
	{"quota", checkQuotas},
	{"stored-key", checkStoredKeys},
	{"stored-key", checkNewSecrets},
	{"snapshot", checkSnapshot},
	{"image", checkImage},
	{"rights", checkRights},
	{"secrets", checkSecrets},
	{"ssh-key", checkSSHKey},
	{"clock", checkClock},
}

// Run makes all checks side by side.
func Run(ctx context.Context, in Input) List { return run(ctx, in, checks) }

// Image makes only the check of the image.
func Image(ctx context.Context, in Input) List { return run(ctx, in, []check{{"image", checkImage}}) }

func run(ctx context.Context, in Input, checks []check) List {
	all := each(checks, func(c check) List {
		found := c.run(ctx, in)
		for i := range found {
			found[i].Check = c.name
		}
		return found
	})
	if err := ctx.Err(); err != nil { // what was not asked is no problem
		return List{{Check: "time", Blocks: true, What: "the checks did not finish", Why: err.Error(), Do: api.ReadAgain, Err: err}}
	}
	return all
}

// each looks at some things side by side, and keeps their order.
func each[T any](things []T, look func(T) List) List {
	found := make([]List, len(things))
	var wg sync.WaitGroup
	for i, thing := range things {
		wg.Go(func() { found[i] = look(thing) })
	}
	wg.Wait()
	return slices.Concat(found...)
}

// patience limits a reading that a run can do without.
const patience = 30 * time.Second

// buys says whether the plan creates something that costs money.
func (in Input) buys() bool {
	return slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool {
		return a.Op == plan.Create && !a.Step.Kind.Facts().Free || changesType(a)
	})
}

func changesType(a plan.Action) bool {
	return a.Stops() && slices.ContainsFunc(a.Changes, func(c plan.Change) bool { return c.Attribute == "type" })
}

// created are the specs of one type whose steps the plan creates.
func created[T blueprint.Spec](p plan.Plan) (out []T) {
	for _, a := range p.Having(plan.Create) {
		if spec, ok := a.Step.Spec.(T); ok {
			out = append(out, spec)
		}
	}
	return out
}

// servers are the Instances that the plan creates or gives another type.
func (in Input) servers() (out []blueprint.Server) {
	for _, a := range in.Plan.Actions {
		if s, ok := a.Step.Spec.(blueprint.Server); ok && (a.Op == plan.Create || changesType(a)) {
			out = append(out, s)
		}
	}
	return out
}

func checkImage(ctx context.Context, in Input) List {
	if in.Image == nil {
		return nil
	}
	return From(in.Image(ctx))
}

func checkSnapshot(ctx context.Context, in Input) List {
	if !slices.ContainsFunc(created[blueprint.Volume](in.Plan), func(v blueprint.Volume) bool { return v.Snapshot != "" }) {
		return nil
	}
	return From(in.Cloud.CheckSnapshot(ctx)).local() // a pipeline may import it between plan and up
}
