package probe_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/probe"
	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
	"bastide/internal/tier"
)

const (
	project = "11111111-1111-4111-8111-111111111111"
	secret  = "22222222-2222-4222-8222-222222222222"
)

const file = `apiVersion: bastide/v1
kind: Estate
name: staging
scaleway: {project: ` + project + `, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.13.5, diskEncryption: true, firstBootFirewall: false, image: {source: qcow2}}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22, preferPrivateRoute: false}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI]
controlPlane: {type: PLAY2-NANO, count: 1}
dns: {zone: example.org, api: k8s}
backup: {etcd: {every: 6h}, volumes: false}
maintenance: {inCluster: false}
services: {secrets: [{name: app/session}]}
addons: {secretsKey: {namespace: external-secrets, name: scaleway}}
`

// childVariable makes the test program a probe that can be killed. Its value is the environment's folder.
const childVariable = "PROBE_TEST_CHILD"

func TestMain(m *testing.M) {
	dir := os.Getenv(childVariable)
	if dir == "" {
		os.Exit(tier.Run(m))
	}
	names, _ := io.ReadAll(os.Stdin) // the test has loaded the kill by then
	sets, err := probe.ParseSets(strings.Fields(string(names)), nil)
	var s *session.Session
	if err == nil {
		s, err = open(dir, os.LookupEnv, false)
	}
	if err == nil {
		_, err = probe.Run(context.Background(), s, options(sets...))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func open(dir string, lookup func(string) (string, bool), writes bool) (*session.Session, error) {
	return session.Open(session.Config{Path: dir, Need: estate.Layout, LookupEnv: lookup, Notice: func(string) {}, Writes: writes})
}

func quiet(string, int) (func(run.Event), func()) { return func(run.Event) {}, func() {} }

func options(sets ...probe.Set) probe.Options {
	return probe.Options{Paid: sets, Progress: quiet, Note: func(string, string) {}, Redact: func(...string) {},
		Consent: func(context.Context, []probe.Offer, time.Duration) error { return nil },
		Limits:  probe.Limits{Late: time.Nanosecond, Rights: time.Nanosecond, Pause: 100 * time.Millisecond}}
}

// account is an environment in a simulated region, with the stored keys of the file.
type account struct {
	t      *testing.T
	dir    string
	access sim.Access
	before []string

	backupPolicy  string // the ID of the policy of the key for backups
	storagePolicy string // the ID of the policy of the storage driver
	secretsPolicy string // the ID of the policy of addons.secretsKey
	session       string // the ID of the file's only secret
}

func newAccount(t *testing.T, controller ...string) *account {
	t.Helper()
	r, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: 1000,
		Seed:   api.Seed{Projects: []api.SeedProject{{ID: project}}, Domains: []api.SeedDomain{{Domain: "example.org"}}},
		Access: sim.Access{AccessKey: sim.AccessKey, SecretKey: secret, Project: project, Region: "fr-par", Zone: "fr-par-1"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	a := &account{t: t, dir: t.TempDir(), access: r.Access}
	if err := os.WriteFile(filepath.Join(a.dir, "estate.yaml"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	if controller == nil {
		controller = []string{"LoadBalancersFullAccess", "PrivateNetworksFullAccess", "IPAMReadOnly"}
	}
	a.storeKey("staging-cloud-controller", iam.Rule{Sets: controller})
	a.backupPolicy = a.storeKey("staging-backup", iam.Rule{Sets: []string{"ObjectStorageObjectsWrite"}})
	a.storagePolicy = a.storeKey("staging-storage", a.rulesOf("staging-storage")...)
	a.secretsPolicy = a.storeKey("staging-secrets", a.rulesOf("staging-secrets")...)
	a.session = a.storeSecret("/app", "session", []byte("a value"))
	if a.before = a.resources(); !strings.Contains(strings.Join(a.before, "\n"), "secret staging-backup") {
		t.Fatalf("the state of the region was misread: %v", a.before)
	}
	return a
}

func (a *account) call(method, path, body string) []byte {
	a.t.Helper()
	r, err := http.NewRequestWithContext(a.t.Context(), method, a.access.URL+path, strings.NewReader(body))
	if err != nil {
		a.t.Fatal(err)
	}
	r.Header.Set("X-Auth-Token", secret)
	r.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		a.t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode >= 300 {
		a.t.Fatalf("%s %s: %d, %v: %s", method, path, res.StatusCode, err, text)
	}
	return text
}

func decode[T any](t *testing.T, text []byte) (v T) {
	t.Helper()
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return v
}

func (a *account) create(path, body string) string {
	a.t.Helper()
	return decode[struct{ ID string }](a.t, a.call("POST", path, body)).ID
}

const secrets = "/secret-manager/v1beta1/regions/fr-par/secrets"

// storeKey creates an application and puts its key into Secret Manager. It returns the ID of its policy.
func (a *account) storeKey(name string, rules ...iam.Rule) string {
	a.t.Helper()
	app := a.create("/iam/v1alpha1/applications", fmt.Sprintf(`{"name": %q}`, name))
	policy := a.create("/iam/v1alpha1/policies", fmt.Sprintf(`{"name": %q, "application_id": %q, "rules": %s}`, name, app, asJSON(rules)))
	a.storeSecret("/", name, a.call("POST", "/iam/v1alpha1/api-keys", fmt.Sprintf(`{"application_id": %q, "default_project_id": %q}`, app, project)))
	return policy
}

func asJSON(rules []iam.Rule) string {
	var items []string
	for _, r := range rules {
		items = append(items, fmt.Sprintf(`{"project_ids": [%q], "permission_set_names": ["%s"], "condition": %q, "deny": %t}`,
			project, strings.Join(r.Sets, `", "`), r.Condition, r.Deny))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

// rulesOf are those that bastide iam gives an application.
func (a *account) rulesOf(name string) []iam.Rule {
	all := iam.Needed(a.open(false).Estate)
	return all[slices.IndexFunc(all, func(app iam.Application) bool { return app.Name == name })].Rules()
}

func (a *account) storeSecret(folder, name string, value []byte) string {
	a.t.Helper()
	id := a.create(secrets, fmt.Sprintf(`{"project_id": %q, "path": %q, "name": %q}`, project, folder, name))
	a.create(secrets+"/"+id+"/versions", fmt.Sprintf(`{"data": %q}`, base64.StdEncoding.EncodeToString(value)))
	return id
}

type resource struct {
	ID, Name, Status string
	Tags             []string
	DefaultGroup     bool `json:"project_default"`
	DefaultVPC       bool `json:"is_default"`
}

// state is the region's own view of everything, by kind.
func (a *account) state() map[string][]resource {
	a.t.Helper()
	out := map[string][]resource{}
	for product, kinds := range decode[struct {
		Products map[string]map[string][]resource
	}](a.t, a.call("GET", "/sim/state", "")).Products {
		for kind, all := range kinds {
			out[product+" "+kind] = all
		}
	}
	out["records"] = decode[struct{ Records []resource }](a.t, a.call("GET", "/domain/v2beta1/dns-zones/example.org/records", "")).Records
	return out
}

// resources lists all that exists, except what every project has. Scaleway shows a deleted secret for seven more days.
func (a *account) resources() (out []string) {
	a.t.Helper()
	for kind, all := range a.state() {
		for _, r := range all {
			if r.Status != "scheduled_for_deletion" && !r.DefaultGroup && !r.DefaultVPC {
				out = append(out, kind+" "+r.Name+" "+r.ID)
			}
		}
	}
	slices.Sort(out)
	return out
}

func (a *account) unchanged() {
	a.t.Helper()
	if now := a.resources(); !slices.Equal(now, a.before) {
		a.t.Errorf("the account had\n%s\nand has\n%s", strings.Join(a.before, "\n"), strings.Join(now, "\n"))
	}
}

func (a *account) open(writes bool) *session.Session {
	a.t.Helper()
	vars := map[string]string{"HOME": a.dir}
	for _, kv := range a.access.Environ() {
		k, v, _ := strings.Cut(kv, "=")
		vars[k] = v
	}
	s, err := open(a.dir, func(name string) (string, bool) { v, ok := vars[name]; return v, ok }, writes)
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { _ = s.Close() })
	return s
}

// probe runs one that has to end well and to leave nothing.
func (a *account) probe(o probe.Options) *probe.Report {
	a.t.Helper()
	report, err := probe.Run(a.t.Context(), a.open(false), o)
	if err != nil || !report.Clean {
		a.t.Fatalf("%v: %+v", err, report)
	}
	a.unchanged()
	text, _ := json.Marshal(report)
	for _, private := range []string{project, secret, sim.AccessKey, "example.org", "127.", probe.Name("staging")} {
		if strings.Contains(string(text), private) {
			a.t.Errorf("the report has %s: %s", private, text)
		}
	}
	return report
}

func (a *account) sweep(expired bool) (bool, error) {
	return probe.Sweep(a.t.Context(), a.open(true), probe.Sweeping{Expired: expired, Progress: quiet, Consent: func(context.Context) error {
		return nil
	}})
}
