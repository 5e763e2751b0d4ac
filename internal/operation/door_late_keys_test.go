//go:build soak

package operation_test

import (
	"strings"
	"testing"
	"time"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
)

// The gateway that this run has created learns the user's key only after more than a minute.
func TestBastionWithLateKeys(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	p := newPlace(t)
	p.url = p.inRegion(api.Seed{Projects: []api.SeedProject{{ID: project}}}).Access.URL
	public := p.sshKey()
	p.write("estate.yaml", strings.Replace(text(t, p.dir+"/estate.yaml"), "sshKeys: [", "sshKeys: ["+public+"] #", 1))

	s := p.open()
	ctx, held, err := s.Lock(t.Context())
	check(err)
	defer held.Release(t.Context(), nil)
	v, err := s.Survey(ctx, session.Request{})
	check(err)
	network := v.Plan().Only(func(a plan.Action) bool {
		switch a.Step.Kind {
		case blueprint.KindSSHKey, blueprint.KindVPC, blueprint.KindPrivateNetwork, blueprint.KindGatewayIP, blueprint.KindAddress,
			blueprint.KindGateway, blueprint.KindGatewayNetwork:
			return true
		}
		return false
	})
	check(operation.Env{Session: s}.Apply(ctx, &operation.Survey{Survey: v}, network, func(run.Event) {}))

	late := p.sshKey() // replaces the private key
	opened := make(chan error)
	go func() {
		_, err := s.Door(ctx, v)
		opened <- err
	}()
	select {
	case err := <-opened:
		t.Fatalf("before the bastion has the key: %v", err)
	case <-time.After(75 * time.Second):
	}

	c, err := scw.NewClient(scw.WithAPIURL(p.url), scw.WithAuth(sim.AccessKey, secret), scw.WithDefaultZone("fr-par-1"))
	check(err)
	_, err = iam.NewAPI(c).CreateSSHKey(&iam.CreateSSHKeyRequest{ProjectID: project, Name: "late", PublicKey: late})
	check(err)
	gateway, _ := v.Now().Get(blueprint.ID(blueprint.KindGateway, blueprint.GatewayName(s.Estate.Name)))
	_, err = vpcgw.NewAPI(c).RefreshSSHKeys(&vpcgw.RefreshSSHKeysRequest{GatewayID: gateway.CloudID})
	check(err)
	check(<-opened)
}
