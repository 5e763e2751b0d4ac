package scaleway_test

import (
	"context"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// What a plan says about another type works: a server stops for it and starts again, and the load
// balancer is moved by its own call.
func TestTheWayToAnotherType(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	w.estate.Pools[0].Type, w.estate.API.LoadBalancer, w.estate.Network.Gateway.Type = "PLAY2-NANO", "LB-GP-M", "VPC-GW-M"
	if a := w.action("server/staging-system-1"); a.Op != plan.Update || a.Disruption != plan.Reboot || a.Lane != plan.Rebooting {
		t.Errorf("%s, %s: %s", a.Op, a.Disruption, a.Reason)
	}
	balancer := w.find("load-balancer/staging-api")
	if a := w.action("load-balancer/staging-api"); a.Op != plan.Refuse || !strings.Contains(a.Reason, "scw lb lb migrate "+balancer.CloudID+" type=LB-GP-M zone=fr-par-1") {
		t.Errorf("%s: %s", a.Op, a.Reason)
	}
	gateway := w.find("gateway/staging-gateway")
	if a := w.action("gateway/staging-gateway"); a.Op != plan.Refuse ||
		!strings.Contains(a.Reason, "scw vpc-gw gateway upgrade "+gateway.CloudID+" type=VPC-GW-M zone=fr-par-1") {
		t.Errorf("%s: %s", a.Op, a.Reason)
	}
	must(vpcgw.NewAPI(w.console()).UpgradeGateway(&vpcgw.UpgradeGatewayRequest{GatewayID: gateway.CloudID, Type: scw.StringPtr("VPC-GW-M")}))(t)
	must(lb.NewZonedAPI(w.console()).MigrateLB(&lb.ZonedAPIMigrateLBRequest{LBID: balancer.CloudID, Type: "LB-GP-M"}))(t)
	id := w.find("server/staging-system-1").CloudID
	w.mustUp()
	w.wantConverged()
	if now := w.find("server/staging-system-1"); now.CloudID != id || now.Spec.(blueprint.Server).Type != "PLAY2-NANO" {
		t.Errorf("%+v is not the same server with another type", now)
	}
}

// After a kill at any change, the next run starts the server with its type and its group.
func TestKilledWhileAServerChangesItsType(t *testing.T) {
	t.Parallel()
	for n := int64(1); ; n++ {
		w := newWorld(t, privateEstate(1))
		w.mustUp()
		w.estate.Pools[0].Type = "PLAY2-NANO"
		ctx, cancel := context.WithCancel(t.Context())
		kill, dead := killAt(n, true, cancel)
		err := w.up(ctx, w.cloud(kill))
		cancel()
		if !dead.Load() {
			if err != nil || n < 5 {
				t.Errorf("%d kills, then %v", n, err)
			}
			return
		}
		w.settled()
		w.mustUp()
		w.wantConverged()
	}
}
