package scaleway_test

import (
	"slices"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// A worker that left the file goes with all that is its own. A volume of the
// storage driver that it still has stays.
func TestAWorkerThatLeftTheFileIsRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(2))
	w.mustUp()
	volume := w.volume(claim)
	must(instance.NewAPI(w.console()).AttachServerVolume(&instance.AttachServerVolumeRequest{Zone: zone, ServerID: w.find("server/staging-system-2").CloudID, VolumeID: volume,
		VolumeType: instance.AttachServerVolumeRequestVolumeTypeSbsVolume}))(w)
	w.settled()
	own := w.find("volume/staging-system-2").CloudID
	w.estate.Pools[0].Count = 1
	if a := w.action("removed-node/staging-system-2"); a.Op != plan.Delete || a.Disruption != plan.Drain {
		t.Fatalf("%s, %s: %s", a.Op, a.Disruption, a.Reason)
	}
	w.mustUp()
	w.wantConverged()
	if !w.exists(volume) || w.exists(own) {
		t.Errorf("the cluster's volume is there: %v; the node's own: %v", w.exists(volume), w.exists(own))
	}
}

// What is left of a worker whose server somebody deleted goes as well.
func TestTheRestOfAWorkerIsRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(2))
	w.mustUp()
	c := w.console()
	id := w.stop(c, w.find("server/staging-system-2").CloudID)
	w.did(instance.NewAPI(c).DeleteServer(&instance.DeleteServerRequest{Zone: zone, ServerID: id}))
	w.settled()
	w.estate.Pools[0].Count = 1
	if a := w.action("removed-node/staging-system-2"); a.Op != plan.Delete || a.Disruption != plan.None {
		t.Fatalf("%s, %s: %s", a.Op, a.Disruption, a.Reason)
	}
	w.mustUp()
	w.wantConverged()
}

// A control plane node whose tag names a worker that is not in the file is no such
// worker, whatever the tag says.
func TestWrongTagsRemoveNoControlPlaneNode(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	tags := []string{blueprint.TagEstate + "staging", blueprint.TagStep + "server/staging-system-7"}
	_, err := instance.NewAPI(w.console()).UpdateServer(&instance.UpdateServerRequest{Zone: zone, ServerID: w.find("server/staging-cp-3").CloudID, Tags: &tags})
	w.did(err)
	w.settled()
	_, p, _, err := w.plan(t.Context(), w.cloud())
	w.did(err)
	if gone := p.Having(plan.Delete); len(gone) > 0 {
		t.Errorf("it removes %+v", gone)
	}
}

// Firewalls know a public worker until its server is gone, and forget it before its address is free.
func TestAPublicWorkerLeavesTheFirewallsLast(t *testing.T) {
	t.Parallel()
	const node = "staging-system-2"
	w := newWorld(t, publicEstate(2))
	w.mustUp()
	w.estate.Pools[0].Count = 1
	next := func() (plan.Action, []plan.Action) {
		inv, _, _, err := w.plan(t.Context(), w.cloud())
		w.did(err)
		w.estate.Leaving = inv.Leaving(w.estate)
		_, p, _, err := w.plan(t.Context(), w.cloud())
		w.did(err)
		return p.Having(plan.Delete)[0], p.Having(plan.Update)
	}
	if _, changes := next(); len(changes) > 0 || !w.estate.Leaving[node].IsValid() {
		t.Errorf("while it runs: leaving %v, changes %+v", w.estate.Leaving, changes)
	}
	c := w.console()
	w.did(instance.NewAPI(c).DeleteServer(&instance.DeleteServerRequest{Zone: zone, ServerID: w.stop(c, w.find("server/"+node).CloudID)}))
	w.settled()
	removal, changes := next()
	if len(changes) != 2 || !slices.Contains(removal.After, changes[0].Step.ID) || !slices.Contains(removal.After, changes[1].Step.ID) {
		t.Errorf("its address is released after %v, and these change: %+v", removal.After, changes)
	}
	w.mustUp()
	w.wantConverged()
}

// Control plane nodes that left the file go one by one. Firewalls and etcd need their addresses until then.
func TestControlPlaneNodesThatLeftTheFileAreRemoved(t *testing.T) {
	t.Parallel()
	e := privateEstate(1)
	e.ControlPlane.Count = 5
	w := newWorld(t, e)
	w.mustUp()
	address := blueprint.AddressIn(w.find("address/staging-cp-5").Spec)
	w.estate.ControlPlane.Count = 3
	inv, p, _, err := w.plan(t.Context(), w.cloud())
	w.did(err)
	if gone := p.Having(plan.Delete); len(gone) != 2 || gone[0].Step.Node != "staging-cp-5" {
		t.Errorf("it removes %+v", gone)
	}
	if at := inv.Leaving(w.estate); len(at) != 2 || at["staging-cp-5"] != address {
		t.Errorf("leaving are %v; staging-cp-5 has %s", at, address)
	}
	c := w.cloud()
	served := func() (n int) {
		all, err := c.Backends().Served(t.Context(), 0)
		w.did(err)
		for _, s := range all {
			if s.Server == address {
				n++
			}
		}
		return n
	}
	if served() != 2 {
		t.Errorf("it is behind %d ports of the load balancer, want 2", served())
	}
	w.did(c.Backends().TakeOut(t.Context(), address))
	if served() != 0 {
		t.Error("the load balancer still uses it")
	}
	w.mustUp()
	w.wantConverged()
}

func TestARenamedServerGoesWithItsNode(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	old := w.find("server/staging-system-1").CloudID
	server(func(r *instance.UpdateServerRequest) { r.Name = new("staging-system-1-old") })(w, w.console(), old)

	whole := must(w.cloud().Inventory(t.Context()))(t).Whole("staging-system-1")
	if !whole.Has(blueprint.KindServer) {
		t.Errorf("the node has only %+v", whole.Parts)
	}
}
