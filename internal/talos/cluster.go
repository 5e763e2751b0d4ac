package talos

import (
	"context"
	"errors"
	"net/netip"
	"sync"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
	"bastide/internal/workload"
	"bastide/internal/workload/spread"
)

type Options struct {
	Estate *estate.Estate
	Bundle *vault.Bundle    // with Reader, a stand-in
	Reader *reach.Reader    // nil for an admin
	Graph  *blueprint.Graph // the estate's; its addresses are the nodes'
	Dial   reach.Dialer     // the way in; it may be slow and may fail
	Limits reach.Limits     // zero fields take their defaults
	// Note receives what was last seen while something is waited for, from several goroutines.
	Note func(node, text string)
	// Step receives the same for steps that concern more than one node.
	Step     func(step, text string)
	Command  string    // optional: what the user ran, for the advice to run it again
	Recovery *Recovery // optional: the snapshot with which etcd starts
	// Rotation is used while control plane nodes change. Without it the load balancer keeps them.
	Rotation Rotation
	// DiskKeys is used for an Instance whose UUID is not its server's ID. Without it, such a node is refused.
	DiskKeys DiskKeys
	// Reattach recreates the gateway's attachment if nothing answers behind the bastion; optional.
	Reattach func(context.Context) error
	// Edge is used around each reboot. Without it, visitors keep coming to the node.
	Edge edge.Cloud
	// EdgeRequest asks a node for a page before it gets visitors; optional.
	EdgeRequest edge.Requester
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
	Reach      reach.Client      // the way to the nodes and to Kubernetes
	Installers Installers        // what the nodes would be upgraded from, when they were observed
	Drainer    *workload.Drainer // moves the pods of a node before it reboots or goes
	Edge       edge.Router       // leads visitors away from a node before it reboots or goes
	Attachment Attachment        // of the gateway
	Dead       DeadWorkers       // by the last Observe, with Options.SkipDead
	Released   []string          // those of them that a restore leaves off

	// Reach has the next five too. None of them changes after New.
	estate   *estate.Estate
	nodes    []estate.Node
	bundle   *vault.Bundle
	reader   *reach.Reader
	renderer *config.Renderer
	noteStep func(step, text string)
	warn     func(texts []string)
	balancer apiBalancer
	diskKeys DiskKeys
	quorum   func(quorum.Reading)
	recovery *Recovery
	checks   bool
	skipDead bool
	changed  bool
	silences *Silences
	holders  []estate.Node // control plane nodes that answered when a restore was planned
	observed Seen          // by the last Observe
	view     View          // also, of a reader without Talos
	due      []string      // manifests that the planned step renews, besides Talos's own
	kept     []string      // see Kept

	unknownPhases map[string]string // by holder: why bastide does not understand its phase of etcd

	renews    bool             // that step renews Talos's own manifests
	dnsChange spread.DNSChange // what it does to the placement of CoreDNS

	// ManifestsUnread is why the last observation could not compare Talos's manifests with the cluster.
	ManifestsUnread error

	roll        roll
	registrar   *registrar
	running     running
	workersLook firstLook
	canaryLook  canaryLook
	// health.Checker.Ails; tests without a Kubernetes API have their own
	examined func(context.Context, estate.Node) health.Ailment
	marked   func(context.Context, estate.Node) (map[string]string, error) // markOn, likewise

	fresh   sync.Map // nodes that this run configured for the first time
	uuids   sync.Map // the node that last showed each machine UUID; see claimUUID
	revived sync.Map // services that this run started again
	left    sync.Map // configured nodes that were outside the private network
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
		noteStep: o.Step, recovery: o.Recovery, quorum: o.Quorum, diskKeys: o.DiskKeys,
		warn: o.Warn, checks: o.Checks, skipDead: o.SkipDead, changed: o.Changed, silences: o.Silences,
	}
	c.Reach = reach.Client{
		Estate: c.estate, Nodes: c.nodes, Bundle: c.bundle, Reader: c.reader, Renderer: renderer,
		Addresses: config.AddressesOf(o.Graph, o.Estate, netip.Addr{}), Dial: o.Dial, Limits: o.Limits.WithDefaults(),
		Note: o.Note, Command: o.Command,
	}
	c.Attachment = Attachment{c: c, recreate: o.Reattach}
	c.balancer = apiBalancer{reach: &c.Reach, rotation: o.Rotation}
	c.Drainer = c.newDrainer()
	c.registrar = &registrar{c: c, nodes: map[string]*registration{}}
	c.Edge = c.newRouter(o.Edge, o.EdgeRequest, o.Graph)
	c.examined = c.health().Ails
	c.marked = c.markOn
	if c.Reach.Note == nil {
		c.Reach.Note = func(string, string) {}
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
