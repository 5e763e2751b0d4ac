package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/blueprint"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/ui"
)

func (a *app) upCommand() *cobra.Command {
	var yes, verbose, empty bool
	var drain, try, ttl time.Duration
	var reinstall, erase []string
	var position int
	var approved string
	cmd := env(&cobra.Command{
		Use:   "up ENV",
		Short: "Create the estate, or change it to match the file",
		Long: `Create the estate, or change it to match the file. up shows the plan and asks before
it changes anything; then it checks the running nodes. You can stop or kill it at any
moment: run it again and it continues. If the file has backup or a replica, up first
copies the encrypted secrets bundle to the estate's bucket, and to the replica.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide up envs/staging
  bastide up envs/staging --yes
  bastide up envs/demo --ttl 4h`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("ttl") && ttl < time.Minute {
				return outcome.Refuse("nothing was done", "--ttl is less than a minute", "write a time such as 4h")
			}
			if cmd.Flags().Changed("try") && (try < leastTry || try > mostTry) {
				return outcome.Refuse(fmt.Sprintf("--try cannot be %s", try), "", fmt.Sprintf("use a time between %s and %s, such as 2m", leastTry, mostTry))
			}
			if cmd.Flags().Changed("approved") && approved == "" {
				return outcome.Refuse("nothing was done", "--approved is empty", "give it the ID from `bastide plan ENV --output markdown`")
			}
			if cmd.Flags().Changed("disk-position") && (position < 1 || len(reinstall) == 0) {
				return outcome.Refuse("nothing was done", "--disk-position counts from 1, and needs --reinstall", "write for example --reinstall NODE --disk-position 2")
			}
			c := session.Config{Writes: true, Drain: drain, Try: try, Reinstall: reinstall, DiskPosition: position, EraseDisks: erase, TTL: ttl, Patience: 3 * time.Minute} // an earlier run may have left nodes booting
			r := &upOperation{app: a, title: "up", yes: yes || approved != "", empty: empty, approved: approved}
			return a.with(c, func(ctx context.Context, s *session.Session) error { return r.run(ctx, s, verbose) })(cmd, args)
		},
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.Flags().StringVar(&approved, "approved", "", "do not ask, and apply only the plan with this ID, from plan --output markdown or json")
	cmd.Flags().BoolVar(&verbose, "verbose", false, "also list the checks that passed")
	cmd.Flags().DurationVar(&drain, "drain-timeout", 10*time.Minute, "time to evict the pods of a node that is removed or reboots")
	cmd.Flags().DurationVar(&try, "try", 0, "nodes undo a change of their configuration that does not work within this time, such as 2m")
	cmd.Flags().DurationVar(&ttl, "ttl", 0, "create a throw-away estate, which destroy --expired deletes after this time")
	cmd.Flags().BoolVar(&empty, "new-cluster", false, "begin an empty cluster although there are snapshots of an earlier one")
	cmd.Flags().StringSliceVar(&reinstall, "reinstall", nil, "node on Elastic Metal whose disk is written again, with the loss of all its data")
	cmd.Flags().IntVar(&position, "disk-position", 0, "with --reinstall: write Talos to this disk, counted from 1 in the order of the ports")
	cmd.Flags().StringSliceVar(&erase, "erase-disk", nil, "serial number of a disk of Elastic Metal whose data may be erased when Talos is written")
	completesFrom(cmd, "reinstall", nodeNames)
	return cmd
}

// A node needs some time to work again after a change, and nobody wants to wait for hours.
const (
	leastTry = time.Minute
	mostTry  = time.Hour
)

// run changes the estate and checks the running nodes.
func (r *upOperation) run(ctx context.Context, s *session.Session, verbose bool) error {
	r.session = s
	if _, err := s.Bundle(); err != nil {
		return err
	}
	if err := s.CheckReplica(); err != nil {
		return err
	}
	if err := r.change(ctx, s, r.propose); err != nil {
		return err
	}
	if r.restore != nil {
		if err := r.restore.prove(ctx, r); err != nil {
			return err
		}
	}
	checks := s.Verify(ctx, r.survey)
	if ctx.Err() != nil { // what was not asked is no failure
		return ctx.Err()
	}
	pending := r.survey.Live.Pending
	for _, line := range r.kept {
		if !slices.Contains(pending, line) {
			pending = append(pending, line)
		}
	}
	return r.report(s.Estate.Name, checks, pending, verbose || r.output == "json")
}

type upOperation struct {
	*app
	session *session.Session
	title   string // of the command
	yes     bool
	survey  *session.Survey // the last one
	opened  bool            // access was repaired
	left    bool            // the user has agreed to remove nodes, and this is the rest of it
	restore *restore        // only for that command
	replace *authorities    // only for secrets rotate-ca
	empty   bool            // a new cluster may begin without the data of an earlier one

	kept     []string // objects of manifests that the run could not renew
	approved string   // the ID of the only plan that may begin; empty for any
}

// checkApproval refuses another plan than the approved one. The last plan that it checks is the first one
// under the lock: later ones are the rest of that.
func (r *upOperation) checkApproval(v *session.Survey, p plan.Plan) error {
	if r.approved != "" && !p.Empty() && p.ID() != r.approved {
		r.show(r.session, v, p)
		return outcome.Refuse("this is not the approved plan "+r.approved, "the ID is wrong, or the estate or the file has changed since",
			"run `bastide plan ENV --output markdown` again, and approve its ID")
	}
	if r.resume != "" { // the run has the lock
		r.approved = ""
	}
	return nil
}

func (r *upOperation) propose(ctx context.Context) (operation.Proposal, error) {
	s := r.session
	v, p, err := r.look(ctx, s)
	if err == nil {
		err = r.checkApproval(v, p)
	}
	if err != nil {
		return operation.Proposal{}, err
	}
	if r.replace != nil {
		if err := s.Reachable(v); err != nil {
			return operation.Proposal{}, err
		}
	}
	later, err := s.Deadline(v)
	if err != nil {
		return operation.Proposal{}, err
	}
	if at := s.Estate.Expires; !at.IsZero() && !at.Equal(v.Inventory.Expires) {
		p.Notes = append(p.Notes, "new deadline: "+at.Local().Format(time.DateTime)+"; then bastide destroy --expired deletes the estate")
	}
	copies, err := s.Copies(ctx)
	if err != nil {
		return operation.Proposal{}, err
	}
	r.survey = v
	show := func() {
		r.show(s, v, p)
		for _, place := range copies.Lacking() {
			r.ui.Notice(place + " has no current copy of the secrets bundle; up creates one first")
		}
	}
	if opening := doorOf(p); !opening.Empty() && !r.opened {
		return r.openDoor(v, opening, show), nil
	}
	if v.StaleKeys { // the survey under the lock makes the bastion read the keys again
		return operation.Proposal{Besides: true, Show: show,
			Ask: r.asksForAccess("the bastion accepted none of your SSH keys; up first makes it read the project's keys again")}, nil
	}
	if r.restore != nil {
		if first, ok, err := r.restore.first(ctx, r, v, p, show); ok || err != nil {
			return first, err
		}
	}
	if removal := s.Replacing(p); !removal.Empty() {
		if err := s.Upgraded(v); err != nil {
			return operation.Proposal{}, err
		}
		return r.replaceFirst(v, removal), nil
	}
	if v.Undecided && !p.Machines().Empty() { // the nodes will tell which add-ons the file means
		if err := cmp.Or(run.Blocked(p), s.Permitted(p)); err != nil { // the first part of the plan would hide that
			show()
			return operation.Proposal{}, err
		}
		return r.machinesFirst(v, p, show), nil
	}
	if p.Revives() && r.mayBegin(ctx, p) != nil { // the old disks may still have the cluster
		return r.machinesFirst(v, p, show), nil
	}
	ask := question(p)
	if later && p.Empty() {
		ask = "Change the deadline?"
	}
	now := session.First(p)
	if r.replace != nil && now.Empty() && len(copies.Lacking()) == 0 {
		return r.replace.next(r, v), nil
	}
	rest := len(now.Having(plan.Update)) < len(p.Having(plan.Update))
	return operation.Proposal{
		Title: r.title + " " + s.Estate.Name, Plan: now, Besides: len(copies.Lacking()) > 0 || later, Show: show,
		More: rest || r.replace != nil || session.Upgrades(now, blueprint.KindTalos) || // then settings change
			len(s.Estate.Leaving) > 0 && !r.left || r.restore != nil && begins(p), // then firewalls forget nodes
		Flags: s.Flags() + r.restore.flags(),
		Check: func(ctx context.Context) error {
			if err := errors.Join(r.mayBegin(ctx, p), s.Permitted(p)); err != nil {
				return err
			}
			return s.Ready(ctx, v, p)
		},
		Ask: r.asks(r.yes || r.left, ask),
		Carry: func(ctx context.Context, report func(run.Event)) error {
			r.left = len(s.Estate.Leaving) > 0
			if later {
				if err := s.Extend(ctx); err != nil {
					return err
				}
			}
			// The copies come before anything that needs the bundle.
			if err := s.KeepCopies(ctx, copies); err != nil || now.Empty() {
				return err
			}
			err := s.Up(ctx, v, now, report)
			r.kept = append(r.kept, v.Cluster.Kept()...)
			return err
		},
	}, nil
}

// machinesFirst only starts the servers. Then bastide can read their disks, and plans the rest.
func (r *upOperation) machinesFirst(v *session.Survey, p plan.Plan, show func()) operation.Proposal {
	return operation.Proposal{
		Title: "create the machines of " + p.Estate, Plan: p.Machines(), More: true, Flags: r.session.Flags() + r.restore.flags(), Show: show,
		Check: func(ctx context.Context) error { return r.session.Ready(ctx, v, p) },
		Ask:   r.asks(r.yes, question(p)),
		Carry: func(ctx context.Context, report func(run.Event)) error {
			r.yes = r.yes || r.restore != nil // the rest of a restore is what the user agreed to
			return r.session.Begin(ctx, v, p.Machines(), report)
		},
	}
}

// begins says whether a plan starts etcd.
func begins(p plan.Plan) bool {
	return slices.ContainsFunc(p.Having(plan.Create), func(a plan.Action) bool { return a.Step.Kind == blueprint.KindEtcdBootstrap })
}

// mayBegin refuses an empty cluster in place of one that can be restored: all control plane nodes may be lost,
// or a restore was interrupted.
func (r *upOperation) mayBegin(ctx context.Context, p plan.Plan) error {
	if r.restore != nil || r.empty || !begins(p) {
		return nil
	}
	all, err := r.session.Snapshots(ctx)
	if err != nil || len(all) == 0 {
		return err
	}
	return outcome.Refuse("up would begin an empty cluster", fmt.Sprintf("the estate's bucket has snapshots of an earlier one, the newest of %s",
		all[len(all)-1].Taken.Local().Format(time.DateTime)),
		fmt.Sprintf("bring it back with `%s`; if you want an empty one, add --new-cluster", r.session.RestoreCommand()))
}

// openDoor repairs the access to the nodes first. Then up can read them and plan the rest.
func (r *upOperation) openDoor(v *session.Survey, opening plan.Plan, show func()) operation.Proposal {
	return operation.Proposal{
		Title: "repair the access to " + opening.Estate, Plan: opening, More: true, Show: show,
		Ask: r.asksForAccess("up repairs the access first"),
		Carry: func(ctx context.Context, report func(run.Event)) error {
			r.opened = true
			return r.session.Up(ctx, v, opening, report)
		},
	}
}

func (r *upOperation) asksForAccess(first string) func(context.Context) error {
	return func(ctx context.Context) error {
		r.ui.Notice("cannot reach the nodes yet; " + first)
		return r.confirm(ctx, r.yes, "Apply these changes first?")
	}
}

// look reads the estate and compares it with the file. Meanwhile it asks for prices.
func (a *app) look(ctx context.Context, s *session.Session) (*session.Survey, plan.Plan, error) {
	if err := s.AskPrices(ctx); err != nil {
		return nil, plan.Plan{}, err
	}
	v, err := s.Survey(ctx)
	if err != nil {
		return nil, plan.Plan{}, err
	}
	return v, v.Plan(), nil
}

// show prints a plan with its price. It hardly waits for the catalogue, because the price table is
// good enough.
func (a *app) show(s *session.Session, v *session.Survey, p plan.Plan) {
	bill := price.Make(v.Graph, &v.Live, s.Prices(time.Second))
	a.reportMap(s.Estate, p)
	a.ui.Plan(p, &bill)
}

// question names the nodes whose data the plan would delete.
func question(p plan.Plan) string {
	if p.Empty() {
		return "Back up the secrets bundle now?"
	}
	if lost := p.Losing(); len(lost) > 0 {
		return "Apply this plan? All data on the disks of " + strings.Join(lost, ", ") + " is lost for good."
	}
	return "Apply this plan?"
}

// doorOf is the part of a plan that lets bastide reach the nodes, such as a changed admin range. It
// is empty if all nodes could be read. While one cannot be read, up changes nothing else.
func doorOf(p plan.Plan) plan.Plan {
	if len(p.Having(plan.Unknown)) == 0 {
		return plan.Plan{}
	}
	return p.OpensDoor()
}

// showEvent passes a step's event on to the progress display.
func showEvent(p ui.Progress, e run.Event) {
	switch e.Phase {
	case run.Started:
		p.Start(e.Step.ID)
	case run.Waiting:
		p.Note(e.Step.ID, "another node changes first")
	case run.Finished:
		p.Done(e.Step.ID, e.Took)
	case run.Broke:
		p.Failed(e.Step.ID, e.Took, interrupted(e.Err))
	case run.Skipped:
		p.Skipped(e.Step.ID, "an earlier step failed")
	}
}

// interrupted replaces the text "context canceled".
func interrupted(err error) error {
	var told *outcome.Error
	if errors.Is(err, context.Canceled) && !errors.As(err, &told) {
		return errors.New("interrupted")
	}
	return err
}

// report prints the failed checks, or all of them, and fails if there is one. What the user still
// has to do is a notice and no failure.
func (a *app) report(name string, checks []talos.Check, pending []string, all bool) error {
	bad := talos.Failed(checks)
	v := ui.Verdict{Passed: len(bad) == 0}
	for _, c := range checks {
		if (c.OK || c.Pending) && !all {
			continue
		}
		detail := c.Have
		if !c.OK {
			detail = fmt.Sprintf("have %s, want %s; %s", c.Have, c.Want, c.Fix)
		}
		v.Checks = append(v.Checks, ui.Check{Name: c.Node + ": " + c.Name, Passed: c.OK || c.Pending, Detail: detail})
	}
	if v.Passed {
		v.Sentence = fmt.Sprintf("%s is up: %d checks on the running nodes passed", name, len(checks))
		a.ui.Verdict(v)
		if len(pending) > 0 { // one notice, so that each command can be pasted
			a.ui.Notice("for you to complete:\n  " + strings.Join(pending, "\n  "))
		}
		return nil
	}
	v.Sentence = fmt.Sprintf("%s is up, but %d of %d checks failed", name, len(bad), len(checks))
	a.ui.Verdict(v)
	return outcome.Fail(name+" differs from the file", fmt.Sprintf("%d of %d checks failed, the first is %s", len(bad),
		len(checks), bad[0].Node+" "+bad[0].Name), "see the checks above")
}
