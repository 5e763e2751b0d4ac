package cli_test

import (
	"os"
	"slices"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// With talosApi: onDemand, a command on one machine must not close the port under a run on another.
func TestTalosAPIStaysOpenForTheRunWithTheLock(t *testing.T) {
	s := stageOf(t, "../../test/e2e/testdata/estates/public")
	s.createSecurityGroups()

	run := s.admittedElsewhere()
	s.must(s.admittedElsewhere().Close()) // the run still waits for its user's answer, and has no lock
	s.wantTalosPort(false, "after a round that saw no lock")

	ctx, lock, err := run.Lock(t.Context())
	s.must(err)
	s.wantTalosPort(true, "after the run took the lock")

	s.must(s.admittedElsewhere().Close())
	s.wantTalosPort(true, "after a round during the run")

	lock.Release(ctx, nil)
	s.must(run.Close())
	s.wantTalosPort(false, "after the run")
}

func (s *stage) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *stage) openOnDemand() *session.Session {
	s.Helper()
	opened, err := session.Open(session.Config{Path: s.Env, LookupEnv: os.LookupEnv, Writes: true, Quiet: true, Command: "bastide up",
		Notice: func(text string) { s.T.Log(text) }})
	s.must(err)
	opened.Estate.Admin.TalosAPI = estate.TalosAPIOnDemand
	_, err = opened.Cloud(s.Context())
	s.must(err)
	return opened
}

// admittedElsewhere is a command that has opened Talos's API on a machine of its own. Commands of one machine know of
// each other by a file in the temporary folder.
func (s *stage) admittedElsewhere() *session.Session {
	s.Helper()
	s.Setenv("TMPDIR", s.TempDir())
	opened := s.openOnDemand()
	s.must(opened.Admit(s.Context()))
	return opened
}

func (s *stage) createSecurityGroups() {
	s.Helper()
	opened := s.openOnDemand()
	ctx, lock, err := opened.Lock(s.Context())
	s.must(err)
	v, err := opened.SurveyCloud(ctx, session.Request{})
	s.must(err)
	for _, a := range v.Plan().Actions {
		if a.Step.Kind == blueprint.KindSecurityGroup {
			_, err := v.Layers[blueprint.LayerCloud].Apply(ctx, a, v.Live)
			s.must(err)
		}
	}
	lock.Release(ctx, nil)
	s.must(opened.Close())
}

func (s *stage) wantTalosPort(want bool, when string) {
	s.Helper()
	at := s.region.Access
	client, err := scw.NewClient(scw.WithAPIURL(at.URL), scw.WithAuth(at.AccessKey, at.SecretKey), scw.WithDefaultZone(scw.Zone(at.Zone)))
	s.must(err)
	api := instance.NewAPI(client)
	groups, err := api.ListSecurityGroups(&instance.ListSecurityGroupsRequest{Name: new("scene-control-plane")})
	s.must(err)
	if len(groups.SecurityGroups) != 1 {
		s.Fatalf("the control plane has %d security groups", len(groups.SecurityGroups))
	}
	rules, err := api.ListSecurityGroupRules(&instance.ListSecurityGroupRulesRequest{SecurityGroupID: groups.SecurityGroups[0].ID})
	s.must(err)
	open := slices.ContainsFunc(rules.Rules, func(r *instance.SecurityGroupRule) bool {
		ofAdmins := r.IPRange.String() == s.estate.Admin.CIDRs[0].String()
		return ofAdmins && r.DestPortFrom != nil && *r.DestPortFrom == blueprint.TalosPort
	})
	if open != want {
		s.Errorf("%s, Talos's API is open: %t, want %t", when, open, want)
	}
}
