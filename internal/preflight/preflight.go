// Package preflight checks all that can be known before a plan buys anything, and reports it as one list.
// It only reads.
//
// What is certain blocks a run, and a guess warns. A precondition of a purchase blocks only a plan that buys.
//
// To add a check, define its cause in outcome/problem/causes_preflight.go. Write a function that returns its findings
// with refuse or warn, add a row to checks, and run make generate, which describes it in docs/problems.md.
package preflight

import (
	"context"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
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
	Restoring bool          // etcd begins with the data of a snapshot
	Outage    bool          // the plan restores a cluster in place whose etcd is down
	Reader    bool          // the credentials are those of a reader
	Broken    []string      // the nodes that are known not to work

	RefusesOpenNodes bool // see checkOpenNodes

	LookupEnv func(name string) (string, bool)

	Bundle  func() error
	Replica func() error
	Image   func(context.Context) error
	Drains  func(context.Context) error // what would stop a drain or an upgrade
	Health  func(context.Context) error // the health checks of the file
	// AddOnImages returns the images of the built-in add-ons, each with the name of its add-on.
	AddOnImages func() map[string]string
	// PodImage says why this machine cannot make the image for maintain, and whether that stops the plan.
	PodImage func(plan.Plan) (blocks bool, err error)
	// Key reads the stored key of a program in the cluster.
	Key func(ctx context.Context, program, secret string) (identity.Key, error)
	// SSHKeys are the public halves of the keys that bastide can offer, and why it cannot use others.
	SSHKeys func() (keys, skipped []string, err error)
}

type check struct {
	cause problem.Cause // of all that it finds
	run   func(context.Context, Input) List
}

// checks are in the order in which their problems are listed.
var checks = []check{
	{problem.SharedProject, checkProject},
	{problem.NotOffered, checkCatalogue},
	{problem.OutOfStock, checkStock},
	{problem.QuotaTooSmall, checkQuotas},
	{problem.StoredKeyUnusable, checkStoredKeys},
	{problem.StoredKeyUnusable, checkNewSecrets},
	{problem.DiskSnapshotMissing, checkSnapshot},
	{problem.ImageUnavailable, checkImage},
	{problem.ImageUnavailable, checkKubernetes},
	{problem.ImageUnavailable, checkAddOnImages},
	{problem.ImageUnavailable, checkPodImage},
	{problem.RightsMissing, checkRights},
	{problem.SecretsMissing, checkSecrets},
	{problem.SecretWithoutValue, checkPodReceivers},
	{problem.NoFittingSSHKey, checkSSHKey},
	{problem.OpenNodes, checkOpenNodes},
	{problem.ClockWrong, checkClock},
	{problem.DrainBlocked, checkDrains},
}

// Run makes all checks side by side.
func Run(ctx context.Context, in Input) List { return run(ctx, in, checks) }

// Image makes only the check of the image.
func Image(ctx context.Context, in Input) List {
	return run(ctx, in, []check{{problem.ImageUnavailable, checkImage}})
}

func run(ctx context.Context, in Input, checks []check) List {
	all := each(checks, func(c check) List { return c.run(ctx, in).causedBy(c.cause) })
	if err := ctx.Err(); err != nil { // the checks have then failed only because they were stopped
		unfinished := refuse("the checks did not finish", err.Error(), api.ReadAgain)
		unfinished[0].Err = err
		return unfinished.causedBy(problem.ChecksUnfinished)
	}
	return all
}

// each checks all items at the same time, and returns their problems in the order of the items.
func each[T any](items []T, look func(T) List) List {
	found := make([]List, len(items))
	var wg sync.WaitGroup
	for i, item := range items {
		wg.Go(func() { found[i] = look(item) })
	}
	wg.Wait()
	return slices.Concat(found...)
}

// patience is how long a check waits for an answer without which the run can still go on.
const patience = 30 * time.Second

// buys says whether the plan creates something that costs money.
func (in Input) buys() bool {
	return slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool {
		return (a.Op == plan.Create && !a.Step.Kind.Facts().Free) || changesType(a)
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

func checkDrains(ctx context.Context, in Input) List {
	if in.Drains == nil {
		return nil
	}

	found := append(From(in.Drains(ctx)), From(in.Health(ctx))...)
	for i := range found {
		found[i].Local = found[i].Local && in.Reader // what an admin cannot read, up cannot read either
	}
	return found
}

func checkSnapshot(ctx context.Context, in Input) List {
	if !slices.ContainsFunc(created[blueprint.Volume](in.Plan), func(v blueprint.Volume) bool {
		return v.Snapshot != ""
	}) {
		return nil
	}
	return From(in.Cloud.CheckSnapshot(ctx)).local() // a pipeline may import it between plan and up
}
