// Package tofu writes what exists of an estate as configuration for OpenTofu and Scaleway's official
// provider, with the import blocks that take it over. It is pure.
//
// The provider's first plan has to be empty. So an argument has the form in which the provider reads
// it back. Only the provider can judge that: run make tofu after a change here.
package tofu

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Resource is something of the estate that exists at Scaleway.
type Resource struct {
	Kind blueprint.Kind
	Step string // empty if it has none, or if another resource has it
	Name string
	ID   string
	Zone string // empty if it is regional
	Spec blueprint.Spec
	plan.Details
}

type File struct{ Name, Text string }

// Omission is a resource that is not exported.
type Omission struct {
	Kind blueprint.Kind `json:"kind"`
	Name string         `json:"name"`
	ID   string         `json:"id"`
	Why  string         `json:"why"`
}

// Configuration is an export.
type Configuration struct {
	// Files begin with the imports. If only some get written, OpenTofu stops at an import without its
	// resource, and does not create a resource a second time.
	Files     []File
	Resources int
	Omitted   []Omission
}

// Export returns the configuration of the resources that the file explains, as they are.
func Export(e *estate.Estate, g *blueprint.Graph, all []Resource) Configuration {
	x := &exporter{estate: e, graph: g, kinds: mappings(), steps: map[string]Resource{}, labels: map[string]string{},
		taken: map[string]bool{}, holders: map[netip.Addr]string{}, files: map[string]*block{}}
	exported, omitted := x.choose(all)
	for _, r := range exported {
		x.register(r)
	}
	x.provider()
	for _, r := range exported {
		x.kinds[r.Kind].write(x, r)
	}
	x.outputs()
	c := Configuration{Resources: len(x.imports.entries), Omitted: omitted}
	c.Files = []File{{"imports.tf", "# Delete this file after the first tofu apply.\n\n" + x.imports.body()}}
	for _, name := range slices.Sorted(maps.Keys(x.files)) {
		c.Files = append(c.Files, File{name + ".tf", x.files[name].body()})
	}
	c.Files = append(c.Files, File{"README.md", c.readme(e.Name, e.Dir)}, File{".gitignore", ".terraform/\n*.tfstate\n*.tfstate.*\n"})
	return c
}

type exporter struct {
	estate  *estate.Estate
	graph   *blueprint.Graph
	kinds   map[blueprint.Kind]mapping
	steps   map[string]Resource   // also those that are not exported
	labels  map[string]string     // the names in OpenTofu, by step
	taken   map[string]bool       // types with labels
	holders map[netip.Addr]string // the steps that have addresses
	files   map[string]*block
	imports block
}

// choose returns what is exported, node by node, and what is not.
func (x *exporter) choose(all []Resource) (exported []Resource, omitted []Omission) {
	store := x.estate.BucketName()
	for _, r := range append([]Resource{{Kind: blueprint.KindStore, Name: store, ID: store}}, all...) {
		claims := strings.HasPrefix(r.Step, string(r.Kind)+"/")
		if claims {
			x.steps[r.Step] = r
		}
		_, wanted := x.graph.Step(r.Step)
		switch why := reasons[r.Kind]; {
		case why == inItsOwner:
		case r.Kind == blueprint.KindPlacementGroup && r.Zone != x.estate.Home():
			omitted = append(omitted, Omission{r.Kind, r.Name, r.ID, "the provider imports placement groups only from its default zone"})
		case why == "" && claims && (wanted || r.Kind == blueprint.KindSnapshot): // volumes may come from an older image
			exported = append(exported, r)
		default:
			omitted = append(omitted, Omission{r.Kind, r.Name, r.ID, cmp.Or(why, "the file does not explain it")})
		}
	}
	slices.SortFunc(exported, x.order)
	return exported, omitted
}

func (x *exporter) order(a, b Resource) int {
	if m, n := x.node(a), x.node(b); m != n {
		return cmp.Or(len(m)-len(n), cmp.Compare(m, n)) // web-2 before web-10
	}
	switch {
	case a.Kind == b.Kind:
		return cmp.Compare(a.Step, b.Step)
	case a.Kind.Before(b.Kind):
		return -1
	}
	return 1
}

// node is the name of the node that a resource belongs to, if any.
func (x *exporter) node(r Resource) string {
	s, _ := x.graph.Step(r.Step)
	return s.Node
}

func (x *exporter) file(name string) *block {
	if x.files[name] == nil {
		x.files[name] = &block{}
	}
	return x.files[name]
}

func (x *exporter) fileOf(r Resource) *block {
	node := x.node(r)
	for _, n := range x.estate.Nodes() {
		if n.Name == node {
			return x.file("nodes-" + n.Pool)
		}
	}
	return x.file(x.kinds[r.Kind].file)
}

// resource begins the block of a resource, which the provider imports by its place and its ID.
func (x *exporter) resource(r Resource) *block { return x.resourceAt(r, x.place(r)+"/"+r.ID) }

// resourceAt is for resources that the provider imports by another ID.
func (x *exporter) resourceAt(r Resource, id string) *block {
	b := x.declare(r, x.kinds[r.Kind].resource, x.labels[r.Step], id)
	if r.Zone != x.estate.Home() && r.Kind.Facts().PartOf != blueprint.KindLoadBalancer {
		b.some("zone", r.Zone)
	}
	return b
}

// declare adds a block and its import. Some resources become more than one.
func (x *exporter) declare(r Resource, resource, label, id string) *block {
	x.imports.open("import").set("to", expr(resource+"."+label)).set("id", id)
	return x.fileOf(r).open("resource", resource, label)
}

func (x *exporter) place(r Resource) string { return cmp.Or(r.Zone, x.estate.Scaleway.Region) }

// lifecycle is a resource's last block.
func (b *block) lifecycle() *block {
	for _, e := range b.entries {
		if e.block != nil && e.block.head == "lifecycle" {
			return e.block
		}
	}
	return b.open("lifecycle")
}

// keep makes OpenTofu refuse to delete or replace a resource.
func (b *block) keep() *block {
	b.lifecycle().set("prevent_destroy", true)
	return b
}

// ignore is for arguments that the provider does not read back as they are written.
func (b *block) ignore(why string, arguments ...expr) {
	b.lifecycle().say(why).set("ignore_changes", arguments)
}

// override is for what only the import needs, and what names deprecated arguments.
func (x *exporter) override(r Resource) *block {
	f := x.file("imports_override")
	if len(f.entries) == 0 {
		f.say("This file keeps the first plan empty, and causes the warnings about deprecated attributes.").
			say("Delete it after the first tofu apply. The next apply then writes the same settings once more.")
	}
	return f.open("resource", x.kinds[r.Kind].resource, x.labels[r.Step])
}

func (x *exporter) provider() {
	f := x.file("provider")
	f.open("terraform").set("required_version", ">= 1.11").open("required_providers").
		set("scaleway", new(block).set("source", "scaleway/scaleway").set("version", "~> 2.81"))
	f.say("The API key comes from SCW_ACCESS_KEY and SCW_SECRET_KEY, or from the configuration of scw.").
		say("Unset SCW_DEFAULT_PROJECT_ID, SCW_DEFAULT_REGION and SCW_DEFAULT_ZONE: they win over this block.").open("provider", "scaleway").
		set("project_id", x.estate.Scaleway.Project).set("region", x.estate.Scaleway.Region).set("zone", x.estate.Home())
}

func (x *exporter) output(name, description string, value any) {
	x.file("outputs").open("output", name).set("description", description).set("value", value)
}

func (x *exporter) outputs() {
	nodes := &block{}
	for _, n := range x.estate.Nodes() {
		if a := blueprint.AddressOf(x.graph, n.Name); x.holders[a] != "" {
			nodes.set(quote(n.Name), x.address(a))
		}
	}
	x.output("nodes", "The address of each node", nodes)
}
