package probe

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/pem"
	"slices"
	"strings"
	"sync"

	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// lab is what the experiments of one run share. They run at the same time. Each asks for the steps that it
// needs, so a failure stops only those that depend on it.
type lab struct {
	Options
	userSession *session.Session // of the user's estate; it only reads
	file        *estate.Estate
	cloud       *scaleway.Cloud // of the user's estate; it only reads
	lock        *session.Lock
	tags        []string
	signer      ssh.Signer

	private, public, arm *variant
	endpoint             *variant                 // private, with a public endpoint
	machines             map[Set]*machine         // each is filled by one task
	running              []Experiment             // the experiments of this run
	ended                map[string]chan struct{} // by the name of an experiment
	loadedElsewhere      *sampleDatabase          // set by restore-elsewhere, if that holds
	holder               *scaleway.ProbeHolder    // set by upgrade-detached, if it could create one
	addedEntry           bool                     // set by bastion-add

	mu    sync.Mutex
	known map[string]plan.Observed
	tasks map[string]func() error
}

// variant is the probe's estate in one form: private, public, or public with arm64. A blueprint has only
// one network mode, so the experiments need several. Steps with the same ID are one resource in all forms.
type variant struct {
	*lab
	*probeSession
	estate *estate.Estate
	graph  *blueprint.Graph
}

// newLab makes no call. The probe has an SSH key of its own, which exists only in memory: if it registered
// the user's, up could come to rely on a key that the probe deletes.
func newLab(ctx context.Context, s *session.Session, file *estate.Estate, o Options, tags []string) (*lab, error) {
	l := &lab{Options: o, userSession: s, file: file, tags: tags, known: map[string]plan.Observed{},
		tasks: map[string]func() error{}}
	l.machines = map[Set]*machine{Instance: {}, ARM: {}, Private: {}, Metal: {}}
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		return nil, err
	}
	if l.signer, err = ssh.NewSignerFromKey(key); err != nil {
		return nil, err
	}
	if l.cloud, err = s.Cloud(ctx); err != nil {
		return nil, err
	}
	for place, e := range map[**variant]*estate.Estate{
		&l.private: configurable(probeEstate(file, estate.ModePrivate, Private, Metal, Database), file),
		&l.public:  configurable(probeEstate(file, estate.ModePublic, Instance), file),
		&l.arm:     probeEstate(file, estate.ModePublic, ARM),
	} {
		e.Admin.PublicKeys = []string{strings.TrimSpace(string(ssh.MarshalAuthorizedKey(l.signer.PublicKey())))}
		b := &variant{lab: l, estate: e}
		b.probeSession, err = openProbeSession(ctx, s, e, tags,
			map[string]string{door.IdentityVariable: string(pem.EncodeToMemory(block))})
		if err != nil {
			return nil, err
		}
		if b.graph, err = session.Draft(b.Estate); err != nil {
			return nil, err
		}
		*place = b
	}
	l.endpoint, err = l.private.withPublicAPI()
	return l, err
}

func (l *lab) variantFor(set Set) *variant {
	switch set {
	case Instance:
		return l.public
	case ARM:
		return l.arm
	}
	return l.private
}

// Get implements plan.Known.
func (l *lab) Get(step string) (plan.Observed, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	o, ok := l.known[step]
	return o, ok
}

// once runs a task for the first caller with that name. Later callers wait for it, and get the same error.
func (l *lab) once(name string, task func() error) error {
	l.mu.Lock()
	if l.tasks[name] == nil {
		l.tasks[name] = once.Value(task)
	}
	do := l.tasks[name]
	l.mu.Unlock()
	return do()
}

// forget drops a step whose resource was deleted, so that the teardown does not wait to see it.
func (l *lab) forget(step string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.known, step)
	delete(l.tasks, step)
}

// waitFor waits until other experiments of this run have ended.
func (l *lab) waitFor(ctx context.Context, names ...string) {
	for _, name := range names {
		select {
		case <-l.ended[name]:
		default:
			showProgress(ctx, `waiting for the test "`+name+`" to finish first`)
			<-l.ended[name]
		}
	}
}

// creationNotes say what a test waits for while a resource of some kind is created.
var creationNotes = map[blueprint.Kind]string{
	blueprint.KindImageObject:  "uploading the Talos image",
	blueprint.KindSnapshot:     "importing the Talos image",
	blueprint.KindAddress:      "reserving a private address",
	blueprint.KindGateway:      "creating a gateway",
	blueprint.KindLoadBalancer: "creating a load balancer",
	blueprint.KindPower:        "starting an Instance",
	blueprint.KindMetalServer:  "waiting for an Elastic Metal server",
	blueprint.KindPostgres:     "creating a database server",
}

// ensure creates a step's resource, and what that needs, unless this run has done so.
func (b *variant) ensure(ctx context.Context, step blueprint.Step) (plan.Observed, error) {
	if err := b.ensureDependencies(ctx, step); err != nil {
		return plan.Observed{}, err
	}
	if _, exists := b.Get(step.ID); !exists {
		showProgress(ctx, cmp.Or(creationNotes[step.Kind], "creating resources for this test"))
	}
	err := b.once(step.ID, func() error {
		seen, err := b.Apply(ctx, step, b.lab) // with the calls of up, so that only what stops up stops a set
		if err == nil {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.known[step.ID] = seen
		}
		return err
	})
	seen, _ := b.Get(step.ID)
	return seen, err
}

// ensureDependencies creates what a step needs. It always waits for all of it, so nothing is created during the
// teardown.
func (b *variant) ensureDependencies(ctx context.Context, step blueprint.Step) error {
	errs := make([]error, len(step.Needs))
	var wg sync.WaitGroup
	for i, id := range step.Needs {
		wg.Go(func() { _, errs[i] = b.ensure(ctx, b.step(id)) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (b *variant) step(id string) blueprint.Step {
	s, ok := b.graph.Step(id)
	if !ok {
		panic("probe: the blueprint has no step " + id)
	}
	return s
}

// nodeStep is a step of the node of a set.
func (b *variant) nodeStep(kind blueprint.Kind, set Set) blueprint.Step {
	return b.step(blueprint.ID(kind, nodeName(b.estate, set)))
}

// node is the node of a set.
func (b *variant) node(set Set) estate.Node {
	return nodeOf(b.estate, func(n estate.Node) bool { return n.Name == nodeName(b.estate, set) })
}

// namedStep is a step whose name is the estate's and a suffix.
func (b *variant) namedStep(kind blueprint.Kind, suffix string) blueprint.Step {
	return b.step(blueprint.ID(kind, b.estate.Name+"-"+suffix))
}

// extraStep builds a step that the blueprint lacks. It passes the name of the step to spec.
func (b *variant) extraStep(suffix string, spec func(name string) blueprint.Spec) blueprint.Step {
	name := b.estate.Name + "-" + suffix
	s := spec(name)
	return blueprint.Step{ID: blueprint.ID(s.Kind(), name), Kind: s.Kind(), Name: name, Spec: s}
}

// created are the IDs of this run's resources that an inventory has to show.
func (l *lab) created() (ids []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for step, o := range l.known {
		name, _, _ := strings.Cut(step, "/")
		kind := blueprint.Kind(name)
		goesEarlier := slices.Contains([]blueprint.Kind{blueprint.KindSecret, blueprint.KindLoadBalancer}, kind)
		if facts := kind.Facts(); facts.Layer == blueprint.LayerCloud && facts.PartOf == "" && !goesEarlier {
			ids = append(ids, o.CloudID)
		}
	}
	return ids
}

// withKey opens the probe's estate with the stored API key of a program in the cluster.
func (l *lab) withKey(ctx context.Context, program string) (*probeSession, error) {
	name := l.file.KeySecrets()[program]
	if name == "" {
		return nil, inconclusiveError("the file has no add-on " + program + ", so no key for it")
	}
	key, err := l.cloud.Identity().Key(ctx, program, name)
	if err != nil {
		return nil, err
	}
	l.Redact(key.Secret.Reveal())
	b, err := openProbeSession(ctx, l.userSession, l.private.estate, l.tags,
		map[string]string{"SCW_ACCESS_KEY": key.Access.Reveal(), "SCW_SECRET_KEY": key.Secret.Reveal()})
	if err != nil {
		return nil, err
	}
	b.Under(l.lock)
	return b, nil
}

// progressKey is the key of the function in a context that shows the progress of its experiment.
type progressKey struct{}

// showProgress shows the user what an experiment waits for.
func showProgress(ctx context.Context, text string) {
	if f, ok := ctx.Value(progressKey{}).(func(string)); ok {
		f(text)
	}
}
