package scaleway_test

import (
	"context"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/sim/api"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	metalnet "github.com/scaleway/scaleway-sdk-go/api/baremetal/v3"
)

const metalServer = "metal-server/staging-edge-1"

// metalEstate has one control plane node, and a worker of Elastic Metal.
func metalEstate() *estate.Estate {
	e := publicEstate(0)
	e.ControlPlane.Count, e.ControlPlane.Ephemeral = 1, nil
	e.Pools = []estate.Pool{{Name: "edge", Count: 1, Type: "EM-A116X-SSD",
		Metal: &estate.Metal{Billing: "hourly", Disk: estate.MetalDisk{MinSize: 10 * estate.GB, Path: "/dev/sda"}}}}
	return e
}

// privateMetal is the same in a private estate.
func privateMetal() *estate.Estate {
	e := oneNode()
	e.Pools = metalEstate().Pools
	return e
}

// written stands for the step that writes a disk: it boots both systems and notes the disk.
type written struct{ *scaleway.Cloud }

func (w written) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	want := a.Step.Spec.(blueprint.MetalDisk)
	server, _ := known.Get(want.Server)
	if err := w.LetIn(ctx, known); err != nil {
		return plan.Observed{}, err
	}
	if disk, err := w.MetalBoot().Disk(ctx, server.CloudID); err != nil || !disk.Written() {
		if _, err := w.MetalBoot().Rescue(ctx, server.CloudID, []string{sshKey}); err != nil {
			return plan.Observed{}, err
		}
		for _, disk := range []string{blueprint.DiskWriting, "/dev/sda"} {
			if err := w.MetalBoot().NoteDisk(ctx, server.CloudID, blueprint.DiskNote{Path: disk}); err != nil {
				return plan.Observed{}, err
			}
		}
	}
	return plan.Observed{Step: a.Step.ID, Settled: true, Spec: want}, w.MetalBoot().Boot(ctx, server.CloudID)
}

// troubleMetal loads a fault of the only server.
func (w *world) troubleMetal(event string, params map[string]any) {
	w.Helper()
	if err := w.region.LoadFaults(fault.Script{Events: []fault.EventRule{{NodeEvent: hardware.NodeEvent{Node: "staging-edge-1", Event: event, Params: params}}}}); err != nil {
		w.Fatal(err)
	}
}

// What cannot be delivered ends the run with its reason. The next one orders again, and nothing is
// there twice.
func TestMetalIsNotDelivered(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.troubleMetal("metal-delivery-fails", map[string]any{"status": "out_of_stock"})
	wantError(t, w.up(t.Context(), w.cloud()), outcome.Failed, "metal-server staging-edge-1 did not become ready", "out of stock in fr-par-1")
	_, p, _, err := w.plan(t.Context(), w.cloud())
	if err != nil || len(p.Strays) != 1 || !strings.Contains(p.Strays[0].Why, "orders again") {
		t.Errorf("%+v, %v", p.Strays, err)
	}
	for _, a := range p.Actions {
		if a.Op != plan.Keep && a.Step.Node != "staging-edge-1" {
			t.Errorf("%s waited for the server: %s", a.Step.ID, a.Reason)
		}
	}
	w.mustUp()
	w.wantConverged()
	if err := w.raze(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	w.wantNothingLeft()
}

// An order without an operating system needs none of the fields that some of them require.
func TestFieldReport56NoOperatingSystem(t *testing.T) {
	t.Parallel()
	e := metalEstate()
	e.Pools[0].Metal.Billing = "monthly"
	w := newWorld(t, e)
	w.mustUp()
	w.wantConverged()
	metal, id := baremetal.NewAPI(w.console()), w.find(metalServer).CloudID
	s, err := metal.GetServer(&baremetal.GetServerRequest{Zone: zone, ServerID: id})
	if err != nil || s.Install != nil || s.Status != baremetal.ServerStatusReady {
		t.Errorf("%+v, %v", s, err)
	}
	protected := true
	must(metal.UpdateServer(&baremetal.UpdateServerRequest{Zone: zone, ServerID: id, Protected: &protected}))(w)
	mark := len(w.region.Requests(0))
	wantError(t, w.raze(t.Context(), w.cloud()), outcome.Refused, "staging-edge-1 is protected", "protected=false")
	if n, which := w.writes(mark); n > 0 {
		t.Errorf("%d writes: %v", n, which)
	}
}

// Before anything is ordered, bastide refuses what cannot be had or has no disk for Talos.
func TestOffersAreCheckedFirst(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*estate.Pool)
		want   string
	}{
		"unknown type":     {func(p *estate.Pool) { p.Type = "EM-Z999X-SSD" }, "fr-par-1 does not offer the type EM-Z999X-SSD with hourly billing"},
		"sold out":         {func(p *estate.Pool) { p.Type = "EM-L420E-NVME" }, "EM-L420E-NVME is out of stock"},
		"two disks match":  {func(p *estate.Pool) { p.Metal.Disk.Path = "" }, "2 disks of EM-A116X-SSD match"},
		"no third disk":    {func(p *estate.Pool) { p.Metal.Disk.Path, p.Metal.Disk.Position = "", 3 }, "metal.disk.position is 3"},
		"no disk matches":  {func(p *estate.Pool) { p.Metal.Disk.Transport = "nvme" }, "no disk of EM-A116X-SSD matches"},
		"disks too small":  {func(p *estate.Pool) { p.Metal.Disk.MinSize = 2 * estate.TB }, "no disk of EM-A116X-SSD matches"},
		"beyond the quota": {func(p *estate.Pool) { p.Count = 2 }, "your quota for EM-A116X-SSD is 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := metalEstate()
			c.change(&e.Pools[0])
			w := newWorld(t, e)
			w.seed(api.Seed{Quotas: map[string]int{"EM-A116X-SSD": 1}})
			_, p, _, err := w.plan(t.Context(), w.cloud())
			if err != nil {
				t.Fatal(err)
			}
			err = w.preflight(p).Err()
			wantError(t, err, outcome.Refused, c.want)
			if n, which := w.writes(0); n > 0 {
				t.Errorf("%d writes: %v", n, which)
			}
		})
	}
}

// Somebody stopped the server: up starts it. A node keeps its kind of server.
func TestMetalChangesByHand(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.mustUp()
	found := w.find(metalServer)
	if a := found.Spec.(blueprint.MetalServer).Address; !a.Is4() {
		t.Errorf("its address is %s", a)
	}
	must(baremetal.NewAPI(w.console()).StopServer(&baremetal.StopServerRequest{Zone: zone, ServerID: found.CloudID}))(w)
	if a := w.atRest(metalServer, func(a plan.Action) bool { return a.Reason == "it is stopped" }); a.Op != plan.Wait {
		t.Errorf("%s: %s", a.Op, a.Reason)
	}
	w.mustUp()
	w.wantConverged()
	if well := w.examine(); len(well) > 0 {
		t.Errorf("doctor found %v", well)
	}
	for disk, want := range map[string]string{"/dev/sda": "waits in its rescue system", blueprint.DiskWriting: "no disk has a complete Talos"} {
		must(w.cloud().MetalBoot().Rescue(t.Context(), found.CloudID, []string{sshKey}))(w)
		if err := w.cloud().MetalBoot().NoteDisk(t.Context(), found.CloudID, blueprint.DiskNote{Path: disk}); err != nil {
			t.Fatal(err)
		}
		if idle := w.examine()["idle-metal"]; len(idle) != 1 || !strings.Contains(idle[0], want) {
			t.Errorf("the disk is %s, doctor found %v", disk, idle)
		}
		w.mustUp()
		w.wantConverged()
	}
	other := "other"
	must(baremetal.NewAPI(w.console()).UpdateServer(&baremetal.UpdateServerRequest{Zone: zone, ServerID: found.CloudID, Name: &other}))(w)
	w.mustUp()
	w.wantConverged()
	tags := []string{}
	must(baremetal.NewAPI(w.console()).UpdateServer(&baremetal.UpdateServerRequest{Zone: zone, ServerID: found.CloudID, Tags: &tags}))(w)
	if a := w.action(metalServer); a.Op != plan.Refuse || !strings.Contains(a.Reason, "bastide:step="+metalServer) {
		t.Errorf("a server without tags: %s %s", a.Op, a.Reason)
	}
	tags = []string{"bastide:estate=staging", "bastide:step=" + metalServer, "bastide:disk=/dev/sda"}
	must(baremetal.NewAPI(w.console()).UpdateServer(&baremetal.UpdateServerRequest{Zone: zone, ServerID: found.CloudID, Tags: &tags}))(w)
	w.wantConverged()
	w.estate.Pools[0].Type, w.estate.Pools[0].Metal, w.estate.Pools[0].Disk = "PLAY2-NANO", nil, estate.Disk{Size: 20e9, IOPS: 5000}
	_, p, _, err := w.plan(t.Context(), w.cloud())
	if err != nil {
		t.Fatal(err)
	}
	if refused := p.Having(plan.Refuse); len(refused) != 1 || !strings.Contains(refused[0].Reason, "its type cannot change") {
		t.Errorf("%+v", refused)
	}
	w.estate.Pools = nil
	w.mustUp()
	w.wantConverged()
	if _, err := baremetal.NewAPI(w.console()).GetServer(&baremetal.GetServerRequest{Zone: zone, ServerID: found.CloudID}); err == nil {
		t.Error("the server of a removed node is still there")
	}
}

// A type that cannot join a private network is refused before anything is ordered.
func TestATypeWithoutPrivateNetworks(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateMetal())
	offer := map[string]any{"id": "8779d2c1-cd10-4a34-a006-cb5b1fb5cbc7", "name": "EM-A116X-SSD", "enable": true, "stock": "available",
		"subscription_period": "hourly", "disks": []map[string]any{{"capacity": 1e12, "type": "SSD"}}}
	if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{{Name: "offers", Path: "/baremetal/v1/zones/*/offers", Status: 200,
		Body: map[string]any{"offers": []any{offer}, "total_count": 1}}}}); err != nil {
		t.Fatal(err)
	}
	_, p, _, err := w.plan(t.Context(), w.cloud())
	if err == nil {
		err = w.preflight(p).Err()
	}
	wantError(t, err, outcome.Refused, "EM-A116X-SSD cannot join a private network")
	if n, which := w.writes(0); n > 0 {
		t.Errorf("%d writes: %v", n, which)
	}
}

// In a private estate, the server joins the private network. What a person undoes, the next run does again.
func TestMetalInThePrivateNetwork(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateMetal())
	w.mustUp()
	w.wantConverged()
	const nic = "private-nic/staging-edge-1"
	wired := func() blueprint.PrivateNIC { return w.find(nic).Spec.(blueprint.PrivateNIC) }
	first, server, network := wired(), w.find(metalServer).CloudID, w.find("private-network/staging").CloudID
	if first.VLAN == 0 || first.MAC == "" || first.Address != "address/staging-edge-1" {
		t.Errorf("%+v", first)
	}
	leave := func() {
		w.did(metalnet.NewPrivateNetworkAPI(w.console()).DeleteServerPrivateNetwork(
			&metalnet.PrivateNetworkAPIDeleteServerPrivateNetworkRequest{Zone: zone, ServerID: server, PrivateNetworkID: network}))
	}
	leave()
	if a := w.action(nic); a.Op != plan.Create {
		t.Errorf("%s: %s", a.Op, a.Reason)
	}
	w.mustUp()
	w.wantConverged()
	if wired().VLAN == first.VLAN {
		t.Error("the region gave it the same VLAN")
	}
	leave()
	api := baremetal.NewAPI(w.console())
	for _, o := range must(api.GetServer(&baremetal.GetServerRequest{Zone: zone, ServerID: server}))(w).Options {
		must(api.DeleteOptionServer(&baremetal.DeleteOptionServerRequest{Zone: zone, ServerID: server, OptionID: o.ID}))(w)
	}
	if a := w.action(metalServer); a.Op != plan.Update || a.Changes[0].Attribute != "private network option" {
		t.Errorf("%s: %+v", a.Op, a.Changes)
	}
	w.mustUp()
	w.wantConverged()
	w.estate.Pools = nil // the file does not say that there ever was such a server
	w.mustUp()
	w.wantConverged()
	if _, err := api.GetServer(&baremetal.GetServerRequest{Zone: zone, ServerID: server}); err == nil {
		t.Error("the server of a removed node is still there")
	}
	w.estate.Pools = metalEstate().Pools
	w.mustUp()
	if err := w.raze(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	w.wantNothingLeft()
}
