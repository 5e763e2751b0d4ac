package session

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"bastide/internal/addons"
	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
)

// forCluster limits the wait of destroy for an answer of the cluster, which may be broken.
const forCluster = 30 * time.Second

// tenant is the running cluster, for a destroy: it deletes what it created at Scaleway.
type tenant struct {
	session *Session // has the whole file, while destroy needs only its first lines
	layer   *addons.Layer
	failed  bool // it does not answer
}

// askCluster asks the cluster about its load balancers, if it may have something to delete at
// Scaleway. It says whether the cluster answers. Without it, destroy deletes by tags and names.
func (s *Session) askCluster(ctx context.Context, inv *scaleway.Inventory, data []string) bool {
	goes := func(k blueprint.Kind) bool {
		return k == blueprint.KindClusterBalancer || k == blueprint.KindClusterVolume && slices.Contains(data, blueprint.DataVolumes)
	}
	created := slices.ContainsFunc(inv.Items, func(it scaleway.Item) bool { return goes(it.Kind) })
	perhaps := slices.ContainsFunc(inv.Lookalikes, func(l scaleway.Lookalike) bool { return goes(l.Kind) })
	if !created && !perhaps || !inv.HasServers() || s.tenant.failed {
		return false
	}
	asking, cancel := context.WithTimeout(ctx, forCluster)
	defer cancel()
	services, err := s.services(asking, inv)
	if err != nil {
		s.tenant.failed = true
		var told *outcome.Error
		if errors.As(err, &told) {
			err = errors.New(strings.TrimSuffix(told.What+": "+told.Why, ": ")) // its advice is for an estate that stays
		}
		if created && ctx.Err() == nil {
			s.config.Notice("the cluster cannot delete what it created at Scaleway, so bastide does it: " + err.Error())
		}
		return false
	}
	reserved := map[string]bool{}
	for _, v := range services {
		reserved[v.UID] = v.Reserved
	}
	inv.Served(reserved)
	return true
}

func (s *Session) services(ctx context.Context, inv *scaleway.Inventory) ([]addons.Service, error) {
	if s.tenant.layer == nil {
		cluster, err := s.wholeCluster(ctx, inv)
		if err != nil {
			return nil, err
		}
		s.tenant.layer = &addons.Layer{API: cluster.Kubernetes, Step: s.say}
	}
	api, err := s.tenant.layer.API()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	return addons.ListServices(ctx, api)
}

// wholeCluster connects to the cluster by the whole file.
func (s *Session) wholeCluster(ctx context.Context, inv *scaleway.Inventory) (*talos.Cluster, error) {
	c := s.config
	c.Path = s.given
	c.Need, c.Writes, c.Notice = estate.Layout, false, func(string) {} // the file's warnings do not matter now
	whole, err := Open(c)
	if err != nil {
		return nil, err
	}
	whole.config.Notice, s.tenant.session = s.config.Notice, whole
	g, err := whole.graph(inv)
	if err != nil {
		return nil, err
	}
	return whole.clusterOf(ctx, &Survey{Inventory: inv, Graph: g, Live: inv.Live(g)})
}

// addCleanup lets the cluster go first in a teardown.
func (d *Teardown) addCleanup(name string) {
	step := blueprint.Step{ID: blueprint.ID(blueprint.KindCleanup, name), Kind: blueprint.KindCleanup, Name: name}
	for i := range d.Plan.Actions {
		needs := &d.Plan.Actions[i].Step.Needs
		*needs = append(*needs, step.ID)
	}
	d.Plan.Actions = slices.Insert(d.Plan.Actions, 0, plan.Action{Step: step, Op: plan.Delete, Disruption: plan.None,
		Reason: "the cluster deletes what it created at Scaleway"})
}

// cleanUp lets the cluster delete what it created. What it leaves, the next steps delete.
func (s *Session) cleanUp(ctx context.Context, d *Teardown, step string) error {
	err := s.tenant.layer.Vacate(ctx, step, slices.Contains(d.data, blueprint.DataVolumes))
	_ = s.tenant.session.Close() // the door would break with the gateway
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		s.config.Notice("the cluster did not delete all that it created at Scaleway, so bastide deletes the rest: " + err.Error())
	}
	return nil
}
