package repair

import (
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/node"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/poll"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/workload"
)

// Run takes the next step of one repair. It makes no call for a healthy estate. While another run holds the lock, a
// node may be down because of that run.
func Run(ctx context.Context, r *round.Round) error {
	if r.May.Repair == nil || r.Seen.Healthy || !r.Status.Survey.Inventory.HasServers() {
		return nil
	}
	if r.Busy || r.Status.ControlPlane.Snapshots.OfPoint { // such a restore has stopped the workers
		r.Unsure()
		return nil
	}
	if r.Status.Survey.WithoutTalos() {
		r.Note("repairs are not checked, because that needs Talos's API")
		return nil
	}
	w, err := read(ctx, r.Env, r.Status.Survey)
	if err != nil {
		return unread(ctx, r, err)
	}
	d := Decide(w)
	for _, text := range d.Notes {
		r.Note(text)
	}
	for _, p := range d.Problems {
		r.Report(p)
	}
	s := &step{Round: r, node: d.Node.Name}
	switch d.Step {
	case Nothing:
	case NoteMissing:
		_, err = r.Act(ctx, round.Reboot, "note that "+s.node+" is missing", s.noteMissing)
	case Reboot:
		_, err = r.Act(ctx, round.Reboot, "reboot "+s.node, s.reboot)
		if s.staysDead && w.releases() { // the next round would cost the node's applications five more minutes
			err = errors.Join(err, s.release(ctx))
		}
	case Release:
		err = s.release(ctx)
	case Readmit:
		_, err = r.Act(ctx, round.Reboot, "put "+s.node+" back into service", s.readmit)
	case Remove, Create:
		if r.Pod() != nil {
			r.Report(problemOf(s.node, problem.RepairRebootFailed,
				"is due for a replacement, and maintain in the cluster replaces no node",
				advice.Sayf("run `%s` with an admin's keys", advice.Bastide("maintain", advice.Env))))
		}
		var replaced bool
		if replaced, err = r.Act(ctx, round.ChangeNodes, "replace "+s.node, s.replace); replaced {
			r.Problems = slices.DeleteFunc(r.Problems, s.isReleaseAlert)
		}
	}
	return err
}

// unread is a problem only if status has none that explains it.
func unread(ctx context.Context, r *round.Round, err error) error {
	st := r.Status
	if st.APIErr == nil && len(st.Kubernetes) > 0 && st.ControlPlane.Works() {
		return outcome.CannotTell("no node is repaired", "", advice.Sayf("run `%s`", statusCommand)).Because(err)
	}
	r.Note("no node is repaired: " + err.Error())
	r.Unsure()
	return ctx.Err()
}

// step is one operation on one node.
type step struct {
	*round.Round
	node      string
	begun     bool
	staysDead bool // a node with volumes has not come back from its reboot
}

// decideAgain decides from a newer survey. A node that has come back, or anything else that has changed, ends the
// operation.
func (s *step) decideAgain(ctx context.Context, v *session.Survey, steps ...Step) (World, Decision, error) {
	w, err := read(ctx, s.Env, v)
	if err != nil {
		return w, Decision{}, outcome.CannotTell(s.node+" is not repaired", "", "the next round tries again").Because(err)
	}
	d := Decide(w)
	if d.Node.Name == s.node && slices.Contains(steps, d.Step) {
		return w, d, nil
	}
	for _, p := range d.Problems {
		known := func(other problem.Problem) bool { return other.Cause == p.Cause && other.Subject == p.Subject }
		if !slices.ContainsFunc(s.Problems, known) {
			s.Report(p)
		}
	}
	if s.begun {
		return w, d, outcome.Fail(s.node+" was removed, and is not created again yet", "the estate has changed meanwhile",
			advice.Sayf("run `%s`", advice.Up()))
	}
	return w, d, round.ErrNothing
}

func (s *step) reboot(ctx context.Context) error {
	return operation.Run(ctx, s.Env, s.User, s.Look,
		func(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
			w, d, err := s.decideAgain(ctx, v, Reboot)
			if err != nil {
				return nil, err
			}
			reason := "it is dead since " + d.Node.Since.UTC().Format(time.RFC3339)
			return s.proposePower(v, "reboot "+s.node, reason, func(ctx context.Context, id string) error {
				return s.restart(ctx, v, w, d.Node, id)
			}), nil
		})
}

// forReturn is how long a round waits for a node after its reboot. Otherwise it would report each stage of the boot.
const forReturn = 3 * time.Minute

// leaseLag is more than the time by which World.Now can be behind, because a kubelet renews its Lease every 10 seconds.
const leaseLag = 15 * time.Second

func (s *step) restart(ctx context.Context, v *session.Survey, w World, n Node, id string) error {
	begun := time.Now()
	if err := retainVolumes(ctx, v, n.Name); err != nil {
		return err
	}
	record := n.Record
	record.Reboots = record.reboots() // the next line replaces the one reboot that an older record has
	record.Reboot = Attempt{Server: n.Server, Outage: n.Since, At: w.Now}
	if err := record.write(ctx, v.Cluster, n.Name); err != nil { // a reboot that cannot be noted would come in each round
		return err
	}
	s.Say(id, "rebooting its server")
	s.staysDead = len(n.Stranded.Movable) > 0
	if err := v.Cloud.Reboot(ctx, n.Name, serverOf(v, n.Name)); err != nil {
		record.Reboot.Failed = true
		return errors.Join(err, record.write(ctx, v.Cluster, n.Name))
	}
	record.Reboot.At = w.Now.Add(time.Since(begun))
	record.Reboot.Done = true
	record.Reboots = record.Reboots.add(n.Server, record.Reboot.At)
	if err := record.write(ctx, v.Cluster, n.Name); err != nil {
		return err
	}
	s.Say(id, "waiting until it is Ready")
	patience := min(forReturn, w.settling(n))
	if s.staysDead { // wait until the Leases show that much time too, because they decide the release
		patience += leaseLag
	}
	for end := time.Now().Add(patience); time.Now().Before(end); {
		nodes, _ := v.Cluster.Reach.KubernetesNodes(ctx) // the next reading reports a failure
		if slices.ContainsFunc(nodes, func(k kube.Node) bool { return k.Name == n.Name && k.Ready }) {
			s.staysDead = false
			break
		}
		if err := poll.Sleep(ctx, 2*time.Second); err != nil {
			return err
		}
	}
	return nil
}

// retainVolumes keeps the volumes of a node's deleted claims, whose pods its kubelet ends after the reboot.
func retainVolumes(ctx context.Context, v *session.Survey, node string) error {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	return v.Cluster.Drainer.RetainVolumes(ctx, api, node)
}

func (s *step) replace(ctx context.Context) error {
	renewal, err := node.Renew(s.Env, s.node)
	if err != nil {
		return err
	}
	err = operation.Run(ctx, s.Env, s.User, renewal.Look,
		func(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
			w, d, err := s.decideAgain(ctx, v.Survey, Remove, Create)
			switch {
			case err != nil:
				return nil, err
			case d.Step == Remove:
				return renewal.Remove(v).Prepend(func(ctx context.Context) error { return s.begin(ctx, v, w, d.Node) }), nil
			}
			return s.finish(v, d.Node, renewal.Create(v)), nil
		})
	told, is := errors.AsType[*outcome.Error](err)
	if is && told.Code == outcome.Refused && !s.begun && !errors.Is(err, store.ErrBusy) {
		s.Report(problemOf(s.node, problem.RepairObstacle, "is not replaced: "+told.Summary(), told.Do).InOneLine())
		return round.ErrNothing
	}
	return err
}

// begin notes what the replacement deletes, unless an earlier round has.
func (s *step) begin(ctx context.Context, v *operation.Survey, w World, n Node) error {
	s.begun = true
	if w.unfinished(n) {
		return nil
	}
	n.Record.Replacement = Attempt{Server: n.Server, Outage: n.Since, At: w.Now, UID: n.UID, Parts: n.Parts}
	return n.Record.write(ctx, v.Cluster, n.Name)
}

// finish adds the end of the replacement to the creation of a node.
func (s *step) finish(v *operation.Survey, n Node, p *operation.Proposal) *operation.Proposal {
	create := p.Apply
	p.Apply = func(ctx context.Context, report operation.Report) error {
		s.begun = true
		if n.old() && n.Power == Gone { // a kill came between the server and its Node
			if err := v.Cluster.Drainer.Forget(ctx, n.Name, true, func(string) {}); err != nil {
				return err
			}
		}
		if err := create(ctx, report); err != nil {
			return err
		}
		n.Record.Replacement.Done = true
		if err := n.Record.write(ctx, v.Cluster, n.Name); err != nil {
			return err
		}
		return awaitDaemons(ctx, v.Survey, n.Name)
	}
	return p
}

// forDaemons is how long the pods of DaemonSets get to start on a new node.
const forDaemons = 3 * time.Minute

// awaitDaemons keeps the round's next reading from reporting pods that are only starting. That reading reports those
// that take longer.
func awaitDaemons(ctx context.Context, v *session.Survey, node string) error {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()

	return v.Cluster.Reach.Until(ctx, forDaemons, func(ctx context.Context) (bool, error) {
		if run, err := workload.DaemonsRun(ctx, api, node); run && err == nil {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return nil })
}
