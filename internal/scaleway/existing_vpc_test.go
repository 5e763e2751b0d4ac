package scaleway

import (
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"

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
