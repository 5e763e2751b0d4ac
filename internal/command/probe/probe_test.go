package probe_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/command/destroy"
	"bastide/internal/command/probe"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/run"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
	"bastide/internal/tier"
)

// answers checks that these experiments answer so. With rest, all others have to answer that.
func answers(t *testing.T, r *probe.Report, want probe.Answer, names []string, rest probe.Answer) {
	t.Helper()
	found := 0
	for _, x := range r.Results {
		expected := rest
		if slices.Contains(names, x.Name) {
			expected = want
			found++
		}
		if expected != "" && x.Answer != expected {
			t.Errorf("%s is %s, not %s: %s", x.Name, x.Answer, expected, x.Seen)
		}
	}
	if found != len(names) {
		t.Errorf("%d of %v ran", found, names)
	}
}

func TestEveryBeliefHolds(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.call("POST", "/sim/faults", agreeing+withoutLogins)
	r := a.probe(options(tier.Pick([]probe.Set{probe.Database}, []probe.Set{probe.Private, probe.Database}, probe.Paid)...))
	open := []string{"pod-image", "pod-key", "pod-secrets"} // this file has no pod
	if withoutLogins != "" || !sim.HasPostgres() {
		open = append(open, "database-restore", "database-in-use", "restore-elsewhere", "restore-grants", "database-catalog", "restore-error")
	}
	answers(t, r, probe.Unknown, open, probe.Holds)
}

// agreeing has the region agree with the beliefs that it denies by default.
const agreeing = `account: {mail: allowed}`

// withoutLogins keeps the bastion closed in the fast tier, so that no PostgreSQL has to start.
var withoutLogins = tier.Pick(refusedRanges, "", "")

const refusedRanges = `
http: [{method: PUT, path: "/vpc-gw/**/bastion-allowed-ips", status: 400, body: {message: no}}]`

// disproofs has a fault script against each belief.
var disproofs = []struct {
	sets   []probe.Set
	script string
	wrong  []string
	silent bool // a machine never answers, so the probe need not wait
}{
	{nil, `
disprove: [dns-comments, secret-names, backup-upload]
account: {wholeNames: true}
http: [{method: PUT, path: "/instance/**/rules", nth: 2, status: 403, body: {type: quotas_exceeded, details: [{resource: rules, quota: 500, current: 300}]}}]`,
		[]string{"mail", "rule-quota", "dns-comments", "secret-names", "name-filter", "backup-upload", "backup-acl"}, false},
	{nil, `http: [{method: GET, path: /iam/v1alpha1/quota, status: 200, body: {quota: [{name: other, limit: 1}], total_count: 1}}]`,
		[]string{"quota-names"}, false},
	{[]probe.Set{probe.Private}, `{account: {mail: ignored}, disprove: [image-import]}`, []string{"mail", "controller-rights"}, false},
	{[]probe.Set{probe.Private, probe.Database}, `disprove: [database-user, image-import]` + refusedRanges,
		[]string{"bastion-ranges", "database-user"}, false},
	{[]probe.Set{probe.Database}, `disprove: [endpoint-move, upgrade-detached]` + refusedRanges,
		[]string{"endpoint-move", "upgrade-detached"}, false},
	{[]probe.Set{probe.Instance}, `disprove: [image-import]`, []string{"image-import"}, false},
	{[]probe.Set{probe.Instance, probe.Private}, `disprove: [instance-uuid, console, one-lease, health-checks]`,
		[]string{"instance-uuid", "console", "one-lease", "health-checks", "public-config", "private-config"}, false},
	{[]probe.Set{probe.Instance, probe.ARM, probe.Private}, `disprove: [public-boot, arm64-boot, private-boot]`,
		[]string{"public-boot", "arm64-boot", "private-boot"}, true},
	{[]probe.Set{probe.Private}, `bastion: {refusal: afterAccept}`, []string{"bastion-refusal"}, false},
	{[]probe.Set{probe.Instance}, `instance: {uuid: 00000000-0000-0000-0000-000000000000}`, []string{"instance-uuid"}, false},
	{[]probe.Set{probe.Private}, `disprove: [bastion-source]`, []string{"bastion-source"}, false},
	{[]probe.Set{probe.Metal}, `{disprove: [metal-iommu, metal-mac], metal: {uuid: 00000000-0000-0000-0000-000000000000}}`,
		[]string{"metal-iommu", "metal-mac", "metal-uuid"}, false},
	{[]probe.Set{probe.Metal, probe.Private}, `{disprove: [image-import], metal: {bootDisk: 2}}`, []string{"metal-boot"}, true},
	{[]probe.Set{probe.Metal}, fmt.Sprintf(`events: [{node: %[1]s, event: metal-rescue-lacks, params: {program: zstd}},
  {node: %[1]s, event: metal-rescue-lacks, params: {program: xz}}]`, probe.Name("staging")+"-metal-1"), []string{"metal-rescue"}, false},
}

func TestEveryBeliefIsDisproved(t *testing.T) {
	t.Parallel()
	for _, d := range tier.Sample(len(disproofs), disproofs) {
		t.Run(strings.Join(d.wrong, ","), func(t *testing.T) {
			t.Parallel()
			// This key of the cloud controller can only read the private network.
			a := newAccount(t, "LoadBalancersFullAccess", "PrivateNetworksReadOnly", "IPAMReadOnly")
			o := options(d.sets...)
			a.call("POST", "/sim/faults", d.script)
			if d.silent {
				o.Limits.Boot, o.Limits.Metal = time.Nanosecond, time.Nanosecond
			}
			if slices.Contains(d.wrong, "health-checks") {
				o.Limits.Health = time.Nanosecond
			}
			shuts := slices.Contains(d.wrong, "bastion-source")
			if shuts {
				o.Limits.Shut = time.Nanosecond
			}
			r := a.probe(o)
			answers(t, r, probe.Wrong, d.wrong, "")
			if shuts { // these use the same machine
				answers(t, r, probe.Holds, []string{"private-boot", "one-lease", "health-checks"}, "")
				answers(t, r, probe.Unknown, []string{"private-config"}, "")
			}
			for _, x := range r.Results {
				if (x.Name == "dns-comments" && x.Blocks != (x.Answer == probe.Wrong)) || (x.Name == "secret-names" && x.Blocks) {
					t.Errorf("%+v", x)
				}
			}
		})
	}
}

func TestQuotaOfStorageIsLookedFor(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.call("POST", "/sim/faults", `http: [{method: GET, path: /iam/v1alpha1/quota, status: 200,
  body: {quota: [{name: compute_ips, limit: 9}, {name: security_group_rules, limit: 9}], total_count: 2}}]`)
	x := resultOf(a.probe(options()), "quota-names")
	if x.Answer != probe.Wrong || !strings.Contains(x.Seen, `["Block Storage total size in GB"]`) {
		t.Errorf("%+v", x)
	}
}

// Scaleway accepts a condition that matches no secret, or all. The advice is to set the rights again.
func TestConditionOnSecretsIsTried(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	expect := func(condition string, want probe.Answer) {
		t.Helper()
		rules := a.rulesOf("staging-secrets")
		rules[1].Condition = cmp.Or(condition, rules[1].Condition)
		a.call("PUT", "/iam/v1alpha1/rules", fmt.Sprintf(`{"policy_id": %q, "rules": %s}`, a.secretsPolicy, asJSON(rules)))
		answers(t, a.probe(options()), want, []string{"secret-condition"}, "")
	}
	expect(`resource.name == "session"`, probe.Wrong)
	expect(`resource.name != ""`, probe.Wrong)
	expect("", probe.Holds)

	// A value that can be read only once is left alone.
	a.call("PATCH", secrets+"/"+a.session, `{"name": "unlisted"}`)
	once := a.create(secrets, `{"project_id": "`+project+`", "path": "/app", "name": "session",
		"ephemeral_policy": {"expires_once_accessed": true, "action": "disable"}}`)
	a.create(secrets+"/"+once+"/versions", `{"data": "eA=="}`)
	a.before = a.resources()
	expect("", probe.Unknown)
}

// A key without a right is no answer about Scaleway.
func TestWhatCannotAskIsUnknown(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.call("POST", "/sim/faults", `
http: [{method: GET, path: /iam/v1alpha1/applications, status: 403, body: {message: no}}]
permissions: [{deny: ["instance:write", "instance:create", SecretManagerSecretAccess]}]`)
	answers(t, a.probe(options()), probe.Unknown, []string{"mail", "rule-quota", "name-filter", "backup-upload", "backup-acl", "secret-condition"}, "")
}

func TestNothingIsBoughtWithoutConsent(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	o := options(probe.Paid...)
	no := errors.New("no")
	o.Consent = func(_ context.Context, offers []probe.Offer, _ time.Duration) error {
		for _, offer := range offers {
			if offer.Hour <= 0 || offer.Minutes == 0 || len(offer.NotPriced) > 0 {
				t.Errorf("%+v", offer)
			}
		}
		return no
	}
	writes := func() int {
		return len(slices.DeleteFunc(decode[[]api.Request](t, a.call("GET", "/sim/requests", "")), func(r api.Request) bool { return !r.Mutating }))
	}
	before := writes()
	if _, err := probe.Run(t.Context(), a.open(false), o); !errors.Is(err, no) || writes() != before {
		t.Errorf("%v, after %d changes", err, writes()-before)
	}
}

// While a probe has resources, they have their tags, the estate does not see them, and neither another probe
// nor destroy takes them. The probe's own teardown leaves the estate's.
func TestProbeAndEstateKeepApart(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	o := options(probe.Database)
	a.create("/vpc/v2/regions/fr-par/vpcs",
		`{"project_id": "`+project+`", "name": "staging", "tags": ["bastide:estate=staging", "bastide:step=vpc/staging"]}`)
	a.before = a.resources()
	a.call("POST", "/sim/faults", agreeing+withoutLogins)
	looked := false
	o.Progress = func(title string, steps int) (func(run.Event), func()) {
		if looked = strings.HasPrefix(title, "delete"); !looked {
			return quiet(title, steps)
		}
		during := a.resources()
		tagged := 0
		for _, all := range a.state() {
			for _, r := range all {
				if slices.Contains(r.Tags, "bastide:estate="+probe.Name("staging")) {
					tagged++
					if !slices.Contains(r.Tags, "bastide:probe=staging") || !strings.Contains(strings.Join(r.Tags, " "), "bastide:expires=2") {
						t.Errorf("%+v", r)
					}
				}
			}
		}
		d, err := (&destroy.Destroyer{Session: a.open(true)}).Teardown(t.Context(), nil)
		if err != nil || tagged < 5 || len(d.Before.Items) != 1 || len(d.Before.Others)+len(d.Before.Foreign) > 0 {
			t.Errorf("%v: with %d resources of the probe, the estate has %+v", err, tagged, d.Before)
		}
		_, second := probe.Run(t.Context(), a.open(false), options())
		_, swept := a.sweep(false)
		if !errors.Is(second, probe.ErrRunning) || !errors.Is(swept, probe.ErrRunning) || !slices.Equal(during, a.resources()) {
			t.Errorf("%v, %v", second, swept)
		}
		return quiet(title, steps)
	}
	a.probe(o)
	if !looked {
		t.Error("nothing was deleted")
	}
}

func TestInterruptionLeavesNothing(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	o := options(probe.Database)
	ctx, interrupt := context.WithCancel(t.Context())
	var once sync.Once
	o.Note = func(_, text string) {
		if strings.Contains(text, "private address") {
			once.Do(interrupt)
		}
	}
	r, err := probe.Run(ctx, a.open(false), o)
	interrupt()
	if outcome.CodeOf(err) != outcome.Interrupted || !r.Clean {
		t.Fatalf("%v: %+v", err, r)
	}
	answers(t, r, probe.Unknown, []string{"database-user"}, "")
	a.unchanged()
}

// The advice of a failed teardown leads to an empty account. Before the deadline, destroy --expired keeps out.
func TestFailedTeardownSaysSo(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.call("POST", "/sim/faults", `http: [{method: DELETE, path: "/instance/**", status: 400, body: {message: no}}]`)
	r, err := probe.Run(t.Context(), a.open(false), options())
	if outcome.CodeOf(err) != outcome.Failed || r.Clean || !strings.Contains(err.Error(), "are left: security-group") {
		t.Fatalf("%v: %+v", err, r)
	}
	a.call("DELETE", "/sim/faults", "")
	if swept, err := a.sweep(true); swept || err != nil {
		t.Errorf("%v, %v", swept, err)
	}
	a.probe(options())
}

func TestNoFileCanNameAProbe(t *testing.T) {
	for _, name := range []string{"a", "staging", strings.Repeat("a", estate.MaxNameLength)} {
		if n := len(probe.Name(name)); n <= estate.MaxNameLength || n+len("-instance-1") > 63 {
			t.Errorf("%s has %d characters", probe.Name(name), n)
		}
	}
}

// The page "What is untested" has one row for each experiment, and nothing else in that section.
func TestLimitsNameTheExperiments(t *testing.T) {
	page, err := os.ReadFile("../../../docs/develop/untested.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Beliefs about Scaleway\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var have, want []string
	have = append(have, regexp.MustCompile(`(?m)^(\| |- ).*`).FindAllString(section, -1)...)
	for _, x := range probe.Experiments {
		belief := x.Belief
		if source := probe.DocumentedIn(x.Name); source != "" {
			belief += " (**documented** in " + source + ")"
		}
		want = append(want, fmt.Sprintf("| `%s` | %s | %s |", x.Name, x.Set, belief))
	}
	if len(have) == 0 || !slices.Equal(have[1:], want) {
		t.Errorf("the rows have to be\n%s", strings.Join(want, "\n"))
	}
}
