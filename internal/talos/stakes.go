package talos

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
)

// fate is how much a step takes from a node. Each includes the one before it.
type fate int

const (
	drained   fate = iota + 1 // its pods leave, and it reboots
	wiped                     // it loses its partitions for data, and keeps its user volumes
	rewritten                 // it loses its disk
	deleted                   // it loses its Kubernetes node too
)

func fateOf(a plan.Action, renewed []string) fate {
	n, removed := a.Step.Spec.(blueprint.RemovedNode)
	switch {
	case removed && a.Op == plan.Delete && (n.Runs() || n.Has(blueprint.KindVolume)):
		return deleted
	case slices.Contains(renewed, a.Step.ID):
		return rewritten
	case a.Drains():
		return drained
	}
	return 0
}

// observeStakes finds what the plan takes away, by name. It reads only the nodes that the plan disturbs.
func (c *Cluster) observeStakes(ctx context.Context, live *plan.Live, g *blueprint.Graph, cloud plan.Live, seen Seen) {
	all := plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: maps.Clone(cloud.Unreachable), Renewed: cloud.Renewed}
	all.Merge(*live)
	p := plan.Make(g, all)
	live.Stakes = map[string]plan.Stake{}
	for _, a := range p.Actions {
		if asksHealth(a, seen.known) {
			live.Stakes[a.Step.ID] = plan.Stake{Detail: c.healthLines()}
		}
	}
	actions := slices.DeleteFunc(p.Actions, func(a plan.Action) bool { return fateOf(a, cloud.Renewed) == 0 })
	if len(actions) == 0 || !seen.health.Bootstrapped() {
		return
	}
	api, err := c.Kubernetes()
	if err != nil {
		return // nor could a step change a node
	}
	defer api.Close()
	held := make([]holdings, len(actions))
	each(len(actions), atOnce, func(i int) {
		held[i] = c.holdingsOf(ctx, api, seen, actions[i].Step.Node, fateOf(actions[i], cloud.Renewed))
	})
	var gone []string // for longer than their turn
	for i, a := range actions {
		if held[i].fate >= rewritten {
			gone = append(gone, a.Step.Node)
		}
	}
	for i, a := range actions {
		stake := plan.Stake{Detail: slices.Concat(held[i].losses(), c.edgeLines(a.Step.Node, gone...), live.Stakes[a.Step.ID].Detail),
			Refusal: held[i].refusal, Remedy: advice.Say(held[i].remedy)}
		if a.Drains() && held[i].evicts && len(seen.health.alarms()) == 0 { // during an alarm, a user may be unable to delete the pod
			stake.Refusal, stake.Remedy.Text = abandoned(held[i].pods, held[i].tenants)
		}
		if err := held[i].noPods; err != nil && a.Drains() && held[i].fate == deleted && len(seen.known) > 0 {
			live.Unreachable[a.Step.ID] = "its pods could not be listed: " + err.Error()
		}
		live.Stakes[a.Step.ID] = stake
	}
}

// foresee says what a reboot or a reset takes from a node. It refuses what would stop the drain.
func (c *Cluster) foresee(ctx context.Context, n estate.Node, f fate, refusal string) ([]string, error) {
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	h := c.holdingsOf(ctx, api, c.observed, n.Name, f)
	if alone, remedy := abandoned(h.pods, h.tenants); alone != "" && (h.evicts || f == wiped) {
		return nil, outcome.Refuse(refusal, alone, remedy)
	}
	if !h.node.serves() {
		return h.losses(), nil
	}
	if !slices.ContainsFunc(c.observed.known, KubernetesNode.cordonedHere) { // a check may need the end of that cordon
		err = c.healthy(ctx, refusal)
	}
	return slices.Concat(h.losses(), c.edgeLines(n.Name), c.healthLines()), err
}

var errNoAPI = errors.New("the Kubernetes API does not answer")

// holdingsOf reads as much of a node as a fate concerns.
func (c *Cluster) holdingsOf(ctx context.Context, api *kube.Client, seen Seen, name string, f fate) holdings {
	h := holdings{fate: f}
	if i := slices.IndexFunc(seen.known, func(k KubernetesNode) bool { return k.Name == name }); i >= 0 {
		h.node = seen.known[i]
	}
	h.evicts = f == deleted || f != rewritten && h.node.Ready && len(c.nodes) > 1
	if len(seen.known) == 0 {
		h.noPods = errNoAPI
		h.noVolumes = errNoAPI
		h.noNode = errNoAPI
	} else {
		h.node.Name, h.node.item.Name = name, name // its volumes can outlast it
		h.tenants, h.noPods = c.readTenants(ctx, api)
		if h.noPods == nil {
			h.pods, h.noPods = podsOn(ctx, api, name)
		}
		h.volumes, h.noVolumes = localVolumes(ctx, api, h.node.item, h.pods)
	}
	if f > drained {
		text, err := c.activeOn(ctx, seen, h.node, name)
		h.noDisks = err
		if err == nil {
			h.disks, h.noDisks = config.StorageOf(text)
		}
		if i := slices.IndexFunc(c.nodes, func(n estate.Node) bool { return n.Name == name && n.Metal != nil }); f == rewritten && i >= 0 {
			h.disks = h.disks.OnSystemDisk()
			for _, v := range c.nodes[i].LocalVolumes() { // also if the node does not answer
				h.disks.External = append(h.disks.External, v.UserVolume())
			}
			h.refusal, h.remedy = c.unlikeLocalVolumes(name, text, true)
		}
	}
	if wanted, asked := c.renderer.Last(name); asked {
		h.wanted = wanted.Labelling()
	}
	return h
}

// activeOn is the configuration of a node, also of one that left the file.
func (c *Cluster) activeOn(ctx context.Context, seen Seen, k KubernetesNode, name string) ([]byte, error) {
	if i := slices.IndexFunc(seen.sights, func(s sight) bool { return s.node.Name == name && s.texts.active != nil }); i >= 0 {
		return seen.sights[i].texts.active, nil
	}
	if !k.Ready || len(k.InternalIPs) == 0 {
		return nil, errors.New("the node does not answer")
	}
	address, err := netip.ParseAddr(k.InternalIPs[0])
	if err != nil {
		return nil, err
	}
	s, err := c.admit(address, nil)
	if err != nil {
		return nil, err
	}
	defer s.close()
	have, err := s.configurations(ctx)
	return have.active, err
}
