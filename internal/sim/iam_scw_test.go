//go:build cluster || soak

package sim_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	iamapi "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	file "bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/sim"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// terminal pipes scripts to a plain sh that has scw, and only the two variables of the README.
type terminal struct {
	*testing.T
	estate        *file.Estate
	access        sim.Access
	people        *iamapi.API
	url           string
	calls, refuse atomic.Int32 // of the last script; the number of the one that is refused
	hideLimit     atomic.Bool  // the security settings are refused
	noDenials     atomic.Bool  // a deny rule is refused
}

func newTerminal(t *testing.T) *terminal {
	t.Helper()
	e, err := file.Load("../estate/testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s := &terminal{T: t, estate: e, access: start(t)}
	e.Addons.CloudController.Enabled = new(true)
	e.Addons.Storage.Enabled = new(true)
	e.Scaleway.Project = s.access.Project
	region, err := url.Parse(s.access.URL)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(region)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// After each command scw also asks when the caller's key expires, and for /metadata. It needs neither answer.
		// The script also goes on without the security settings.
		limit := strings.HasSuffix(r.URL.Path, "/security-settings")
		needed := !limit && !strings.HasSuffix(r.URL.Path, s.access.AccessKey) && r.URL.Path != "/metadata"
		if limit && s.hideLimit.Load() || needed && s.calls.Add(1) == s.refuse.Load() {
			http.Error(w, "refused", http.StatusForbidden)
			return
		}
		body, _ := io.ReadAll(r.Body)
		if s.noDenials.Load() && bytes.Contains(body, []byte(`"deny":true`)) {
			http.Error(w, "no deny rules", http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	sdk, err := scw.NewClient(scw.WithAPIURL(s.access.URL), scw.WithAuth(s.access.AccessKey, s.access.SecretKey),
		scw.WithDefaultOrganizationID(s.access.Project))
	if err != nil {
		t.Fatal(err)
	}
	s.url = server.URL
	s.people = iamapi.NewAPI(sdk)
	return s
}

// needs returns an application without its denial, which not every scw can write.
func (s *terminal) needs(suffix string) iam.Application {
	a := s.whole(suffix)
	a.Denied = iam.Grant{}
	return a
}

func (s *terminal) whole(suffix string) iam.Application {
	all := iam.Needed(s.estate)
	return all[slices.IndexFunc(all, func(a iam.Application) bool { return a.Name == s.estate.Name+"-"+suffix })]
}

func (s *terminal) pipe(script string, more ...string) (string, error) {
	s.calls.Store(0)
	cmd := exec.CommandContext(s.Context(), "sh")
	cmd.Dir = s.TempDir()
	cmd.Stdin = strings.NewReader(script)
	cmd.Env = append(more, "SCW_ACCESS_KEY="+s.access.AccessKey, "SCW_SECRET_KEY="+s.access.SecretKey, "SCW_API_URL="+s.url,
		"SCW_DISABLE_CHECK_VERSION=true", "HOME="+cmd.Dir, "PATH="+filepath.Dir(program.Need(s.T, "scw"))+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// gives runs the script of some applications, and checks its summary.
func (s *terminal) gives(want string, newKey bool, of ...iam.Application) {
	s.Helper()
	out, err := s.pipe(iam.Script(s.estate, of, newKey))
	if err != nil {
		s.Fatalf("%v:\n%s", err, out)
	}

	if _, summary, _ := strings.Cut("\n"+out, "\ndone: "); !strings.Contains(summary, want) {
		s.Fatalf("want a summary with %q:\n%s", want, out)
	}
}

// has checks that an application has one policy with its rights and the kept rules, and so many keys.
func (s *terminal) has(a iam.Application, keys int, kept ...iam.Rule) {
	s.Helper()
	wanted := append(a.Rules(), kept...)
	apps, err := s.people.ListApplications(&iamapi.ListApplicationsRequest{})
	if err != nil {
		s.Fatal(err)
	}
	own := slices.DeleteFunc(apps.Applications, func(v *iamapi.Application) bool { return v.Name != a.Name })
	if len(own) != 1 || int(own[0].NbAPIKeys) != keys {
		s.Fatalf("%s: want one with %d keys, got %+v", a.Name, keys, own)
	}
	policies, err := s.people.ListPolicies(&iamapi.ListPoliciesRequest{ApplicationIDs: []string{own[0].ID}})
	if err != nil || len(policies.Policies) != 1 {
		s.Fatalf("%s: %v, %+v", a.Name, err, policies)
	}
	rules, err := s.people.ListRules(&iamapi.ListRulesRequest{PolicyID: policies.Policies[0].ID})
	if err != nil || len(rules.Rules) != len(wanted)+min(len(a.Organization), 1) {
		s.Fatalf("%s: %v, %+v", a.Name, err, rules)
	}
	for i, want := range wanted {
		r := rules.Rules[i]
		if r.ProjectIDs == nil || !slices.Equal(*r.ProjectIDs, []string{a.Project}) || !slices.Equal(*r.PermissionSetNames, want.Sets) ||
			r.Condition != want.Condition {
			s.Errorf("%s: the rule gives %v in %v, if %q", a.Name, r.PermissionSetNames, r.ProjectIDs, r.Condition)
		}
	}
}

// The script replaces its own condition when the file gets another secret.
func TestScriptFollowsTheSecretsOfTheFile(t *testing.T) {
	s := newTerminal(t)
	s.estate.Addons.SecretsKey = &file.SecretsKey{Namespace: "apps", Name: "scaleway"}
	s.gives("new API key in the secret staging-secrets\nThe secrets are in", false, s.needs("secrets"))
	s.estate.Services.Secrets = append(s.estate.Services.Secrets, file.SecretContainer{Name: "app/mail"})
	s.gives("set its permissions, and kept its API key", false, s.needs("secrets"))
	s.has(s.needs("secrets"), 1)
}

func TestScriptCreatesWhatIsMissingAndSetsRights(t *testing.T) {
	s := newTerminal(t)
	all := []iam.Application{s.needs("ci"), s.needs("storage")}
	if tier.Pick(false, false, true) {
		all = nil
		for _, a := range iam.Needed(s.estate) {
			all = append(all, s.needs(strings.TrimPrefix(a.Name, "staging-")))
		}
	}
	before := slices.Clone(all)
	for i := range before {
		before[i].Grants = []iam.Grant{{Set: "VPCReadOnly"}}
	}
	s.gives("staging-storage: created it, gave it a new policy, and stored a new API key", false, before...)
	s.gives("staging-ci: set its permissions, and kept its API key", false, all...)
	for _, a := range all {
		s.has(a, 1)
	}
}

func TestScriptFitsTheLimitOfTheOrganization(t *testing.T) {
	s := newTerminal(t)
	if _, err := s.people.UpdateOrganizationSecuritySettings(&iamapi.UpdateOrganizationSecuritySettingsRequest{
		MaxAPIKeyExpirationDuration: &scw.Duration{Seconds: 30 * 86400}}); err != nil {
		t.Fatal(err)
	}
	apps := []iam.Application{s.needs("storage")}
	s.gives("Your organization limits new keys to 30 days", false, apps...)
	s.gives("kept its API key", false, apps...)
	s.has(apps[0], 1)

	s.hideLimit.Store(true)
	out, err := s.pipe(iam.Script(s.estate, apps, true))
	if err == nil || !strings.Contains(out, "could not be read") || !strings.Contains(out, "add --days") {
		t.Fatalf("%v: %s", err, out)
	}
	s.gives("new API key", true, iam.Within(29, apps)...)
	s.has(apps[0], 2)
}

func TestScriptKeepsAConditionOfAPolicy(t *testing.T) {
	s := newTerminal(t)
	a := s.needs("ci")
	s.gives("new policy", false, a)
	policies, err := s.people.ListPolicies(&iamapi.ListPoliciesRequest{PolicyName: &a.Name})
	if err != nil || len(policies.Policies) != 1 {
		t.Fatalf("%v, %+v", err, policies)
	}
	id := policies.Policies[0].ID
	sets := a.Sets()
	rule := iamapi.RuleSpecs{PermissionSetNames: &sets, ProjectIDs: &[]string{a.Project}, Condition: "request.ip == '198.51.100.7'"}
	if _, err := s.people.SetRules(&iamapi.SetRulesRequest{PolicyID: id, Rules: []*iamapi.RuleSpecs{&rule}}); err != nil {
		t.Fatal(err)
	}
	s.gives("did NOT set its permissions", false, a)
	if rules, err := s.people.ListRules(&iamapi.ListRulesRequest{PolicyID: id}); err != nil || rules.Rules[0].Condition != rule.Condition {
		t.Errorf("the condition is gone: %v, %+v", err, rules)
	}
}

func TestScriptGivesAWorkingKeyWithoutItsDenial(t *testing.T) {
	s := newTerminal(t)
	s.noDenials.Store(true)
	s.gives("could NOT write the rule that denies it InstancesServerDelete, and stored a new API key", false, s.whole("storage"))
	s.has(s.needs("storage"), 1)
}

func TestScriptAddsTheDenialToAnOlderKey(t *testing.T) {
	s := newTerminal(t)
	if help, _ := s.pipe("scw iam policy create --help"); !strings.Contains(help, ".deny") {
		t.Skip("this scw is older than 2.65.2")
	}
	a := s.whole("storage")
	denies := func() {
		t.Helper()
		policies, err := s.people.ListPolicies(&iamapi.ListPoliciesRequest{PolicyName: new(a.Name + "-deny")})
		if err != nil || len(policies.Policies) != 1 || policies.Policies[0].ApplicationID == nil {
			t.Fatalf("%v, %+v", err, policies)
		}
		rules, err := s.people.ListRules(&iamapi.ListRulesRequest{PolicyID: policies.Policies[0].ID})
		if err != nil || len(rules.Rules) != 1 || !rules.Rules[0].Deny || (*rules.Rules[0].PermissionSetNames)[0] != "InstancesServerDelete" {
			t.Fatalf("%v, %+v", err, rules)
		}
	}
	s.gives("new API key", false, s.needs("storage"))
	for range 2 {
		s.gives("set its permissions, denied it InstancesServerDelete, and kept its API key", false, a)
		denies()
	}

	apps, err := s.people.ListApplications(&iamapi.ListApplicationsRequest{Name: &a.Name})
	if err == nil {
		err = s.people.DeleteApplication(&iamapi.DeleteApplicationRequest{ApplicationID: apps.Applications[0].ID})
	}
	if err != nil {
		t.Fatal(err)
	}
	s.gives("created it, set its permissions, denied it", false, a)
	denies()
}

// Beside a namesake, the script keeps the sets that it does not know.
func TestScriptNeverTurnsADenialIntoAGrant(t *testing.T) {
	s := newTerminal(t)
	a := s.needs("backup")
	s.gives("new policy", false, a)
	policies, err := s.people.ListPolicies(&iamapi.ListPoliciesRequest{PolicyName: &a.Name})
	if err != nil || len(policies.Policies) != 1 {
		t.Fatalf("%v, %+v", err, policies)
	}
	id := policies.Policies[0].ID
	rule := iamapi.RuleSpecs{PermissionSetNames: &[]string{"InstancesFullAccess"}, ProjectIDs: &[]string{a.Project}, Deny: true}
	if _, err := s.people.SetRules(&iamapi.SetRulesRequest{PolicyID: id, Rules: []*iamapi.RuleSpecs{&rule}}); err != nil {
		t.Fatal(err)
	}
	s.estate.Scaleway.Region = "nl-ams"
	s.gives("did NOT set its permissions (its policy has a deny rule", false, s.needs("backup"))
	if rules, err := s.people.ListRules(&iamapi.ListRulesRequest{PolicyID: id}); err != nil || len(rules.Rules) != 1 || !rules.Rules[0].Deny {
		t.Errorf("the denial is gone: %v, %+v", err, rules)
	}
}

func TestScriptRenewsKeysAndLeavesOtherEstatesAlone(t *testing.T) {
	if !tier.Pick(false, false, true) {
		t.Skip("it starts scw 40 times, so it is for the soak tier")
	}
	s := newTerminal(t)
	a := s.needs("storage")
	longer := a
	soon := a
	longer.Name = "pre" + a.Name
	longer.Secret = "pre" + a.Secret
	soon.Days = 20
	s.gives("new API key", false, longer)
	s.gives("created it", false, soon)
	s.gives("new API key", false, a)
	s.gives("new API key", true, a)
	s.has(a, 3)
	s.has(longer, 1)
}

func TestScriptBesideANamesakeInAnotherProject(t *testing.T) {
	s := newTerminal(t)
	a := s.needs("ci")
	namesake := a
	namesake.Project = neighbour
	org := "SCW_DEFAULT_ORGANIZATION_ID=" + a.Project
	if out, err := s.pipe(namesake.Commands(false)[0], org); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	first, err := s.people.ListApplications(&iamapi.ListApplicationsRequest{Name: &a.Name})
	if err != nil {
		t.Fatal(err)
	}
	own := a
	own.Name = iam.SuffixedName(a.Name, a.Project)
	s.gives(own.Name+": created it, gave it a new policy, and created a new API key", false, a)
	s.has(namesake, 1)
	out, err := s.pipe(namesake.Commands(false)[0], org)
	if err != nil || !strings.Contains(out, a.Name+": set its permissions, and kept its API key") {
		t.Fatalf("%v: %s", err, out)
	}
	s.has(own, 1)

	if err := s.people.DeleteApplication(&iamapi.DeleteApplicationRequest{ApplicationID: first.Applications[0].ID}); err != nil {
		t.Fatal(err)
	}
	s.gives(own.Name+": set its permissions, and kept its API key", false, a)
}

func TestScriptBesideANamesakeInAnotherRegion(t *testing.T) {
	s := newTerminal(t)
	paris := s.needs("secrets")
	s.gives("new policy", false, paris)
	s.estate.Scaleway.Region = "nl-ams"
	s.gives("kept its rule for fr-par", false, s.needs("secrets"))
	s.estate.Services.Secrets = append(s.estate.Services.Secrets, file.SecretContainer{Name: "app/mail"})
	s.gives(": set its permissions, kept its rule for fr-par, and kept its API key", false, s.needs("secrets"))
	s.has(s.needs("secrets"), 1, paris.Rules()[1])
}

func TestAPracticeRebuildTakesNoRight(t *testing.T) {
	s := newTerminal(t)
	s.estate.Maintenance.InCluster = true
	s.estate.Backup = &file.Backup{Postgres: true}
	s.gives("new policy", false, s.needs("maintain"))

	// Alone, the estate loses the rights that have left its file, and also the script's own condition.
	s.estate.Backup.Postgres = false
	s.gives(": set its permissions, and kept its API key", false, s.needs("maintain"))
	s.has(s.needs("maintain"), 1)

	s.estate.Scaleway.Region = "nl-ams"
	s.estate.DNS = nil
	for range 2 {
		s.gives("kept DomainsDNSReadOnly for the estate in fr-par", false, s.needs("maintain"))
		s.has(s.needs("maintain"), 2, iam.Rule{Sets: []string{"DomainsDNSReadOnly"}})
	}
}

// A first run has 10 calls, and a second has 11.
func TestScriptStopsAtEachRefusedCall(t *testing.T) {
	type refusal struct {
		second bool
		call   int32
	}
	var all []refusal
	for i := range int32(10) {
		all = append(all, refusal{false, i + 1})
	}
	for i := range int32(11) {
		all = append(all, refusal{true, i + 1})
	}
	if !tier.Pick(false, false, true) {
		all = all[9:10] // the key exists and cannot be stored
	}
	for _, r := range all {
		t.Run(fmt.Sprintf("%+v", r), func(t *testing.T) {
			s := newTerminal(t)
			a := s.needs("storage")
			if r.second {
				s.gives("new API key", false, a)
			}
			s.refuse.Store(r.call)
			out, err := s.pipe(iam.Script(s.estate, []iam.Application{a}, false))
			want := r.call
			if r.call == 10 && !r.second {
				want++ // the key is deleted
			}
			if err == nil || s.calls.Load() != want || strings.Contains(out, "done:") || !strings.Contains(out, "run this again") {
				t.Fatalf("%v after %d calls:\n%s", err, s.calls.Load(), out)
			}
			s.refuse.Store(0)
			s.gives(a.Name, false, a)
			s.has(a, 1)
		})
	}
}
