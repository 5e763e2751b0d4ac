package talos

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	configres "github.com/siderolabs/talos/pkg/machinery/resources/config"
	"github.com/siderolabs/talos/pkg/machinery/role"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
	"bastide/internal/vault"
)

// authorize fails the test if a reader asks for what Talos keeps from it. what is a method, or the type of a resource.
func (n *fakeNode) authorize(ctx context.Context, what string) error {
	p, _ := grpcpeer.FromContext(ctx)
	info, _ := p.AuthInfo.(credentials.TLSInfo)
	shown := info.State.PeerCertificates
	open := []string{"Version", "ServiceList", "Processes", "SystemStat", "EtcdStatus", "EtcdMemberList", "EtcdAlarmList", "Get"}
	if len(shown) == 0 || !slices.Contains(shown[0].Subject.Organization, string(role.Reader)) || slices.Contains(open, what) ||
		(strings.HasSuffix(what, ".talos.dev") && what != configres.MachineConfigType) {
		return nil
	}
	n.farm.t.Errorf("a reader asked %s for %s", n.name, what)
	return status.Error(codes.PermissionDenied, "not authorized")
}

// asReader is a new process of a reader whose credentials come from a bundle. base is optional.
func (s *scene) asReader(of *vault.Bundle, base *estate.Estate) *scene {
	s.t.Helper()
	c, first := of.Issue(estate.Person{Name: "ci", Role: estate.PersonReader, Talos: new(true)}, vault.Access{}, time.Now())
	standIn, second := vault.StandIn(s.estate.Talos.Version, time.Now())
	g, third := blueprint.Build(s.estate, nil, nil)
	if err := errors.Join(first, second, third); err != nil {
		s.t.Fatal(err)
	}
	var err error
	s.graph = g
	s.cluster, err = New(Options{Estate: s.estate, Bundle: standIn, Reader: &reach.Reader{Identity: c, Base: base, BaseGraph: g}, Graph: g,
		Dial:   s.farm.dial,
		Limits: quick})
	if err != nil {
		s.t.Fatal(err)
	}
	if _, err := s.cluster.Renderer().Complete(g, config.Addresses{Gateway: netip.MustParseAddr("203.0.113.7")}); err != nil {
		s.t.Fatal(err)
	}
	return s
}

// planned are the actions by step.
func (s *scene) planned() map[string]plan.Action {
	s.t.Helper()
	live, err := s.observe()
	if err != nil {
		s.t.Fatal(err)
	}
	out := map[string]plan.Action{}
	for _, a := range plan.Make(s.graph, live).Actions {
		out[a.Step.ID] = a
	}
	return out
}

func TestReader(t *testing.T) {
	t.Parallel()
	const first = "machine/staging-cp-1"
	s := newScene(t).up()
	before := len(s.farm.changes())
	base := *s.estate
	expect := func(when string, want map[string]plan.Op) map[string]plan.Action {
		t.Helper()
		got := s.planned()
		for id, op := range want {
			if got[id].Shown() != op {
				t.Errorf("%s: %s is %s (%s), want %s", when, id, got[id].Shown(), got[id].Reason, op)
			}
		}
		return got
	}

	s.asReader(s.bundle, nil)
	expect("as in the file",
		map[string]plan.Op{first: plan.NotCompared, etcdUp: plan.Keep, "etcd-members/staging": plan.Keep, "machine/staging-system-1": plan.Create})
	if err := s.apply("machine/staging-system-1"); !errors.Is(err, reach.ErrReader) {
		t.Errorf("a reader configures a node in maintenance: %v", err)
	}

	// Only the earlier file shows a patch. The difference and its cost are then an admin's.
	admin := s.change(immediate).planned()[first]
	s.asReader(s.bundle, nil)
	expect("with a patch", map[string]plan.Op{first: plan.NotCompared})
	s.asReader(s.bundle, &base)
	got := expect("with the earlier file", map[string]plan.Op{first: plan.Update})[first]
	if len(admin.Detail) == 0 || !slices.Equal(got.Detail, admin.Detail) || got.Disruption != admin.Disruption || len(got.Uncompared) == 0 {
		t.Errorf("a reader sees\n%+v\nan admin\n%+v", got, admin)
	}
	if c := got.Changes; len(c) != 1 || c[0].Have != another || c[0].Want != asInFile {
		t.Errorf("the plan shows digests of the stand-in: %+v", c)
	}

	// The kubelet tells its version, which is part of the configuration.
	s.asReader(s.bundle, nil)
	live := plan.Live{Steps: cloud(s.estate)}
	seen := s.cluster.Look(t.Context(), live)
	seen.known = []kube.Node{
		{Name: "staging-cp-1", Ready: true, KubeletVersion: "v1.36.2"}, {Name: "staging-cp-2", Ready: true, KubeletVersion: "v1.36.3"},
	}
	s.cluster.assumeConfigurations(seen)
	live, err := s.cluster.interpret(t.Context(), s.graph, live, seen)
	old, current := live.Steps[first].Detail, live.Steps["machine/staging-cp-2"].Detail
	if !strings.Contains(strings.Join(old.Texts(), " "), "v1.36.2") || len(current) > 0 {
		t.Errorf("an old kubelet: %q, a current one: %q, %v", old, current, err)
	}

	s.farm.with("staging-cp-2", func(n *fakeNode) { n.state = reach.Unreachable })
	s.asReader(s.bundle, nil)
	expect("a member is down", map[string]plan.Op{"machine/staging-cp-2": plan.Unknown, first: plan.NotCompared, "etcd-members/staging": plan.Wait})

	stranger, err := talostest.OtherBundle()
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.asReader(stranger, nil).observe()
	s.refuses(err, outcome.Refused, "your credentials from "+stranger.Fingerprint(), "folder people")
	if len(s.farm.changes()) != before {
		t.Errorf("a reader changed a node: %q", s.farm.changes()[before:])
	}
}
