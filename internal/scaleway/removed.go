package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// removed turns what is left of nodes that the file no longer asks for into
// steps that take them down. Such things are no strays then.
func (inv *Inventory) removed(g *blueprint.Graph, live *plan.Live) {
	nodes := map[string]blueprint.RemovedNode{}
	var mixed []string
	for _, it := range inv.Items {
		name := nodeOf(it.Step)
		pool, index, ours := inv.file.ParseName(name)
		if _, asked := g.ServerOf(name); !ours || asked || api.Leaving(it.Status) {
			continue
		}
		if !slices.ContainsFunc(live.Strays, it.isStray) {
			continue // it stands for something that the file asks for
		}
		if inv.ofAnother(it, name) {
			mixed = append(mixed, name)
		}
		n := nodes[name]
		n.Node, n.Pool, n.Index = name, pool, index
		n.Parts = append(n.Parts, blueprint.RemovedPart{Kind: it.Kind, Name: it.Name, CloudID: it.CloudID, Spec: it.Spec})
		nodes[name] = n
	}
	for _, name := range mixed {
		delete(nodes, name)
	}
	for name, n := range nodes {
		id := blueprint.ID(blueprint.KindRemovedNode, name)
		live.Steps[id] = plan.Observed{Step: id, Status: "not in the file", Settled: true, Spec: n}
		live.Strays = slices.DeleteFunc(live.Strays, func(s plan.Stray) bool {
			return slices.ContainsFunc(n.Parts, func(p blueprint.RemovedPart) bool { return p.Kind == s.Kind && p.CloudID == s.CloudID })
		})
	}
}

// Whole is all that a node has, except its addresses: another server can take those, and firewalls
// keep them.
func (inv *Inventory) Whole(node string) blueprint.RemovedNode {
	n := blueprint.RemovedNode{Node: node}
	n.Pool, n.Index, _ = inv.file.ParseName(node)
	for _, it := range inv.Items {
		if nodeOf(it.Step) != node || it.Kind == blueprint.KindAddress || it.Kind == blueprint.KindPublicIP || api.Leaving(it.Status) || inv.ofAnother(it, node) {
			continue
		}
		n.Parts = append(n.Parts, blueprint.RemovedPart{Kind: it.Kind, Name: it.Name, CloudID: it.CloudID, Spec: it.Spec})
	}
	return n
}

// Node returns the ID of a node's Instance, if it has one, and whether it has any resource at all.
func (inv *Inventory) Node(name string) (server string, parts bool) {
	for _, it := range inv.Items {
		if nodeOf(it.Step) != name {
			continue
		}
		parts = true
		if it.Step == serverStep(name).ID && !it.Second && !api.Leaving(it.Status) {
			server = it.CloudID
		}
	}
	return server, parts
}

// Autoscaled says whether the last up left a node's server to the autoscaler.
func (inv *Inventory) Autoscaled(node string) bool {
	id, _ := inv.Node(node)
	server, _ := inv.servers()[id].Spec.(blueprint.Server)
	return server.Autoscaled
}

// Leaving are the addresses of nodes that left the file and still have a server: those that firewalls
// name.
func (inv *Inventory) Leaving(e *estate.Estate) map[string]netip.Addr {
	out, at := map[string]netip.Addr{}, inv.Booked()
	nodes := e.Nodes()
	for _, it := range inv.Items {
		name := nodeOf(it.Step)
		pool, _, ours := e.ParseName(name)
		stays := slices.ContainsFunc(nodes, func(n estate.Node) bool { return n.Name == name })
		if !ours || stays || !e.Public() && pool != estate.ControlPlanePool || it.Second || api.Leaving(it.Status) || !slices.Contains(blueprint.Servers, it.Kind) {
			continue
		}
		address := cmp.Or(at[it.Step], at[blueprint.ID(blueprint.KindPublicIP, name)], at[blueprint.ID(blueprint.KindAddress, name)])
		if address.IsValid() {
			out[name] = address
		}
	}
	return out
}

// Unnamed are nodes whose names the file has lost. Nothing says which pool they are of.
func (inv *Inventory) Unnamed() []string {
	var out []string
	booked := inv.Booked()
	for _, it := range inv.Items {
		name := nodeOf(it.Step)
		addressed := cmp.Or(booked[blueprint.ID(blueprint.KindAddress, name)],
			booked[blueprint.ID(blueprint.KindPublicIP, name)]).IsValid()
		isNode := it.Kind == blueprint.KindServer && addressed ||
			it.Kind == blueprint.KindMetalServer && name != "" && !it.Second
		if !isNode {
			continue
		}
		if _, _, known := inv.file.ParseName(name); !known {
			out = append(out, name)
		}
	}
	return out
}

func (it Item) isStray(s plan.Stray) bool { return s.Kind == it.Kind && s.CloudID == it.CloudID }

// nodeOf is the node that a step is of; empty for steps that are of none.
func nodeOf(step string) string {
	kind, name, _ := strings.Cut(step, "/")
	if node, temporary := strings.CutSuffix(name, rescueSuffix); temporary {
		return node
	}
	switch blueprint.Kind(kind) {
	case blueprint.KindServer, blueprint.KindPrivateNIC, blueprint.KindAddress, blueprint.KindPublicIP, blueprint.KindMetalServer:
		return name
	case blueprint.KindVolume:
		return strings.TrimSuffix(name, "-ephemeral")
	}
	return ""
}

// numbered matches the end of the name that a node, or its second disk, has by default.
var numbered = regexp.MustCompile(`-\d+(-ephemeral)?$`)

// ofAnother says that a thing is tied to another node of the estate than its own
// tag names. Tags can be wrong, and no node must go by mistake.
func (inv *Inventory) ofAnother(it Item, node string) bool {
	var ties []string
	if _, _, named := inv.file.ParseName(it.Name); named || numbered.MatchString(it.Name) { // people rename things
		ties = append(ties, blueprint.ID(blueprint.KindServer, it.Name))
	}
	switch spec := it.Spec.(type) {
	case blueprint.Server:
		ties = append(append(ties, spec.Volumes...), spec.PublicIPs...)
	case blueprint.PrivateNIC:
		ties = append(ties, spec.Server, spec.Address)
	case blueprint.Volume:
		ties = append(ties, inv.servers()[it.on].Step)
	}
	return slices.ContainsFunc(ties, func(step string) bool {
		other := nodeOf(step)
		_, _, named := inv.file.ParseName(other)
		return other != "" && other != node && other != node+"-ephemeral" &&
			(named || strings.HasPrefix(other, inv.estate+"-"))
	})
}

// RemoveNode takes down what a node has at Scaleway: its server with the
// private interface, its own volumes and its booked address. Volumes of the
// cluster's storage driver are detached and stay.
func (c *Cloud) RemoveNode(ctx context.Context, inv *Inventory, node blueprint.RemovedNode) error {
	var items []Item
	for _, it := range slices.Backward(inv.Items) { // what was made last goes first
		if slices.ContainsFunc(node.Parts, func(p blueprint.RemovedPart) bool { return p.Kind == it.Kind && p.CloudID == it.CloudID }) {
			items = append(items, it)
		}
	}
	for _, it := range items {
		if it.Kind != blueprint.KindServer {
			continue
		}
		if err := c.release(ctx, it, items); err != nil && !api.NotFound(err) {
			return c.Failed(fmt.Sprintf("could not detach the volumes of the server %s", it.Name), err)
		}
	}
	for _, it := range items {
		if goesAlong(it) {
			continue
		}
		if err := c.Delete(ctx, Removal{Item: it}); err != nil {
			return err
		}
	}
	return nil
}

// release stops a server and detaches every volume that does not go with it.
func (c *Cloud) release(ctx context.Context, server Item, going []Item) error {
	c = c.in(scw.Zone(server.Zone))
	s, err := c.power(ctx, server.Name, server.CloudID, stopped)
	if err != nil {
		return err
	}
	for _, v := range s.Volumes {
		if v == nil || slices.ContainsFunc(going, func(it Item) bool { return it.CloudID == v.ID }) {
			continue
		}
		err := c.resources().Freed(ctx, func() error {
			return errOf(c.instances.DetachServerVolume(&instance.DetachServerVolumeRequest{Zone: s.Zone, ServerID: s.ID, VolumeID: v.ID},
				scw.WithContext(ctx)))
		})
		if err != nil && !api.NotFound(err) {
			return err
		}
	}
	return nil
}
