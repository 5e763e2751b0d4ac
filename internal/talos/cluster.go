package talos

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
	"bastide/internal/talos/config"
	"bastide/internal/talos/quorum"
	"bastide/internal/vault"
	"bastide/internal/workload"
)

// Limits are the deadlines of everything that waits. None grows with the
// number of nodes.
type Limits struct {
	Contact  time.Duration // one handshake
	Foreign  time.Duration // how long a node must show another cluster's certificate before that is believed
	Call     time.Duration // one request that reads
	Send     time.Duration // one request that changes something
	Poll     time.Duration // shortest pause between two looks; it grows with the time that was waited
	MaxPoll  time.Duration // longest pause
	Leave    time.Duration // how long a node that was sent its configuration may stay in maintenance; it closes its listener within ten seconds
	Settle   time.Duration // how long etcd must be seen untouched before a Bootstrap of a node that an earlier run configured
	Joining  time.Duration // how long a member that was added may take to start
	Patience time.Duration // how long observing, and the gate of a change, wait for nodes that do not answer
	Node     time.Duration // a node from power on to its configuration
	Election time.Duration // until etcd's members have a leader again
	Etcd     time.Duration // etcd up, and every node a voter; a learner may take minutes
	Register time.Duration // until a kubelet that runs has registered its Node; it tries every seven seconds
	Ready    time.Duration // Kubernetes nodes Ready
	Reboot   time.Duration // a node back after its configuration was changed
	Trial    time.Duration // until a node undoes a change that it only tries
	Try      time.Duration // until a node undoes a change that does not work; 0 for never
	Drain    time.Duration // the pods of a node, gone; and as long again until their workloads are ready
	Shutdown time.Duration // how long a tenant's pod may take to end, once it is deleted after tenants.drainTimeout
	Silence  time.Duration // until Kubernetes notices that a node's machine is gone; it takes about 50 seconds
	Canary   time.Duration // how long a canary node has to run before the others are upgraded
	Pull     time.Duration // one image
	Install  time.Duration // another Talos, written to the disk
	Doubt    time.Duration // how long a kubelet may tell of the pod of the settings before
	Crashing time.Duration // how long a program may end again and again before nobody waits for it
	Steady   time.Duration // how long it must be well before the next one may go: the load balancer has to see it
}

// Defaults are the limits of a real region.
func Defaults() Limits { return DefaultLimits }

// DefaultLimits is a variable so that a test program which plays bastide can shorten the fixed waits.
var DefaultLimits = Limits{
	Contact: 10 * time.Second, Foreign: 3 * time.Second, Call: 15 * time.Second, Send: time.Minute,
	Poll: 100 * time.Millisecond, MaxPoll: time.Second, Leave: 12 * time.Second, Settle: 5 * time.Second,
	Joining: time.Minute, Patience: 20 * time.Second, Node: 15 * time.Minute, Election: 5 * time.Second,
	Etcd: 10 * time.Minute, Ready: 15 * time.Minute, Reboot: 15 * time.Minute, Trial: 2 * time.Minute,
	Drain: 10 * time.Minute, Shutdown: 30 * time.Second, Silence: 3 * time.Minute, Canary: 5 * time.Minute,
	Pull: 10 * time.Minute, Install: 10 * time.Minute, Doubt: time.Minute, Crashing: 5 * time.Minute,
	Steady: blueprint.CheckDelay + time.Second, Register: 20 * time.Second,
}

type Options struct {
	Estate *estate.Estate
	Bundle *vault.Bundle    // with Reader, a stand-in
	Reader *Reader          // nil for an admin
	Graph  *blueprint.Graph // the estate's; its addresses are the nodes'
	Dial   Dialer           // the way in; it may be slow and may fail
	Limits Limits           // zero fields take their defaults
	// Note receives what was last seen while something is waited for, from several goroutines.
	Note func(node, text string)
	// Step receives the same for steps that concern more than one node.
	Step     func(step, text string)
	Command  string    // optional: what the user ran, for the advice to run it again
	Recovery *Recovery // optional: the snapshot with which etcd starts
	// Rotation is used while control plane nodes change. Without it the load balancer keeps them.
	Rotation Rotation
	// Edge is used around each reboot. Without it, visitors keep coming to the node.
	Edge edge.Cloud
	// Warn receives what the user must still see when a step is over, from several goroutines; optional.
	Warn func(texts []string)
	// Checks lets Observe read what VerifyUnchanged needs, which saves a second visit of each node.
	Checks bool
	// Quorum receives each answer of etcd, from several goroutines; optional.
	Quorum func(quorum.Reading)
	// SkipDead leaves dead workers out of the plan. Otherwise their steps are unknown.
	SkipDead bool
	// Silences are shared by the surveys of one command; optional.
	Silences *Silences
	// Changed says that the command may have started servers, so a worker that Kubernetes has lost may be booting.
	Changed bool
}

// Cluster is the estate's nodes and what runs on them.
type Cluster struct {
	Installers Installers        // what the nodes would be upgraded from, when they were observed
	Drainer    *workload.Drainer // moves the pods of a node before it reboots or goes
	Edge       edge.Router       // leads visitors away from a node before it reboots or goes
	Dead       DeadWorkers       // by the last Observe, with Options.SkipDead

	estate   *estate.Estate
	nodes    []estate.Node
	command  string // what the user ran
	bundle   *vault.Bundle
	reader   *Reader
	renderer *config.Renderer
	dial     Dialer
	limits   Limits
	note     func(node, text string)
	noteStep func(step, text string)
	warn     func(texts []string)
	rotation Rotation
	quorum   func(quorum.Reading)
	recovery *Recovery
	checks   bool
	skipDead bool
	changed  bool
	silences *Silences
	holders  []estate.Node // control plane nodes that answered when a restore was planned
	cloud    plan.Live     // as it was last read; see Place
	observed Seen          // by the last Observe
	view     View          // also, of a reader without Talos
	due      []string      // manifests that the planned step renews, besides Talos's own
	kept     []string      // see Kept

	roll         roll
	registrar    *registrar
	running      running
	upgradeSteps atomic.Int32 // how many steps of an upgrade are being applied; see upOrUpgrade
	workersLook  firstLook
	canaryLook   canaryLook
	// ails; tests without a Kubernetes API have their own
	examined func(context.Context, estate.Node) ailment
	marked   func(context.Context, estate.Node) (map[string]string, error) // markOn, likewise

	fresh   sync.Map // nodes that this run configured for the first time
	revived sync.Map // services that this run started again
	left    sync.Map // configured nodes that were outside the private network
	detours sync.Map // nodes that other nodes reach, and this machine does not

	mu        sync.Mutex
	addresses config.Addresses // see at
	admin     tls.Certificate  // made at first use
	pool      *x509.CertPool
}

// New reads the files that the estate names and makes the cluster layer.
func New(o Options) (*Cluster, error) {
	renderer, err := config.NewRenderer(o.Estate, o.Bundle)
	if err != nil {
		return nil, err
	}
	if o.Dial == nil || o.Graph == nil {
		return nil, errors.New("talos: a way in and a graph are required")
	}
	c := &Cluster{
		estate: o.Estate, nodes: o.Estate.Nodes(), bundle: o.Bundle, reader: o.Reader, renderer: renderer,
		addresses: config.AddressesOf(o.Graph, o.Estate, netip.Addr{}), dial: o.Dial, limits: o.Limits.withDefaults(),
		note: o.Note, noteStep: o.Step, command: o.Command, rotation: o.Rotation, recovery: o.Recovery, quorum: o.Quorum,
		warn: o.Warn, checks: o.Checks, skipDead: o.SkipDead, changed: o.Changed, silences: o.Silences,
	}
	c.Drainer = c.newDrainer()
	c.registrar = &registrar{c: c, nodes: map[string]*registration{}}
	c.Edge = c.newRouter(o.Edge, o.Graph)
	c.examined, c.marked = c.ails, c.markOn
	if c.note == nil {
		c.note = func(string, string) {}
	}
	if c.noteStep == nil {
		c.noteStep = func(string, string) {}
	}
	return c, nil
}

func (c *Cluster) Renderer() *config.Renderer { return c.renderer }

// tell prints a line that stays, unlike the progress of a step.
func (c *Cluster) tell(text string) {
	if c.warn != nil {
		c.warn([]string{text})
	}
}

func (l Limits) withDefaults() Limits {
	to, from := reflect.ValueOf(&l).Elem(), reflect.ValueOf(Defaults())
	for i := range to.NumField() {
		if to.Field(i).IsZero() {
			to.Field(i).Set(from.Field(i))
		}
	}
	return l
}

func (c *Cluster) controlPlaneNodes() []estate.Node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n estate.Node) bool { return n.Role != estate.RoleControlPlane })
}

// voters are the control plane nodes, also those that left the file and still run.
func (c *Cluster) voters() []estate.Node {
	return append(c.controlPlaneNodes(), c.estate.LeavingVoters()...)
}

func (c *Cluster) node(name string) (estate.Node, bool) {
	i := slices.IndexFunc(c.nodes, func(n estate.Node) bool { return n.Name == name })
	if i < 0 {
		return estate.Node{}, false
	}
	return c.nodes[i], true
}

// at returns the addresses that are known now.
func (c *Cluster) at() config.Addresses {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.addresses
}

// Place updates the addresses and provider IDs that Scaleway assigns, and returns all.
func (c *Cluster) Place(known plan.Known) config.Addresses {
	c.mu.Lock()
	defer c.mu.Unlock()
	if live, whole := known.(plan.Live); whole {
		c.cloud = live
	}
	c.addresses = c.addresses.Now(c.estate, known)
	return c.addresses
}

// errStop, returned by a look, ends the waiting with success.
var errStop = poll.ErrStop

// until is poll.Until with the pauses of the limits.
func (c *Cluster) until(ctx context.Context, limit time.Duration, look func(context.Context) error,
	expired func(after time.Duration) error) error {
	return poll.Pauses{Min: c.limits.Poll, Max: c.limits.MaxPoll}.Until(ctx, limit, look, expired)
}
