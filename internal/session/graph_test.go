package session

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/vault"
)

func TestChangedNetworkRangeIsRefused(t *testing.T) {
	live := netip.MustParsePrefix("172.16.0.0/22")
	inv := &scaleway.Inventory{Items: []scaleway.Item{{Step: "private-network/staging", Spec: blueprint.PrivateNetwork{Name: "staging", CIDR: live}}}}
	for file, refused := range map[string]bool{"172.16.0.0/22": false, "172.16.0.0/20": true, "10.0.0.0/22": true} {
		s := &Session{Estate: &estate.Estate{Name: "staging", Network: estate.Network{CIDR: estate.Prefix{Prefix: netip.MustParsePrefix(file)}}}}
		err := s.checkRange(inv)
		if refused != (outcome.CodeOf(err) == outcome.Refused) {
			t.Errorf("%s: %v", file, err)
		}
		if refused && !strings.Contains(err.Error(), "write cidr: 172.16.0.0/22 in the file again") {
			t.Errorf("the fix is missing: %v", err)
		}
	}
}

func TestChangedNetworkModeIsRefused(t *testing.T) {
	made := map[string]scaleway.Item{
		estate.ModePrivate: {Step: "private-network/staging", Spec: blueprint.PrivateNetwork{Name: "staging"}},
		estate.ModePublic:  {Step: "security-group/staging-control-plane", Spec: blueprint.SecurityGroup{}},
	}
	for was, it := range made {
		for file := range made {
			s := &Session{Estate: &estate.Estate{Name: "staging", Network: estate.Network{Mode: file}}}
			if err := s.checkRange(&scaleway.Inventory{Items: []scaleway.Item{it}}); (was != file) != (outcome.CodeOf(err) == outcome.Refused) {
				t.Errorf("from %s to %s: %v", was, file, err)
			}
		}
	}
}

// The file's type has another processor, and the disk cannot boot there: the server keeps its type, and the
// user gets the command that replaces it. While it is replaced, the file counts.
func TestAnotherProcessorNeedsAnotherNode(t *testing.T) {
	inv := &scaleway.Inventory{Items: []scaleway.Item{{Kind: blueprint.KindServer, Step: "server/staging-cp-1", Zone: "fr-par-1", Spec: blueprint.Server{Type: "PLAY2-NANO"}}}}
	for _, c := range []struct {
		replace []string
		kind    string
		advice  int
	}{{nil, "PLAY2-NANO", 1}, {[]string{"staging-cp-1"}, "BASIC2-A2C-4G", 0}} {
		s := &Session{config: Config{Path: "envs/staging"}, Estate: &estate.Estate{Name: "staging",
			Scaleway:     estate.Scaleway{Region: "fr-par", Zones: []string{"fr-par-1"}},
			Network:      estate.Network{CIDR: estate.Prefix{Prefix: netip.MustParsePrefix("172.16.0.0/22")}},
			ControlPlane: estate.ControlPlane{Count: 1, Type: "BASIC2-A2C-4G"}}}
		s.config.LookupEnv = func(string) (string, bool) { return "", false }
		v, err := s.Around(inv, Request{Replace: c.replace})
		if err != nil {
			t.Fatal(err)
		}
		step, _ := v.Graph.Step("server/staging-cp-1")
		if have := step.Spec.(blueprint.Server).Type; have != c.kind {
			t.Errorf("replacing %v: the type is %s", c.replace, have)
		}
		if have := moves(v.Estate); len(have) != c.advice || c.advice > 0 && !strings.HasSuffix(have[0], ": bastide node replace ENV staging-cp-1") {
			t.Errorf("replacing %v: %q", c.replace, have)
		}
		s.Estate.Talos.Snapshot = "mine"
		if _, err := s.Around(inv, Request{Replace: c.replace}); (outcome.CodeOf(err) == outcome.Refused) != (c.advice > 0) {
			t.Errorf("replacing %v with a snapshot for one processor: %v", c.replace, err)
		}
	}
}

// destroy connects to the cluster with such a survey.
func TestASurveyWithoutACloudGetsItsCluster(t *testing.T) {
	e, err := estate.Load("../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := vault.Generate(e.Talos.Version, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	s := &Session{Estate: e}
	if _, err := s.NewCluster(t.Context(), &Survey{Estate: e, Graph: &blueprint.Graph{}, Inventory: &scaleway.Inventory{}}, bundle); err != nil {
		t.Error(err)
	}
}
