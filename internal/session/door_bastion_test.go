package session_test

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

func TestSettingsThatBlockTheDoorAreNamed(t *testing.T) {
	name := blueprint.GatewayName("staging")
	gateway := blueprint.ID(blueprint.KindGateway, name)
	address := blueprint.ID(blueprint.KindGatewayIP, name)
	link := blueprint.ID(blueprint.KindGatewayNetwork, name)
	nobody := []netip.Prefix{netip.MustParsePrefix("192.0.2.0/32")}
	working := blueprint.Gateway{BastionPort: 61000, BastionAllowed: []netip.Prefix{netip.MustParsePrefix("198.51.100.7/32")}}

	for _, c := range []struct {
		step string
		seen *plan.Observed // nil if it is missing
		want string
	}{
		{gateway, &plan.Observed{Spec: working}, ""},
		{gateway, nil, "has no gateway"},
		{gateway, &plan.Observed{Broken: "it is locked"}, "it is locked"},
		{gateway, &plan.Observed{Spec: blueprint.Gateway{}}, "is off"},
		{gateway, &plan.Observed{Spec: blueprint.Gateway{BastionPort: 61000, BastionAllowed: nobody}}, "admits nobody"},
		{gateway, &plan.Observed{Spec: blueprint.Gateway{BastionPort: 61000, BastionAllowed: nobody, ShutAtRest: true}}, ""},
		{address, nil, "has no public address"},
		{address, &plan.Observed{Broken: "it is taken"}, "it is taken"},
		{link, nil, "is not attached"},
		{link, &plan.Observed{Broken: "it failed"}, "then run the command again"},
	} {
		steps := map[string]plan.Observed{gateway: {Spec: working}, address: {}, link: {}}
		delete(steps, c.step)
		if c.seen != nil {
			steps[c.step] = *c.seen
		}

		s := session.New(&estate.Estate{Name: "staging"}, session.Config{})
		v := &session.Survey{Live: plan.Live{Steps: steps}, Inventory: &scaleway.Inventory{Items: []scaleway.Item{{Kind: blueprint.KindServer}}}}
		code := outcome.Unknown
		if c.want == "" {
			code = outcome.Done
		}
		if err := s.CheckAccess(v); outcome.CodeOf(err) != code || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want code %d with %q", c.step, err, code, c.want)
		}

		s.Estate.Network.Mode = estate.ModePublic
		if err := s.CheckAccess(v); err != nil {
			t.Errorf("want no error for a public estate, got %v", err)
		}
	}
}

func TestTheDoorOpensOnceAndLeadsThroughTheBastion(t *testing.T) {
	w := world{estatetest.OnLoopback(t)}
	w.createWayIn()

	for range 2 { // the second survey knows the bastion, and opens the door early
		s := w.Open()
		var first *door.Door
		v, err := s.Survey(w.Context(), session.Request{Amend: func(v *session.Survey) (err error) {
			first, err = s.Door(w.Context(), v)
			return err
		}})
		w.Must(err)

		second, err := s.Door(w.Context(), v)
		w.Must(err)
		w.wantBool("the door is the same", first == second, true)

		dial := s.Dialer(w.Context(), v)
		_, err = dial(w.Context(), "tcp", "172.16.0.2:1")
		w.Want("the bastion says", fmt.Sprint(err))
	}
}

func TestARejectedSSHKeyIsExplained(t *testing.T) {
	estatetest.OnLoopback(t) // only for its SSH key, which the next region does not know
	unknown := os.Getenv(door.IdentityVariable)
	w := world{estatetest.OnLoopback(t)}
	w.createWayIn()
	w.Setenv(door.IdentityVariable, unknown)

	want := func(s operation.Env, code outcome.Code, text string, stale bool) {
		t.Helper()
		v := w.cloud(s)
		_, err := s.Door(w.Context(), v)
		w.WantError(err, code, text)
		w.WantError(v.Shut, code, text)
		w.wantBool("the bastion's keys count as stale", v.StaleKeys, stale)
	}
	want(w.Open(), outcome.Unknown, "read the project's SSH keys again", true)
	want(w.Open(readOnly), outcome.Refused, "read the project's SSH keys again", true)

	w.OnlyPerson("ada", "admin")
	want(w.Open(), outcome.Unknown, "which registers it first", false)
}
