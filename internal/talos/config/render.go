// Package config renders the machine configuration of every node, checks the file and its
// patches, and compares the result with what a node has. It is pure: it reads only the files that
// the estate names.
package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/generate"
	"github.com/siderolabs/talos/pkg/machinery/config/machine"
	"github.com/siderolabs/talos/pkg/machinery/config/validation"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/mask"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// MaxSize is the largest configuration that bastide sends, in bytes. Ordinary ones have about 12
// KiB. Talos accepts gRPC messages of 32 MiB and stores the configuration on a partition of 100
// MiB.
const MaxSize = 4 << 20

// Rendered is the machine configuration of one node. Its bytes are secret.
type Rendered struct {
	Node     string
	Role     estate.Role
	Digest   string
	Warnings []string // what is allowed but probably not meant
	frozen   bool     // a node that has another one keeps that
	omitted  estate.Omitted
	filled   filled
	provider config.Provider
	older    view
	bytes    []byte
}

// Bytes is the configuration as YAML without comments. It is secret.
func (c Rendered) Bytes() []byte { return slices.Clone(c.bytes) }

// String shows nothing of the configuration.
func (c Rendered) String() string { return "machine configuration of " + c.Node + " " + c.Digest }

// Format masks every verb.
func (c Rendered) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(c.String())) }

// Renderer renders the configurations of one estate. It has read all files, so the result depends
// only on the addresses.
type Renderer struct {
	estate  *estate.Estate
	nodes   []estate.Node
	bundle  *vault.Bundle
	files   files
	secrets func() mask.Secrets
	cilium  func() cilium.Values // of its chart, which the rules of each node need
	last    sync.Map             // Rendered, by node
	pools   sync.Map             // what each pool shares, by its name and the addresses in it
}

func NewRenderer(e *estate.Estate, bundle *vault.Bundle) (*Renderer, error) {
	f, err := readFiles(e)
	if err != nil {
		return nil, err
	}
	r := &Renderer{estate: e, nodes: e.Nodes(), bundle: bundle, files: f, secrets: secretsOf(f),
		cilium: sync.OnceValue(func() cilium.Values { return cilium.ValuesOf(e) })}
	for _, path := range patchPaths(e.Talos.Patches) {
		if err := r.oversize(path, r.parsed(path)); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// StandIn is an address that nobody has (RFC 5737), for rendering before Scaleway has assigned one.
var StandIn = netip.AddrFrom4([4]byte{192, 0, 2, 1})

// Complete adds the digest of every node's configuration to a graph, once all addresses are
// known. Before that it only checks the patches, so that nothing is bought for a wrong one.
// now is what Scaleway has assigned. If it has provider IDs, a node without one gets no digest.
func (r *Renderer) Complete(g *blueprint.Graph, now Addresses) (warnings []string, err error) {
	known, instances := AddressesOf(g, r.estate, now.Gateway), now.Instances
	known.Instances, known.VLANs = instances, now.VLANs
	configs, err := r.Assumed(known)
	if err != nil {
		return nil, err
	}
	for i, c := range configs {
		for _, w := range c.Warnings {
			warnings = append(warnings, c.Node+": "+w)
		}
		if step, ok := g.Step(blueprint.ID(blueprint.KindMachine, c.Node)); ok && r.complete(r.nodes[i], known) == nil && (instances == nil || instances[c.Node] != "") {
			step.Spec = blueprint.Machine{Node: c.Node, Role: c.Role, Digest: c.Digest}
			g.Replace(step)
		}
	}
	return warnings, nil
}

// Assumed is All with stand-ins for addresses that are not known yet.
func (r *Renderer) Assumed(a Addresses) ([]Rendered, error) {
	return r.All(r.assumed(a))
}

// node is Node, with errors and warnings that may quote secrets.
func (r *Renderer) node(n estate.Node, a Addresses) (Rendered, error) {
	if err := r.complete(n, a); err != nil {
		return Rendered{}, err
	}
	d, err := r.pool(n, a)
	if err != nil {
		for _, path := range r.estate.Talos.Patches.Nodes[n.Name] {
			_, _, wrong := r.read(path)
			err = errors.Join(err, wrong)
		}
		return Rendered{}, err
	}
	rules := r.rulesWith(d.openings, n, a)
	d = d.of(n.Name, rules.sans, a.Instances[n.Name], r.wiring(n, a), n.Metal == nil && r.estate.PrefersPrivateRoute())
	if breach := rules.first(d.older); breach != nil {
		_, err := r.shared(n, a) // names the patch that does not fit this node of the pool
		return Rendered{}, cmp.Or(err, breach.refusal("the environment file", n.Name))
	}
	if d, err = r.patch(d, r.estate.Talos.Patches.Nodes[n.Name], rules); err != nil {
		return Rendered{}, err
	}
	if d, err = rules.encryptDedicated(d); err != nil {
		return Rendered{}, err
	}
	if d, err = rules.annotateUserVolumes(d); err != nil {
		return Rendered{}, err
	}
	if d, err = rules.installable(d); err != nil {
		return Rendered{}, err
	}
	if d.invalid != nil {
		return Rendered{}, together(d.complaints(n.Name, false))
	}
	d.Provider = withoutOlderHostname(d.Provider)
	d.older.Provider = withoutOlderHostname(d.older.Provider)
	out := Rendered{Node: n.Name, Role: n.Role, Warnings: append(rules.warn(d.older), d.warnings...), provider: d.Provider, older: d.older, frozen: n.Frozen}
	out.omitted = r.estate.OmittedFor(n)
	if out.bytes, err = d.text(); err != nil {
		return Rendered{}, err
	}
	if len(out.bytes) > MaxSize {
		return Rendered{}, outcome.Refuse("the machine configuration of "+n.Name+" is too large",
			fmt.Sprintf("it has %d bytes and at most %d are sent%s", len(out.bytes), MaxSize, r.largest(d, n)),
			"make its patches smaller, or deliver large manifests another way")
	}
	out.Digest = digestText(out.bytes)
	return out, nil
}

func validate(p config.Provider, mode validation.RuntimeMode) (warnings []string, err error) {
	return p.Validate(mode, validation.WithLocal())
}

// complete says whether all addresses in a node's configuration are known.
func (r *Renderer) complete(n estate.Node, a Addresses) error {
	needs := []netip.Addr{a.Nodes[n.Name]}
	if a.Name == "" {
		needs = append(needs, a.Gateway, a.API)
	} else {
		needs = append(needs, r.controlPlane(a)...)
	}
	if r.estate.Kubernetes.PublicAPI != nil && n.Role == estate.RoleControlPlane {
		needs = append(needs, a.PublicAPI)
	}
	if n.Metal != nil { // its firewall names all nodes
		needs = slices.AppendSeq(needs, maps.Values(a.Nodes))
	}
	if r.tagged(n) {
		needs = append(needs, a.VLANs[n.Name].Public) // known with the rest of it
	}
	if slices.ContainsFunc(needs, func(a netip.Addr) bool { return !a.IsValid() }) {
		return outcome.CannotTell("the machine configuration of "+n.Name+" cannot be rendered",
			"it contains addresses that are not all known yet", advice.Run(advice.Up(), "creates them first"))
	}
	return nil
}

// pool is the configuration that the nodes of a pool in one zone share. It is rendered once.
func (r *Renderer) pool(n estate.Node, a Addresses) (draft, error) {
	first := n
	if i := slices.IndexFunc(r.nodes, func(of estate.Node) bool { return of.Pool == n.Pool && of.Zone == n.Zone }); i >= 0 {
		first = r.nodes[i]
	}
	key := fmt.Sprint(n.Pool, n.Zone, r.sans(estate.RoleControlPlane, a), r.controlPlane(a)) // all addresses in it
	if first.Metal != nil {
		key += fmt.Sprint(a.Nodes) // but its firewall has more
	}
	once, _ := r.pools.LoadOrStore(key, sync.OnceValues(func() (draft, error) { return r.shared(first, a) }))
	return once.(func() (draft, error))()
}

// shared is what a node has in common with the others of its pool: all but its name, its
// address in the certificate, its provider ID and the patches for it alone.
func (r *Renderer) shared(n estate.Node, a Addresses) (draft, error) {
	base, err := r.base(n, a)
	if err != nil {
		return draft{}, fmt.Errorf("render machine configuration of %s: %w", n.Name, err)
	}
	rules := r.rules(n, a)
	rules.sans = r.sans(n.Role, a)
	d, err := r.patch(draft{Provider: base}, r.patchesOf(n), rules)
	if err != nil || d.older.Provider == nil { // a patch is wrong, the file itself, or nothing was patched
		whole, wrong := rules.draft(base, "the environment file", nil)
		if err = cmp.Or(wrong, err); err != nil {
			return draft{}, err
		}
		d = whole
	}
	d.openings = rules.openings
	d.texts = map[string][]byte{}
	for _, doc := range d.Documents() {
		if d.texts[documentName(doc)], err = encodeDocument(doc); err != nil {
			return d, err
		}
	}
	return d, nil
}

// base is the configuration before any patch.
func (r *Renderer) base(n estate.Node, a Addresses) (config.Provider, error) {
	contract, err := config.ParseContractFromVersion(r.estate.Talos.Form())
	if err != nil {
		return nil, err
	}
	in, err := generate.NewInput(r.estate.Name, a.Endpoint(), r.estate.Kubernetes.Version,
		generate.WithVersionContract(contract),
		generate.WithSecretsBundle(r.bundle.Machine()),
		generate.WithInstallImage(Installer(r.estate.Talos.Of(n))),
		generate.WithAdditionalSubjectAltNames(r.sans(n.Role, a)),
		generate.WithClusterDiscovery(false),
		generate.WithKubePrismPort(KubePrismPort),
		generate.WithAllowSchedulingOnControlPlanes(r.estate.ControlPlane.Workloads),
	)
	if err != nil {
		return nil, err
	}
	in.PodNet = []string{r.estate.Network.Pods.String()}
	in.ServiceNet = []string{r.estate.Network.Services.String()}
	role := machine.TypeWorker
	if n.Role == estate.RoleControlPlane {
		role = machine.TypeControlPlane
	}
	made, err := in.Config(role)
	if err != nil {
		return nil, err
	}
	docs := made.Clone().Documents()
	out := make([]documents.Document, 0, len(docs)+2)
	for _, d := range docs {
		if d.Kind() == hostnameKind {
			continue // replaced by one with the node's name
		}
		out = append(out, d)
	}
	r.accept(out, n)
	if err := r.overlap(out, n); err != nil {
		return nil, err
	}
	out, err = r.shape(out, contract, n, a)
	if err != nil {
		return nil, err
	}
	return container.New(out...)
}

// sans are the names and addresses in the certificates of nodes: what they are reached by through a
// tunnel that ends on this machine, and through gateway and load balancer. A node's own address is in
// its certificates, and no other node's: a new control plane node must not restart the API servers.
func (r *Renderer) sans(role estate.Role, a Addresses, own ...netip.Addr) []string {
	set := map[string]bool{"127.0.0.1": true}
	if a.Name != "" {
		set[a.Name] = true
	} else {
		set[a.Gateway.String()], set[a.API.String()] = true, true
	}
	for _, address := range own {
		set[address.String()] = true
	}
	if role == estate.RoleControlPlane {
		for _, name := range r.estate.API.Names {
			set[name] = true
		}
		if a.PublicAPI.IsValid() {
			set[a.PublicAPI.String()] = true
			set[cmp.Or(r.estate.PublicAPIName(), a.PublicAPI.String())] = true
		}
		if name := r.estate.APIName(); name != "" { // clients come by the DNS record too
			set[name] = true
		}
	}
	return slices.Sorted(maps.Keys(set))
}
