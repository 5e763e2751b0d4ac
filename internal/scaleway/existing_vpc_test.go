package scaleway

import (
	"net"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
)

// The simulated region has no VPC without routing. The scene existing-vpc plays the other refusals.
func TestAVPCWithoutRoutingIsRefused(t *testing.T) {
	t.Parallel()
	for _, routes := range []bool{false, true} {
		err := hostVPC{file: &estate.Estate{Name: "staging"}, vpc: &vpc.VPC{RoutingEnabled: routes}}.check()
		if refused := err != nil && strings.Contains(err.Error(), "routing is off"); refused == routes {
			t.Errorf("routing %t gives %v", routes, err)
		}
	}
}

func TestOnlyADefaultRouteThroughAPeeringIsRefused(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		to        string
		connector *string
		refused   bool
	}{{"0.0.0.0/0", new("peer"), true}, {"0.0.0.0/0", nil, false}, {"192.168.0.0/16", new("peer"), false}, {"::/0", new("peer"), false}} {
		_, to, _ := net.ParseCIDR(c.to)
		route := &vpc.Route{Destination: scw.IPNet{IPNet: *to}, NexthopVpcConnectorID: c.connector}
		_, err := hostVPC{file: &estate.Estate{Name: "staging"}}.checkRoutes([]*vpc.RouteWithNexthop{{Route: route}})
		if refused := err != nil && strings.Contains(err.Error(), "peering connector peer"); refused != c.refused {
			t.Errorf("%+v gives %v", c, err)
		}
	}
}
