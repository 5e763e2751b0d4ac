package talos

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// observeStakes finds what the plan takes away, by name. It reads only the nodes that the plan disturbs.
func (c *Cluster) observeStakes(ctx context.Context, live *plan.Live, g *blueprint.Graph, cloud plan.Live, seen Seen) {
	all := plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: maps.Clone(cloud.Unreachable), Renewed: cloud.Renewed}
	all.Merge(*live)
	p := plan.Make(g, all)
	live.Stakes = map[string]plan.Stake{}
	for _, a := range p.Actions {
		if workload.AsksHealth(a, seen.known) {
			live.Stakes[a.Step.ID] = plan.Remarks(c.Drainer.HealthLines())
		}
	}
	scope := c.Drainer.ScopeOf(p)
	actions := slices.DeleteFunc(p.Actions, func(a plan.Action) bool { return workload.ImpactOf(a, cloud.Renewed) == 0 })
	if len(actions) == 0 || !seen.health.Bootstrapped() {
		return
	}
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return // nor could a step change a node
	}
	defer api.Close()
	held := make([]nodeStakes, len(actions))
	reach.Each(len(actions), reach.AtOnce, func(i int) {
		held[i] = c.stakesOf(ctx, api, seen, actions[i].Step.Node, workload.ImpactOf(actions[i], cloud.Renewed))
	})
	var gone []string // for longer than their turn
	for i, a := range actions {
		if held[i].Impact >= workload.Rewritten {
			gone = append(gone, a.Step.Node)
		}
	}
	forecast := c.Edge.Forecast(ctx, api)
	for i, a := range actions {
		held[i].Scope = scope
		forVisitors := forecast.Without(a.Step.Node, held[i].StoppingPods(), gone...)
		stake := plan.Join(held[i].Losses(), forVisitors, live.Stakes[a.Step.ID])
		stake.Refusal = held[i].refusal
		stake.Remedy = held[i].remedy
		if a.Drains() && held[i].Evicts && len(seen.health.Alarms()) == 0 {
			// during an alarm, a user may be unable to delete the pod
			stake.Refusal, stake.Remedy = held[i].Abandoned()
		}
		if err := held[i].PodsErr; err != nil && a.Drains() && held[i].Impact == workload.Deleted && len(seen.known) > 0 {
			live.Unreachable[a.Step.ID] = "its pods could not be listed: " + err.Error()
		}
		live.Stakes[a.Step.ID] = stake
	}
}

// foresee says what a reboot or a reset takes from a node. It refuses what would stop the drain.
func (c *Cluster) foresee(ctx context.Context, n estate.Node, f workload.Impact, refusal string) (plan.Stake, error) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return plan.Stake{}, err
	}
	defer api.Close()
	h := c.stakesOf(ctx, api, c.observed, n.Name, f)
	if alone, remedy := h.Abandoned(); alone != "" && (h.Evicts || f == workload.Wiped) {
		return plan.Stake{}, outcome.Refuse(refusal, alone, remedy)
	}
	if !workload.Serves(h.Node) {
		return h.Losses(), nil
	}
	if !slices.ContainsFunc(c.observed.known, kube.Node.CordonedHere) { // a check may need the end of that cordon
		err = c.Drainer.Healthy(ctx, refusal)
	}
	forVisitors := c.Edge.Forecast(ctx, api).Without(n.Name, h.StoppingPods())
	return plan.Join(h.Losses(), forVisitors, plan.Remarks(c.Drainer.HealthLines())), err
}

// nodeStakes are what a node has to lose, by Kubernetes's word and by its Talos configuration.
type nodeStakes struct {
	workload.Contents
	refusal string // why its local volumes would not outlast a new installation
	remedy  advice.Advice
}

// stakesOf reads as much of a node as an impact concerns.
func (c *Cluster) stakesOf(
	ctx context.Context, api *kube.Client, seen Seen, name string, f workload.Impact,
) nodeStakes {
	h := nodeStakes{Contents: c.Drainer.ReadContents(ctx, api, seen.known, name, f)}
	if f > workload.Drained {
		var disks config.Storage
		text, err := c.activeOn(ctx, seen, h.Node, name)
		if err == nil {
			disks, err = config.StorageOf(text)
		}
		if n, inFile := c.Reach.Node(name); inFile && n.Metal != nil && f == workload.Rewritten {
			disks = disks.OnSystemDisk()
			for _, v := range n.LocalVolumes() { // also if the node does not answer
				disks.External = append(disks.External, v.UserVolume())
			}
			h.refusal, h.remedy = c.unlikeLocalVolumes(name, text, true)
		}
		h.Disks = disksOf(disks)
		h.DisksErr = err
		h.MayHaveUserVolumes = err != nil && userVolumes{c}.mayHaveUserVolumes(seen, h.Node, name, f)
		if reach.Code(err) == codes.Unavailable { // the details of the connection would only bury the question
			h.DisksErr = errors.New("the node does not answer")
		}
	}
	var wanted config.Labelling
	if rendered, inFile := c.renderer.Last(name); inFile {
		wanted = rendered.Labelling()
	}
	h.Labelling = workload.Labelling{
		Labels: wanted.Labels, OwnedLabels: constants.AnnotationOwnedLabels,
		Taints: wanted.Taints, OwnedTaints: constants.AnnotationOwnedTaints,
		Prefixes: []string{constants.K8sExtensionPrefix, constants.LabelNodeRoleControlPlane, estate.LocalLabelPrefix},
	}
	return h
}

func disksOf(s config.Storage) workload.Disks {
	return workload.Disks{System: s.System, Directories: s.Directories, Partitions: s.Partitions, External: s.External,
		MountPoint: constants.UserVolumeMountPoint}
}

// activeOn is the configuration of a node, also of one that left the file.
func (c *Cluster) activeOn(ctx context.Context, seen Seen, k kube.Node, name string) ([]byte, error) {
	i := slices.IndexFunc(seen.sights, func(s sight) bool { return s.node.Name == name && s.texts.Active != nil })
	if i >= 0 {
		return seen.sights[i].texts.Active, nil
	}
	if !k.Ready || len(k.InternalIPs) == 0 {
		return nil, errors.New("the node does not answer")
	}
	return configurationAt(ctx, c, k.InternalIPs[0])
}
