package scaleway_test

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/tier"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

const (
	claim    = "pvc-0a1b2c3d-1111-4222-8333-444455556666"
	claimed  = "snapshot-0a1b2c3d-1111-4222-8333-444455556666"
	detached = "pvc-99999999-1111-4222-8333-444455556666"
)

// often is how often the SDK looks while it waits; by default every five seconds.
var often = time.Millisecond

// inhabit makes what a living cluster makes: a load balancer of the cloud
// controller in the estate's network, a volume of the storage driver on a node
// and its snapshot; and beside them the same kinds without any tie.
func (w *world) inhabit() (volume, snapshot, balancer string) {
	w.Helper()
	client := w.console()
	blocks, balancers := block.NewAPI(client), lb.NewZonedAPI(client)
	balancer = w.controllerBalancer("ours")
	if err := balancersIn(balancers, balancer, w.find("private-network/staging").CloudID); err != nil {
		w.Fatal(err)
	}
	w.controllerBalancer("nobodys")
	volume = w.volume(claim)
	w.volume(detached)
	must(instance.NewAPI(client).AttachServerVolume(&instance.AttachServerVolumeRequest{Zone: zone, ServerID: w.find("server/staging-cp-1").CloudID, VolumeID: volume,
		VolumeType: instance.AttachServerVolumeRequestVolumeTypeSbsVolume}))(w)
	snapshot = must(blocks.CreateSnapshot(&block.CreateSnapshotRequest{Zone: zone, Name: claimed, VolumeID: volume}))(w).ID
	must(blocks.WaitForSnapshot(&block.WaitForSnapshotRequest{Zone: zone, SnapshotID: snapshot, RetryInterval: &often}))(w)
	w.settled()
	return volume, snapshot, balancer
}

func balancersIn(api *lb.ZonedAPI, balancer, network string) error {
	_, err := api.AttachPrivateNetwork(&lb.ZonedAPIAttachPrivateNetworkRequest{Zone: zone, LBID: balancer, PrivateNetworkID: network})
	if err == nil {
		_, err = api.WaitForLBPN(&lb.ZonedAPIWaitForLBPNRequest{Zone: zone, LBID: balancer, RetryInterval: &often})
	}
	return err
}

// balancerOf is what a cloud controller calls a service's load balancer: the
// service's UID.
func balancerOf(service string) string {
	return fmt.Sprintf("%08x-1111-4222-8333-444455556666", crc32.ChecksumIEEE([]byte(service)))
}

func (w *world) controllerBalancer(service string) string {
	w.Helper()
	api := lb.NewZonedAPI(w.console())
	b := must(api.CreateLB(&lb.ZonedAPICreateLBRequest{Zone: zone, Name: balancerOf(service), Description: "kubernetes service " + service, Type: "LB-S",
		Tags: []string{"managed-by-scaleway-cloud-controller-manager"}, AssignFlexibleIP: scw.BoolPtr(true)}))(w)
	must(api.WaitForLb(&lb.ZonedAPIWaitForLBRequest{Zone: zone, LBID: b.ID, RetryInterval: &often}))(w)
	return b.ID
}

func (w *world) volume(name string) string {
	w.Helper()
	api := block.NewAPI(w.console())
	v := must(api.CreateVolume(&block.CreateVolumeRequest{Zone: zone, Name: name, FromEmpty: &block.CreateVolumeRequestFromEmpty{Size: 10e9}, PerfIops: scw.Uint32Ptr(5000)}))(w)
	must(api.WaitForVolume(&block.WaitForVolumeRequest{Zone: zone, VolumeID: v.ID, RetryInterval: &often}))(w)
	return v.ID
}

func (w *world) whole(ctx context.Context) *scaleway.Inventory {
	w.Helper()
	inv, err := w.cloud().WholeInventory(ctx)
	if err != nil {
		w.Fatal(err)
	}
	return inv
}

func (w *world) exists(volume string) bool {
	w.Helper()
	_, err := block.NewAPI(w.console()).GetVolume(&block.GetVolumeRequest{Zone: zone, VolumeID: volume})
	return err == nil
}

func kindsOf(items []scaleway.Item) (out []string) {
	for _, it := range items {
		out = append(out, blueprint.ID(it.Kind, it.Name))
	}
	slices.Sort(out)
	return out
}

// The prefix that addons.storage sets shows whose a volume is, even after its node is gone.
func TestVolumesAreKnownByTheirPrefix(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.volume("staging-" + claim)
	w.volume("staging-two-" + detached)
	inv := w.whole(t.Context())
	if got := kindsOf(inv.Items); !slices.Equal(got, []string{"cluster-volume/staging-" + claim}) {
		t.Errorf("the estate's: %v", got)
	}
	if len(inv.Lookalikes) != 1 || inv.Lookalikes[0].Name != "staging-two-"+detached {
		t.Errorf("lookalikes: %+v", inv.Lookalikes)
	}
}

// What the cluster made is found with the cluster dead, its load balancer goes,
// its volumes are marked before their nodes go, kept, and go when they are named.
func TestClusterMadeThingsAreTakenDown(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	volume, snapshot, balancer := w.inhabit()

	inv := w.whole(t.Context())
	var looks []string
	for _, l := range inv.Lookalikes {
		looks = append(looks, string(l.Kind)+"/"+l.Name)
	}
	slices.Sort(looks)
	if want := []string{"cluster-load-balancer/" + balancerOf("nobodys"), "cluster-volume/" + detached}; !slices.Equal(looks, want) {
		t.Errorf("lookalikes: %v, want %v", looks, want)
	}
	if len(inv.Foreign) > 0 {
		t.Errorf("foreign: %+v", inv.Foreign)
	}

	if err := w.destroy(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	if got, want := kindsOf(w.whole(t.Context()).Items), []string{"cluster-snapshot/" + claimed, "cluster-volume/" + claim}; !slices.Equal(got, want) {
		t.Fatalf("left: %v, want %v", got, want)
	}
	if _, err := lb.NewZonedAPI(w.console()).GetLB(&lb.ZonedAPIGetLBRequest{Zone: zone, LBID: balancer}); err == nil {
		t.Error("the cloud controller's load balancer is still there")
	}
	ips := must(lb.NewZonedAPI(w.console()).ListIPs(&lb.ZonedAPIListIPsRequest{Zone: zone}))(t)
	if len(ips.IPs) != 2 {
		t.Errorf("addresses of load balancers: %+v, want that of the other cluster's and the one that was kept", ips.IPs)
	}

	if err := w.destroy(t.Context(), w.cloud(), blueprint.DataVolumes); err != nil {
		t.Fatal(err)
	}
	w.wantNothingLeft()
	if w.exists(volume) {
		t.Error("the volume is still there")
	}
	if _, err := block.NewAPI(w.console()).GetSnapshot(&block.GetSnapshotRequest{Zone: zone, SnapshotID: snapshot}); err == nil {
		t.Error("the snapshot is still there")
	}
	w.wantLookalikes()
}

// wantLookalikes are left of an inhabited estate: what was never tied to it, and
// the public address that its load balancer had.
func (w *world) wantLookalikes() {
	w.Helper()
	var looks []string
	inv := w.whole(w.Context())
	for _, l := range inv.Lookalikes {
		looks = append(looks, string(l.Kind))
	}
	slices.Sort(looks)
	if want := []string{"cluster-address", "cluster-load-balancer", "cluster-volume"}; len(inv.Items) > 0 || !slices.Equal(looks, want) {
		w.Errorf("left %v, lookalikes %+v, want %v", kindsOf(inv.Items), inv.Lookalikes, want)
	}
}

// Killed at any call, a teardown never forgets whose volume it is.
func TestKilledTeardownRemembersVolumes(t *testing.T) {
	t.Parallel()
	for _, after := range []bool{false, true} {
		kills := 0
		for n := range killPoints(19, after) {
			w := newWorld(t, privateEstate(1))
			w.mustUp()
			w.inhabit()
			ctx, cancel := context.WithCancel(t.Context())
			kill, dead := killAt(n, after, cancel)
			err := w.destroy(ctx, w.cloud(kill), blueprint.DataVolumes)
			cancel()
			if !dead.Load() {
				if err != nil {
					t.Fatal(err)
				}
				break
			}
			kills++
			w.served.drain()
			if err := w.destroy(t.Context(), w.cloud(), blueprint.DataVolumes); err != nil {
				t.Fatalf("killed at %d (after: %v) and repeated: %v", n, after, err)
			}
			w.wantNothingLeft()
			if w.wantLookalikes(); t.Failed() {
				t.Fatalf("killed at %d (after: %v)", n, after)
			}
			w.close()
		}
		t.Logf("destroy of an inhabited estate: %d kills survived (after the call: %v)", kills, after)
	}
}

// A reserved address outlives the load balancer that used it.
// Nothing marks it: the Service's annotation names it, and its tags are empty.
func TestReservedAddressOfAClusterBalancerStays(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	api := lb.NewZonedAPI(w.console())
	ip := must(api.CreateIP(&lb.ZonedAPICreateIPRequest{Zone: zone}))(t)
	b := must(api.CreateLB(&lb.ZonedAPICreateLBRequest{Zone: zone, Name: balancerOf("www"), Type: "LB-S", IPIDs: []string{ip.ID},
		Tags: []string{"managed-by-scaleway-cloud-controller-manager"}, AssignFlexibleIP: scw.BoolPtr(false)}))(t)
	must(api.WaitForLb(&lb.ZonedAPIWaitForLBRequest{Zone: zone, LBID: b.ID, RetryInterval: &often}))(t)
	if err := balancersIn(api, b.ID, w.find("private-network/staging").CloudID); err != nil {
		t.Fatal(err)
	}
	w.settled()
	teardown, err := w.cloud().Teardown(w.whole(t.Context()), nil)
	if err != nil {
		t.Fatal(err)
	}
	if k := teardown.Kept; len(k) != 1 || k[0].Item.CloudID != ip.ID || k[0].With != "scw lb ip delete "+ip.ID+" zone="+zone || !strings.Contains(k[0].Why, "3.65 euros a month") {
		t.Errorf("kept: %+v", k)
	}
	if err := w.destroy(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	w.wantNothingLeft()
	if got, err := api.GetIP(&lb.ZonedAPIGetIPRequest{Zone: zone, IPID: ip.ID}); err != nil || got.LBID != nil {
		t.Errorf("the reserved address: %+v %v", got, err)
	}
}

// A load balancer that somebody renamed is kept by its cloud controller, and by a
// teardown: it is in the way and named.
func TestRenamedClusterBalancerStays(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneNode())
	w.mustUp()
	api := lb.NewZonedAPI(w.console())
	id := w.controllerBalancer("www")
	must(api.UpdateLB(&lb.ZonedAPIUpdateLBRequest{Zone: zone, LBID: id, Name: "keep-me", Tags: []string{"managed-by-scaleway-cloud-controller-manager"}}))(t)
	if err := balancersIn(api, id, w.find("private-network/staging").CloudID); err != nil {
		t.Fatal(err)
	}
	w.settled()
	wantError(t, w.destroy(t.Context(), w.cloud()), outcome.Refused, "keep-me", "in the way")
	must(api.GetLB(&lb.ZonedAPIGetLBRequest{Zone: zone, LBID: id}))(t)
}

// Every kind of trouble, once at every change, on the way down of an estate in
// which a cluster lived: nothing is left, and nothing of others is touched.
func TestEveryMutatingCallFailsOnceAroundClusterMadeThings(t *testing.T) {
	t.Parallel()
	for name, rule := range tier.Rows(6, 1, once) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, oneNode())
			w.mustUp()
			w.inhabit()
			w.afflict(rule)
			if err := w.destroy(t.Context(), w.cloud(), blueprint.DataVolumes); err != nil {
				t.Fatal(err)
			}
			w.wantNothingLeft()
			w.wantLookalikes()
		})
	}
}
