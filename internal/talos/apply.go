package talos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// Apply carries out one cluster step. It looks first, so a run can repeat it after a kill at any
// point.
func (c *Cluster) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	if c.reader != nil { // a node in maintenance would take the stand-in's configuration
		return plan.Observed{}, fmt.Errorf("%s: %w", a.Step.ID, reach.ErrReader)
	}
	switch a.Step.Kind {
	case blueprint.KindMachine:
		seen, err := c.applyMachine(ctx, a, known)
		if later := (*plan.Later)(nil); !errors.As(err, &later) {
			c.roll.done(a.Step.Node, err)
		}
		return seen, err
	case blueprint.KindTalos:
		return c.applyImage(ctx, a)
	case blueprint.KindKubernetes:
		return c.applyRelease(ctx, a)
	case blueprint.KindForm:
		return c.applyForm(ctx, a)
	case blueprint.KindManifests:
		return c.applyManifests(ctx, a)
	case blueprint.KindEtcdBootstrap:
		return c.applyBootstrap(ctx, a)
	case blueprint.KindEtcdMembers:
		return c.applyMembers(ctx, a)
	case blueprint.KindEtcdAlarm:
		return c.applyAlarm(ctx, a)
	case blueprint.KindKubernetesNodes:
		return c.applyNodes(ctx, a)
	}
	return plan.Observed{}, fmt.Errorf("%s is not a step of the cluster layer", a.Step.ID)
}

func (c *Cluster) applyMachine(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	n, ok := c.Reach.Node(a.Step.Node)
	if !ok {
		return plan.Observed{}, fmt.Errorf("%s: the estate has no node %s", a.Step.ID, a.Step.Node)
	}
	config, err := c.renderer.Node(n, c.Reach.Place(known))
	if err == nil {
		config, err = c.meanwhile(config)
	}
	if err != nil {
		return plan.Observed{}, err
	}
	m := &machineStep{c: c, node: n, config: config, lane: a.Lane, unread: a.Op == plan.Wait}
	m.server, _ = known.Get(blueprint.ID(blueprint.KindServer, n.Name))
	limit := c.Reach.Limits.Node
	if n.Metal != nil {
		m.disk = diskOf(known, n)
		limit = metalIsSlower * limit
	}
	if _, left := c.left.Load(n.Name); left && a.Op == plan.Wait {
		m.left, limit = true, c.Reach.Limits.Trial // it runs, so it answers soon or never
	}
	if err := m.awaitWithStableKey(ctx, limit); err != nil {
		return plan.Observed{}, err
	}
	if m.differs {
		if err := c.update(ctx, m); err != nil {
			return plan.Observed{}, err
		}
	}
	return plan.Observed{Step: a.Step.ID, Status: m.status, Settled: true,
		Spec: blueprint.Machine{Node: n.Name, Role: n.Role, Digest: config.Digest}}, nil
}

// machineStep configures one node.
type machineStep struct {
	c      *Cluster
	node   estate.Node
	config config.Rendered
	lane   plan.Lane          // in which it is
	disk   blueprint.DiskNote // on Elastic Metal
	left   bool               // it was configured, and outside the private network since then
	unread bool               // the plan could not read its configuration

	server    plan.Observed // of an Instance
	firstUUID string        // the machine's before its power cycle; empty without one

	again   time.Time     // before which the configuration is not sent once more
	last    string        // what was last seen
	silence reach.Contact // the last look, if the node did not let it in
	differs bool          // it runs with another configuration
	runs    []byte        // that one
	tries   bool          // it was last seen with a configuration that it only tries
	before  reach.Texts   // what it had when its turn came
	talos   string        // the version that it runs
	filters bool          // only its firewall changes
	text    []byte        // the configuration in the form of that version; secret
	status  string
}

// await waits until the node is configured, or runs with another configuration that is there to stay.
func (m *machineStep) await(ctx context.Context, limit time.Duration) error {
	if err := m.c.Reach.Until(ctx, limit, m.look, m.expired); err != nil || !m.tries {
		return err
	}
	s, err := m.c.Reach.Open(m.node)
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := m.c.awaitEndOfTry(ctx, s, m.node); err != nil {
		return m.unreadable(err)
	}
	m.differs = false
	return m.c.Reach.Until(ctx, limit, m.look, m.expired)
}

func (m *machineStep) look(ctx context.Context) (done bool, _ error) {
	seen, s, err := m.c.Reach.Greet(ctx, m.node)
	if s != nil {
		defer s.Close()
	}
	switch {
	case ctx.Err() != nil:
		return false, nil // cut short: it says nothing of the node
	case err != nil:
		return false, err
	}
	if err := m.c.Attachment.note(ctx, m.node, seen); err != nil {
		return false, err
	}
	switch seen.State {
	case reach.Foreign:
		return false, m.c.stranger(m.node, seen)
	case reach.Maintenance:
		m.saw(string(reach.Maintenance))
		return m.maintained(ctx, s)
	case reach.Ours:
		return m.configured(ctx, s)
	}
	m.saw(fmt.Sprintf("%s (%s)", seen.State, seen.Why))
	m.silence = seen
	if outcome.CodeOf(seen.Hopeless) == outcome.Refused {
		return false, seen.Hopeless
	}
	return false, nil
}

// saw reports what a look saw, unless the look before saw the same. Each look reports one thing,
// or two of them would alternate.
func (m *machineStep) saw(text string) {
	m.silence = reach.Contact{}
	if text != m.last {
		m.last = text
		m.c.Reach.Note(m.node.Name, text)
	}
}

// maintained configures a node in maintenance, on the connection on which it was recognised. It
// checks the version first: a configuration for another Talos fails later, and nobody would know
// why.
func (m *machineStep) maintained(ctx context.Context, s *reach.Session) (done bool, _ error) {
	if time.Now().Before(m.again) {
		return false, nil // it is about to leave maintenance
	}
	version, err := s.Version(ctx)
	if err != nil {
		return false, m.tolerate(ctx, err)
	}
	want, why := m.c.estate.Talos.Version, "its disk was created from an image of another version"
	if named := m.c.estate.Talos.Snapshot; named != "" {
		why = "the snapshot " + named + " holds another image"
	}
	do := advice.Say("recreate the node with an image of " + want + ", or change talos.version")
	if m.node.Metal != nil {
		why = "its disk has another image"
		do = m.writeAgain()
	}
	if version != want {
		return false, outcome.Fail(m.node.Name+" runs another version of Talos",
			fmt.Sprintf("it runs %s and talos.version is %s: %s", version, want, why), do)
	}
	wait, err := m.keyStays(ctx, s)
	if err != nil {
		return false, err
	}
	if wait != "" {
		m.saw(wait)
		return false, nil
	}
	if err := (LocalVolumes{m.c}).withholdLocalVolumes(ctx, m.node); err != nil {
		m.saw("not configured, because pods could not be kept from its local volumes: " + err.Error())
		return false, nil
	}
	return m.send(ctx, s)
}

// send sends the configuration to a node in maintenance. If the answer is lost, the next look
// tells whether it arrived: the node then leaves maintenance soon. If not, the same bytes are
// sent again.
func (m *machineStep) send(ctx context.Context, s *reach.Session) (done bool, _ error) {
	if err := m.config.Sendable(); err != nil {
		return false, err
	}
	m.c.Reach.Note(m.node.Name, "sending the configuration")
	call, cancel := context.WithTimeout(ctx, m.c.Reach.Limits.Send)
	defer cancel()
	_, err := s.Machine.ApplyConfiguration(call, &machine.ApplyConfigurationRequest{Data: m.config.Bytes(),
		Mode: machine.ApplyConfigurationRequest_NO_REBOOT})
	switch err = m.c.Reach.Clean(err); {
	case err == nil:
	case reach.Code(err) == codes.InvalidArgument:
		return false, outcome.Fail(m.node.Name+" rejected its configuration", "",
			"correct the fields or patches that the message names").Because(err)
	case reach.Code(err) == codes.FailedPrecondition || reach.Code(err) == codes.PermissionDenied:
		return false, nil // another apply is under way, or it has a configuration by now: look again
	default:
		m.again = time.Now().Add(m.c.Reach.Limits.Leave)
		return false, m.tolerate(ctx, err)
	}
	m.again = time.Now().Add(m.c.Reach.Limits.Leave)
	m.c.fresh.Store(m.node.Name, true)
	if m.node.Role == estate.RoleWorker {
		// A worker's API starts when its kubelet has joined the cluster, which other steps
		// create.
		m.status = "configured"
		return true, nil
	}
	return false, nil
}

// tolerate ignores errors of a node that is changing, and no others.
func (m *machineStep) tolerate(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	if reach.Ambiguous(err) {
		m.saw("without a clear answer: " + err.Error())
		return nil
	}
	return outcome.Fail(m.node.Name+" could not be configured", "",
		advice.Sayf("run `%s` again", advice.Up())).Because(err)
}

// configured compares the configuration that a node has with the wanted one.
func (m *machineStep) configured(ctx context.Context, s *reach.Session) (done bool, _ error) {
	have, err := s.Configuration(ctx, m.config)
	if err != nil {
		return false, m.tolerate(ctx, err)
	}
	m.tries = have.Tried
	if have.Digest != m.config.Digest || have.Staged || have.Tried {
		m.differs = true
		return true, nil
	}
	if m.node.Role == estate.RoleWorker {
		m.status = "configured"
		return true, nil
	}
	return m.waitEtcd(ctx, s)
}

// waitEtcd waits until the etcd service of a control plane node runs or is ready to join.
func (m *machineStep) waitEtcd(ctx context.Context, s *reach.Session) (done bool, _ error) {
	v, err := etcd.ReadState(ctx, s)
	if err != nil {
		return false, m.tolerate(ctx, err)
	}
	switch v.Phase {
	case etcd.Joining:
		m.status = "configured, etcd Preparing"
		return true, nil
	case etcd.Running:
		m.status = "configured, etcd Running"
		return true, nil
	}
	m.saw(outcome.And("configured, etcd "+v.Text, health.FailedVolumes(ctx, s)))
	return false, nil
}

func (m *machineStep) expired(after time.Duration) error {
	if m.left {
		return outcome.Fail(m.node.Name+" is in the private network again, and does not answer",
			"Scaleway may have given it another VLAN than the one that it knows", m.c.lostVLAN(m.node))
	}
	do := advice.Sayf("look at its console, then run `%s` again", advice.Up())
	last := "its last state was " + m.last
	if m.last == "" {
		last = "it has never answered"
	}
	if m.last == "" || m.silence.State == reach.Refusing && m.silence.Leaf == nil { // with a certificate, Talos did answer
		do = advice.Sayf("check that it boots the Talos image and has its default route, then run `%s` again",
			advice.Up())
	}
	if m.c.estate.Public() && m.silence.State == reach.Unreachable {
		do = advice.Sayf("make sure that admin.cidrs has your public address, then run `%s` again", advice.Up())
	}
	if m.c.estate.GuardsFirstBoot() && m.silence.State == reach.Unreachable {
		do = do.And(advice.Sayf("if it waits for a configuration there, talos.firstBootFirewall keeps the bastion out: "+
			"it admits only %s, from where bastide assumes that the bastion connects (bastion-source); "+
			"`firstBootFirewall: false` helps only nodes with new disks", m.c.estate.DoorAddress()))
	}
	if m.node.Metal != nil && (m.last == "" || m.silence.State == reach.Refusing || m.silence.State == reach.Unreachable) {
		do = m.silentMetal()
	}
	do = do.And(m.doubts())
	return outcome.Fail(fmt.Sprintf("%s was not configured within %s", m.node.Name, after), last, do)
}

// writeAgain is what helps a server of Elastic Metal that boots something else.
func (m *machineStep) writeAgain(flags ...string) advice.Advice {
	return advice.Sayf("write it again: %s", advice.Up("--reinstall", m.node.Name).With(flags...))
}
