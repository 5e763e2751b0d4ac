package cli_test

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// withShutDoor is a private estate of which only the gateway, its network and the SSH keys exist.
func withShutDoor(t *testing.T) *stage {
	s := stageOf(t, "../../test/e2e/testdata/estates/one")
	s.Setenv("TMPDIR", s.TempDir())
	opened := s.openOnDemand()
	s.applyWayIn(opened)
	s.wantBastion(false, "before any node is asked")
	s.must(opened.Close())
	return s
}

func (s *stage) applyWayIn(opened *session.Session) {
	s.Helper()
	ctx, lock, err := opened.Lock(s.Context())
	s.must(err)
	defer lock.Release(ctx, nil)

	v := s.cloudOf(opened)
	network := v.Plan().Only(func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindVPC || a.Step.Kind == blueprint.KindPrivateNetwork
	})
	for _, a := range append(network.Actions, v.Plan().OpensDoor().Actions...) {
		if a.Op != plan.Create && a.Op != plan.Update {
			continue
		}
		v.Live.Steps[a.Step.ID], err = v.Layers[blueprint.LayerCloud].Apply(ctx, a, v.Live)
		s.must(err)
	}
}

func (s *stage) cloudOf(opened *session.Session) *session.Survey {
	s.Helper()
	v, err := opened.SurveyCloud(s.Context(), session.Request{})
	s.must(err)
	return v
}

func (s *stage) wantBastion(open bool, when string) {
	s.Helper()
	at := s.region.Access
	client, err := scw.NewClient(scw.WithAPIURL(at.URL), scw.WithAuth(at.AccessKey, at.SecretKey), scw.WithDefaultZone(scw.Zone(at.Zone)))
	s.must(err)
	list, err := vpcgw.NewAPI(client).ListGateways(&vpcgw.ListGatewaysRequest{})
	s.must(err)

	want := "192.0.2.0/32"
	if open {
		want = "198.51.100.7/32"
	}
	g := list.Gateways[0]
	if len(g.BastionAllowedIPs) != 1 || g.BastionAllowedIPs[0].String() != want || !g.BastionEnabled {
		s.Errorf("%s, the bastion allows %v (enabled: %t), want %s", when, g.BastionAllowedIPs, g.BastionEnabled, want)
	}
}

func (s *stage) regionBehaves(script string) {
	s.Helper()
	answer, err := http.Post(s.region.Access.URL+"/sim/faults", "application/yaml", strings.NewReader(script))
	s.must(err)
	s.must(answer.Body.Close())
	if answer.StatusCode >= 300 {
		s.Fatal(answer.Status)
	}
}

// watchedOnDemand returns a session, and a context that ends when that has opened the way again.
func (s *stage) watchedOnDemand() (*session.Session, context.Context) {
	reopened, done := context.WithCancel(s.Context())
	s.Cleanup(done)
	plain := s.openOnDemand()
	c := plain.Config()
	c.Notice = func(text string) {
		if strings.Contains(text, "another command had shut it") {
			done()
		}
	}
	return session.New(plain.Estate, c), reopened
}

func TestShutDoorIsDriftOnlyWithoutTheSetting(t *testing.T) {
	s := withShutDoor(t)
	opened := s.openOnDemand()
	if p := s.cloudOf(opened).Plan().OpensDoor(); !p.Empty() {
		t.Errorf("a shut door is planned as %v", p.Having(plan.Update))
	}

	opened.Estate.Admin.TalosAPI = estate.TalosAPIAlways
	v := s.cloudOf(opened)
	if v.Plan().OpensDoor().Empty() {
		t.Error("with always, the shut door goes unnoticed")
	}

	s.must(opened.Admit(t.Context()))
	s.applyWayIn(opened)
	s.must(opened.Close())
	s.wantBastion(true, "with always")

	s.must(s.admittedElsewhere().Close())
	s.wantBastion(true, "after a preview of onDemand")

	up := s.admittedElsewhere()
	s.applyWayIn(up)
	s.must(up.Close())
	s.wantBastion(false, "after onDemand was applied")
}

func TestShutDoorOpensAgainForAnOverlappingCommand(t *testing.T) {
	for _, cuts := range []bool{false, true} {
		t.Run(fmt.Sprint("cuts connections: ", cuts), func(t *testing.T) {
			s := withShutDoor(t)
			s.regionBehaves(fmt.Sprintf("bastion: {cutsConnections: %t}", cuts))
			first, reopened := s.watchedOnDemand()
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			d, err := first.Door(ctx, s.cloudOf(first))
			s.must(err)

			s.must(s.admittedElsewhere().Close())
			<-reopened.Done()
			s.wantBastion(true, "after the other command")
			if _, err := d.DialContext(ctx, "tcp", "172.16.0.2:1"); !strings.Contains(fmt.Sprint(err), "the bastion says") {
				t.Errorf("the bastion does not answer for a closed port: %v", err)
			}

			interrupt()
			s.must(first.Close())
			s.wantBastion(false, "after both")
		})
	}
}

func TestTalosAPIOpensAgainForAnOverlappingCommand(t *testing.T) {
	s := stageOf(t, "../../test/e2e/testdata/estates/public")
	s.Setenv("TMPDIR", s.TempDir())
	first, reopened := s.watchedOnDemand()
	s.applyWayIn(first)
	s.must(first.Admit(t.Context()))

	s.must(s.admittedElsewhere().Close())
	<-reopened.Done()
	s.wantTalosPort(true, "after the other command")

	s.must(first.Close())
	s.wantTalosPort(false, "after both")
}

func TestShutDoorIsLeftToTheRunWithTheLock(t *testing.T) {
	s := withShutDoor(t)
	run := s.openOnDemand()
	_, err := run.Bundle()
	s.must(err)
	ctx, lock, err := run.Lock(t.Context())
	s.must(err)

	c := run.Config()
	c.Outer = run
	inner := session.New(run.Estate, c)
	s.must(inner.Admit(ctx))
	s.must(inner.Close())
	s.wantBastion(false, "after a second session of the same command")

	s.must(s.admittedElsewhere().Close())
	s.wantBastion(true, "during the run")

	lock.Release(ctx, nil)
	s.must(run.Close())
	s.wantBastion(false, "after a run that asked no node")
}

func TestShutDoorStaysShut(t *testing.T) {
	s := withShutDoor(t)
	refused := func(opened *session.Session, want string) {
		t.Helper()
		_, err := opened.Door(t.Context(), s.cloudOf(opened))
		if err == nil {
			t.Fatalf("the door opened, want %q", want)
		}
		if why, do := outcome.Explain(err); !strings.Contains(why+do.Text, want) {
			t.Errorf("the door says %q and %q, want %q", why, do.Text, want)
		}
		s.wantBastion(false, want)
		s.must(opened.Close())
	}

	support := s.openOnDemand()
	support.KeepClosed()
	refused(support, "does not open the bastion")

	mistaken := s.openOnDemand()
	mistaken.Estate.Admin.CIDRs[0].Prefix = netip.MustParsePrefix("0.0.0.0/0")
	refused(mistaken, "no valid range")

	s.regionBehaves(`http: [{method: PUT, path: "/vpc-gw/**", status: 403, body: {type: permissions_denied}}]`)
	refused(s.openOnDemand(), "VPCGatewayFullAccess")
}

func TestShutDoorWarningNamesPeople(t *testing.T) {
	s := stageOf(t, "../../test/e2e/testdata/estates/one")
	e := s.openOnDemand().Estate
	e.People = []estate.Person{{Name: "ada", Role: "reader", SSHKey: "a"}, {Name: "bob", Role: "admin", SSHKey: "b"}}
	for want, endpoint := range map[string]*estate.PublicAPI{"locks out ada": nil, "only the public endpoint to ada": {}} {
		e.Kubernetes.PublicAPI = endpoint
		got := e.Warnings().Error()
		if !strings.Contains(got, want) || strings.Contains(got, "ada, bob") || !strings.Contains(got, "gateway's API is down") {
			t.Errorf("want %q in %s", want, got)
		}
	}
}
