// Package up creates an estate, or changes it to match the file.
//
// A change that is not a step goes into the plan with Survey.AddExtras, in planner.survey. The confirmation prompt, the
// plan's ID, --exit-code, the screens and the second look under the lock all derive from that list.
//
// # Add a command
//
//  1. Give it a folder like this one, with its options and its function. If it changes the estate,
//     write phases: each gets a survey and returns a proposal, or passes. operation.Run does the rest:
//     plan, confirmation prompt, lock, second look, journal. Copy gitops. A command that ends like up takes its
//     phases from a Converger; copy rotate.
//  2. Add a file to internal/cli with its flags, its help and its printing. Its init puts it into a
//     group. a.asks gives it --yes, --dry-run and --report. a.ui.Table and a.ui.Result print both text
//     and JSON. Copy handover.go.
//  3. Test the phases with surveys made by hand, as command/upgrade/upgrade_test.go does.
//  4. Add a script to test/e2e/testdata/script. No test notices a missing one. If the command deletes
//     data or changes keys, play it in a scene of the cluster tier too.
//  5. List it in destructive or harmless (test/e2e/destructive_test.go). In test/dataloss/surface, add it to
//     Commands (edits.go), or give a reason in otherCommands (reasons_test.go).
//  6. Run make generate for the generated lists. Then run this, which also plays your script:
//     make quick ALSO=./test/dataloss/surface RUN=TestEveryCommandIsDestructiveOrHarmless
package up

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"bastide/internal/image/rescue"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/reach"
	"bastide/internal/team"
)

// Options are the flags of up.
type Options struct {
	Approved     string        // the ID of the only plan that may begin; empty for any
	NewCluster   bool          // begin without the data of an earlier cluster
	Drain        time.Duration // how long the pods of a node may take to leave
	Try          time.Duration // after this time, nodes undo a configuration that does not work; 0 for never
	TTL          time.Duration // how long a throw-away estate exists; 0 for all others
	Reinstall    []string      // nodes on Elastic Metal whose disks are written again
	DiskPosition int           // the disk that these nodes get Talos on; 0 for the one that has it
	EraseDisks   []string      // IDs of Elastic Metal disks that up is allowed to erase
	DeleteData   []string      // classes of data that up is allowed to delete
	SkipChecks   []string
	AddOns       []string // the only add-ons to change; empty for the whole estate

	AllowOutdated bool // see operation.OutdatedFlag
}

type up struct {
	Options
	*operation.Converger
	expires    time.Time        // the new deadline
	session    *session.Session // nil if the run leaves the guards of the bucket alone, and revokes nothing first
	warn       func([]string)   // takes the warnings from the cluster; nil for notices
	revocation revocation
	lost       *lostData
	clearing   bool  // the run deletes the old nodes of lost zones
	reattaches bool  // it has proposed to recreate the attachment of the gateway
	undone     error // see outliveUndoneUpgrade
	cutOff     error // see noteCutOff

	cloudRead   func(*session.Survey)         // optional; is called in each survey, before the nodes are asked
	systemDisks map[string]blueprint.DiskNote // of the nodes to reinstall
}

// Run makes the estate match its file, and checks the running nodes.
func Run(ctx context.Context, e operation.Env, o Options) (operation.Result, error) {
	if err := e.Estate.RefuseUnmentioned(); err != nil {
		return operation.Result{}, err
	}
	if o.TTL > 0 && e.Estate.IsProtected() {
		return operation.Result{}, outcome.Refuse(e.Estate.Name+" gets no deadline",
			"the file says protected: true, so `destroy --expired` would refuse, and it would cost money for ever",
			"run the command without --ttl, or write protected: false")
	}

	if o.TTL > 0 && e.Estate.Network.VPC != "" {
		return operation.Result{}, outcome.Refuse(e.Estate.Name+" gets no deadline",
			"a deadline is a tag of the estate's own VPC, and with network.vpc it has none",
			"run the command without --ttl, or remove network.vpc")
	}

	e.AllowsNewBucket = deletesBuckets(o.DeleteData)
	warnings := deferWarnings(&e)
	defer warnings.release()

	c, err := operation.NewConverger(e, "up")
	if err != nil {
		return operation.Result{}, err
	}

	u := &up{Options: o, Converger: c, session: e.Session, warn: warnings.add}
	if len(o.AddOns) > 0 {
		return u.release(ctx)
	}

	var podRights *once.Task[[]string] // no step changes them, and IAM needs five calls in a row
	defer func() { podRights.Stop() }()
	u.cloudRead = func(v *session.Survey) {
		if podRights == nil {
			podRights = e.AskPodRights(ctx, v)
		}
	}
	result, err := c.Finish(ctx, u.run(ctx))
	if err != nil {
		return result, err
	}

	result.Pending = slices.Concat(u.lost.afterwards(ctx, c.Last), result.Pending, podRights.Wait())
	if !e.Wrote() { // a run that changes something has removed them
		result.Pending = append(result.Pending, e.OtherCallers(c.Last.Inventory)...)
	}
	return result, nil
}

// Converge runs the phases of up.
func Converge(ctx context.Context, c *operation.Converger, o Options) error {
	return (&up{Options: o, Converger: c}).run(ctx)
}

func (u *up) run(ctx context.Context) error {
	c, o := u.Converger, u.Options
	c.NewCluster = o.NewCluster
	c.Skip = o.SkipChecks
	c.Permit = u.permit
	c.Resume = u.resume
	c.Records = team.LowerRetention
	if o.TTL > 0 {
		u.expires = time.Now().Add(o.TTL).Truncate(time.Second)
	}

	u.revocation = revocation{converger: c, session: u.session}
	err := u.runPhases(ctx, u.revocation.propose, c.RepairAccess, u.reattach, u.startMachines, u.clearLostZones,
		u.converge)
	if err != nil && !errors.Is(err, operation.ErrDryRun) {
		u.revocation.warn()
	}
	u.warnOfCutOff(err)
	if u.undone != nil {
		return errors.Join(u.undone, err)
	}
	return err
}

// look reads the estate and makes the plan. Disks that this run has already written are not written again.
func (u *up) look(ctx context.Context) (*operation.Survey, error) {
	u.Reinstall = slices.DeleteFunc(u.Reinstall, func(node string) bool {
		if u.Last == nil {
			return false
		}
		_, written := u.Last.Now().Get(blueprint.ID(blueprint.KindMetalDisk, node))
		return written
	})

	planning := planner{Options: u.Options, session: u.session, look: u.revocation.survey, keepsEngine: u.undone != nil}
	v, lost, err := planning.survey(ctx, session.Request{
		Checks:  true,
		Expires: u.expires,
		Limits:  reach.Limits{Drain: u.Drain, Try: u.Try},
		Amend: func(v *session.Survey) error {
			if u.cloudRead != nil {
				u.cloudRead(v)
			}
			return u.forgetDisks(v)
		},
		Warn: u.warn,
	})
	if err != nil {
		return nil, err
	}

	u.lost = lost

	if err := cmp.Or(v.RefuseToApply(), v.MissingSecrets()); err != nil && !u.revocation.due() {
		return nil, err
	}

	v.Disks = rescue.Wish{Position: u.DiskPosition, Erase: u.EraseDisks}
	return v, cmp.Or(u.describeReinstalls(v), u.setDeadline(v))
}

// estateExists reports whether the estate exists, at least in part.
func estateExists(v *operation.Survey) bool {
	if v.Inventory.HasServers() {
		return true
	}

	for step := range v.Live.Steps {
		if scaleway.IsRoot(v.Estate, step) {
			return true
		}
	}
	return false
}

// startMachines also starts a stopped control plane before a node loses its disks, because only Kubernetes knows the
// local volumes on them.
func (u *up) startMachines(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	p, err := u.StartMachines(ctx, v)
	if err != nil {
		return nil, err
	}

	etcdIsOff := slices.ContainsFunc(v.Planned.Having(plan.Wait), func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindEtcdBootstrap
	})
	harmless := v.Planned.Machines().Only(func(a plan.Action) bool { return a.Step.Kind != blueprint.KindMetalDisk })
	if etcdIsOff && len(v.Planned.Losing()) > 0 && !harmless.Empty() {
		return u.Propose("start the servers of "+v.Estate.Name, v, harmless), nil
	}

	if p != nil {
		askForName(p) // it writes the disks of --reinstall
	}
	return p, nil
}

// converge proposes the whole plan.
func (u *up) converge(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	p := u.ConvergeTo(v, v.Planned)
	if u.clearing && !p.Plan.Empty() {
		p.More = true // the old nodes' addresses are released after the firewalls have changed
	}
	u.adoptBalancers(p, v)
	u.outliveUndoneUpgrade(p)
	u.noteCutOff(p)
	askForName(p)
	return p, nil
}

// setDeadline adds the deadline of --ttl to the plan. It is not in the ID, because plan has no such flag.
func (u *up) setDeadline(v *operation.Survey) error {
	have := v.Inventory.Expires
	if u.TTL == 0 || have.Equal(u.expires) {
		return nil
	}

	at := outcome.Time(u.expires)
	extra := plan.Extra{Text: "new deadline: " + at + "; then bastide destroy --expired deletes the estate"}
	switch {
	case !estateExists(v): // the steps create the estate with its deadline
		v.AddExtras(nil, extra)
	case have.IsZero():
		return outcome.Refuse(v.Estate.Name+" gets no deadline", "it was created without --ttl, so it may be needed",
			"run the command without --ttl")
	default:
		extra.Question = "Change the deadline?"
		v.AddExtras(operation.BeforeSteps(v.Cloud.Extend), extra)
	}
	return nil
}

// permit refuses --try for a change that needs a reboot, because Talos cannot undo that.
func (u *up) permit(p plan.Plan) error {
	for _, a := range p.Having(plan.Update) {
		if u.Try > 0 && a.Step.Kind == blueprint.KindMachine && a.Disruption == plan.Reboot {
			return outcome.Refuse("--try does not work for this plan",
				"the change of "+a.Step.Node+" needs a reboot, and Talos cannot undo that",
				advice.Sayf("run `%s` without --try; nothing was changed", advice.Up()))
		}
	}
	return nil
}

// resume returns the command that continues this run.
func (u *up) resume() string {
	command := u.Target.Command()
	command += operation.TimeFlag("--try", u.Try)
	command += operation.TimeFlag("--ttl", u.TTL)
	command += operation.DrainFlag(u.Drain)
	command += shell.ListFlag("--skip-check", u.SkipChecks)

	mightBootstrap := u.Last == nil || operation.Begins(u.Last.Planned)
	if u.Options.NewCluster && mightBootstrap {
		command += " --new-cluster"
	}
	if u.AllowOutdated {
		command += " --" + operation.OutdatedFlag
	}
	if u.session != nil {
		command += shell.ListFlag("--readmit", u.session.Config().Readmit)
	}

	for _, name := range u.AddOns {
		command += " --add-on " + shell.Word(name)
	}
	command += shell.ListFlag("--reinstall", u.Reinstall)
	if len(u.Reinstall) > 0 && u.DiskPosition > 0 {
		command += " --disk-position " + shell.Word(strconv.Itoa(u.DiskPosition))
	}
	return command + shell.ListFlag("--erase-disk", u.EraseDisks) + shell.ListFlag("--delete-data", u.DeleteData)
}
