package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	iamapi "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/plan"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// newcomer is a user with a folder, a shell and a region.
type newcomer struct {
	*testing.T
	dir    string
	env    []string
	region *rehearsal.Play
}

// sh runs a script in the user's folder.
func (n *newcomer) sh(script string) (stdout, stderr string, code int) {
	n.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(n.Context(), "sh", "-ec", script)
	cmd.Dir = n.dir
	cmd.Env = n.env
	cmd.Stdout = &out
	cmd.Stderr = &errs
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		n.Fatal(err)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

func (n *newcomer) must(script string) (stderr string) {
	n.Helper()
	stdout, stderr, code := n.sh(script)
	if code != 0 {
		n.Fatalf("%s ended with %d:\n%s%s", script, code, stdout, stderr)
	}
	return stderr
}

// startNewcomer starts a region with a seed.
func startNewcomer(t *testing.T, seed string) *newcomer {
	n := &newcomer{T: t, dir: t.TempDir()}
	bin := t.TempDir()
	succeeds(t, os.Symlink(bastide, filepath.Join(bin, "bastide")))
	succeeds(t, os.WriteFile(filepath.Join(n.dir, "seed.json"), []byte(seed), 0o600))
	n.env = []string{"HOME=" + n.dir, "PATH=" + strings.Join([]string{bin, program.Dir(os.Getenv), os.Getenv("PATH")}, ":")}
	region := exec.Command(bastide, "sim", "serve", "--listen", "127.0.0.1:0", "--dir", "region", "--seed", "seed.json", "--offline", "--forget")
	region.Dir = n.dir
	region.Env = n.env
	region.Stderr = os.Stderr
	life, err := region.StdinPipe()
	succeeds(t, err)
	said, err := region.StdoutPipe()
	succeeds(t, err)
	succeeds(t, region.Start())
	t.Cleanup(func() { succeeds(t, errors.Join(life.Close(), region.Wait())) })
	_, err = said.Read(make([]byte, 1)) // it answers now
	succeeds(t, err)
	access, err := sim.ReadAccess(filepath.Join(n.dir, "region"))
	succeeds(t, err)
	n.env = append(n.env, access.Environ()...)
	n.region = &rehearsal.Play{Access: access}
	return n
}

// account does what Scaleway's console or support would.
func (n *newcomer) account(seed string) {
	n.Helper()
	resp, err := http.Post(n.region.Access.URL+"/sim/seed", "application/json", strings.NewReader(seed))
	succeeds(n.T, err)
	succeeds(n.T, resp.Body.Close())
	if resp.StatusCode >= 300 {
		n.Fatalf("%s: %s", seed, resp.Status)
	}
}

func (n *newcomer) permit(sets ...string) {
	n.Helper()
	text, err := json.Marshal(sets)
	succeeds(n.T, err)
	n.account(`{"permissions": {"permission_sets": ` + string(text) + `}}`)
}

// readsOnly runs bastide, which has to end with a code and must not write.
func (n *newcomer) readsOnly(want int, args string) (stdout, stderr string) {
	n.Helper()
	before, err := n.region.Writes(n.Context())
	succeeds(n.T, err)
	stdout, stderr, code := n.sh("bastide " + args)
	after, err := n.region.Writes(n.Context())
	succeeds(n.T, err)
	if code != want || after != before {
		n.Fatalf("%s ended with %d after %d writes, want %d after none:\n%s", args, code, after-before, want, stderr)
	}
	return stdout, stderr
}

// problems are those of a plan, which has to come from some checks. Text and JSON have to say the same.
func (n *newcomer) problems(code int, checks string) []plan.Problem {
	n.Helper()
	stdout, stderr := n.readsOnly(code, "plan demo -o json")
	var doc struct{ Preconditions []plan.Problem }
	succeeds(n.T, json.NewDecoder(strings.NewReader(stdout)).Decode(&doc))
	// The region's project is a default project. The scene first-up has that warning.
	doc.Preconditions = slices.DeleteFunc(doc.Preconditions, func(p plan.Problem) bool { return p.Check == "project" })
	var got []string
	for _, p := range doc.Preconditions {
		got = append(got, p.Check)
		for _, part := range []string{p.What, p.Why, p.Do} {
			if part == "" || !strings.Contains(stderr, part) {
				n.Errorf("%+v is not whole in:\n%s", p, stderr)
			}
		}
	}
	if strings.Join(got, " ") != checks || regexp.MustCompile(`SCW[A-Z0-9]{17}`).MatchString(stderr) {
		n.Fatalf("got %q, want %q and no key:\n%s", got, checks, stderr)
	}
	return doc.Preconditions
}

// upRefuses checks that up names the same problems.
func (n *newcomer) upRefuses(problems []plan.Problem) {
	n.Helper()
	_, stderr := n.readsOnly(3, "up demo --yes")
	for _, p := range problems {
		if !strings.Contains(stderr, "error: "+p.What) {
			n.Errorf("up does not say %q:\n%s", p.What, stderr)
		}
	}
}

// advice finds a part of what a problem says to do.
func (n *newcomer) advice(p plan.Problem, pattern string) string {
	n.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(p.Do)
	if found == nil {
		n.Fatalf("the advice %q does not match %s", p.Do, pattern)
	}
	return found[len(found)-1]
}

// storeKey does what bastide iam prints for a program, or less.
func (n *newcomer) storeKey(name string, spoil func(*iam.Application)) (revoke func()) {
	n.Helper()
	e, err := estate.Load(filepath.Join(n.dir, "demo"))
	succeeds(n.T, err)
	apps := iam.Needed(e)
	app := apps[slices.IndexFunc(apps, func(a iam.Application) bool { return a.Secret == "demo-"+name })]
	if spoil != nil {
		spoil(&app)
	}
	app.Name += "-by-hand" // the script may have created the application already
	key, err := n.region.NewKey(n.Context(), app)
	succeeds(n.T, err)
	text, err := json.Marshal(key)
	succeeds(n.T, err)
	a := n.region.Access
	client, err := scw.NewClient(scw.WithAPIURL(a.URL), scw.WithAuth(a.AccessKey, a.SecretKey), scw.WithDefaultProjectID(a.Project),
		scw.WithDefaultRegion(scw.Region(a.Region)))
	succeeds(n.T, err)
	secrets := secret.NewAPI(client)
	there, err := secrets.ListSecrets(&secret.ListSecretsRequest{Name: &app.Secret})
	succeeds(n.T, err)
	if len(there.Secrets) == 0 {
		made, err := secrets.CreateSecret(&secret.CreateSecretRequest{Name: app.Secret})
		succeeds(n.T, err)
		there.Secrets = append(there.Secrets, made)
	}
	_, err = secrets.CreateSecretVersion(&secret.CreateSecretVersionRequest{SecretID: there.Secrets[0].ID, Data: text})
	succeeds(n.T, err)
	return func() {
		succeeds(n.T, iamapi.NewAPI(client).DeleteAPIKey(&iamapi.DeleteAPIKeyRequest{AccessKey: key.AccessKey}))
	}
}

// follow does what each problem advises. sets are the permission sets of the user's key.
func (n *newcomer) follow(problems []plan.Problem, sets *[]string) {
	n.Helper()
	for _, p := range problems {
		switch {
		case p.Check == "stock":
			n.advice(p, "choose another type")
			n.must(`sed -i.old s/COMPUTE3-X32C-64G/PLAY2-MICRO/ demo/estate.yaml`)
		case p.Check == "quota" && strings.Contains(p.Do, "bastide reads quotas"):
			*sets = append(*sets, strings.Split(n.advice(p, `if the API key has (.*)`), " and ")...)
			n.permit(*sets...)
		case p.Check == "quota":
			n.advice(p, "ask Scaleway's support for more")
			n.account(`{"quotas": {"` + regexp.MustCompile(`your quota for (\S+)`).FindStringSubmatch(p.What)[1] + `": 10}}`)
		case p.Check == "stored-key" && tier.Cluster: // which has scw
			n.must(n.advice(p, "`(bastide iam demo(?: [a-z-]+)?)") + " | sh")
		case p.Check == "stored-key" && strings.Contains(p.Why, "has none for "):
			_, programs, _ := strings.Cut(p.Why, "has none for ")
			for program := range strings.SplitSeq(programs, ", ") {
				n.storeKey(program, nil)
			}
		case p.Check == "stored-key":
			n.storeKey(n.advice(p, "`bastide iam demo ([a-z-]+)"), nil)
		case p.Check == "image":
			n.must(`sed -i.old '/no-such-extension/d' demo/estate.yaml`)
		case p.Check == "rights":
			*sets = append(*sets, n.advice(p, `give it (\w+)`))
			n.permit(*sets...)
		case p.Check == "secrets":
			n.must(n.advice(p, "create it with `([^`]+)`"))
		case p.Check == "ssh-key":
			n.env = append(n.env, n.advice(p, `set (\w+) to`)+"=ssh.key")
		case p.Check == "clock":
			n.advice(p, "correct the clock")
			n.account(`{"clock": "0s"}`)
		default:
			n.Fatalf("no way to follow %+v", p)
		}
	}
}

// The recipe of the docs breaks nine preconditions.
func TestOnePlanNamesAllThatIsMissing(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/develop/simulator.md")
	succeeds(t, err)
	recipe := regexp.MustCompile("(?s)## Broken preconditions\n.*?```json\n(.*?)```.*?(bastide init .*?)bastide plan demo").FindSubmatch(page)
	if recipe == nil {
		t.Fatal("the page has no recipe")
	}
	var seed sim.Prepared
	succeeds(t, json.Unmarshal(recipe[1], &seed))
	sets := seed.Permissions.Only
	n := startNewcomer(t, string(recipe[1]))
	n.must(string(recipe[2]))

	all := n.problems(3, "stock quota quota stored-key rights rights secrets ssh-key clock")
	n.readsOnly(3, "up demo --yes")
	n.follow(all[6:7], &sets) // without a bundle, up ends before it reads anything
	rest := slices.Delete(all, 6, 7)
	n.upRefuses(rest)
	n.follow(rest[:4], &sets)

	// What is left concerns only this machine and key, so there is a plan.
	local := n.problems(0, "rights rights ssh-key clock")
	n.upRefuses(local)
	n.follow(local, &sets)

	// Keys that are stored and do not work, an image that does not exist, and a guess.
	n.must(`sed -i.old 's/^talos:/&\
  extensions: [siderolabs\/no-such-extension]/; s/^    count: 2/&\
    maxCount: 6/' demo/estate.yaml`)
	useless := func(a *iam.Application) { a.Grants = []iam.Grant{{Set: "ContainerRegistryReadOnly"}} }
	n.storeKey("backup", useless)
	n.storeKey("cloud-controller", nil)()
	n.storeKey("storage", useless)
	sets = slices.DeleteFunc(sets, func(set string) bool { return set == "OrganizationReadOnly" })
	n.permit(sets...)
	more := n.problems(3, "quota stored-key stored-key stored-key image")
	n.upRefuses(more[1:])
	n.follow(more, &sets)
	n.follow(n.problems(0, "quota"), &sets)
	n.problems(0, "")
	if _, stderr, _ := n.sh("bastide up demo"); !strings.Contains(stderr, "--yes") {
		t.Errorf("up does not get to its question:\n%s", stderr)
	}

	// A key that only reads, as for pull requests, gets its plan. One that reads too little hears all that it lacks.
	n.permit("AllProductsReadOnly", "SSHKeysReadOnly")
	n.readsOnly(2, "plan demo --exit-code")
	n.permit("InstancesReadOnly", "BlockStorageReadOnly", "ObjectStorageReadOnly")
	_, stderr := n.readsOnly(4, "plan demo")
	for _, product := range []string{"IPAM", "LoadBalancers", "PrivateNetworks", "SecretManager", "VPC", "VPCGateway"} {
		if !strings.Contains(stderr, "may not read "+product+"\n") {
			t.Errorf("plan does not name %s:\n%s", product, stderr)
		}
	}
}

func TestInitOffersWhatTheAccountMayHave(t *testing.T) {
	t.Parallel()
	n := startNewcomer(t, `{"project": "11111111-1111-4111-8111-111111111111", "zones": ["fr-par-1"],
		"quotas": {"fr-par-1/PLAY2-NANO": 0, "fr-par-1/PLAY2-MICRO": 1, "PRO2-XXS": 5, "BASIC3-X4C-8G": 0, "BASIC3-X2C-4G": 0, "PRO2-XS": 2}}`)
	const offline = "SCW_SECRET_KEY= "
	for _, c := range []struct{ env, flags, types, warning string }{
		{"", "", "PRO2-XXS PRO2-XS", ""},
		{"", "--zone fr-par-2", "PLAY2-NANO PLAY2-MICRO", ""},
		{"", "--workers 3", "PRO2-XXS DEV1-L", "no room for PLAY2-MICRO in fr-par-1, so the default is DEV1-L"},
		{"", "--workers 30", "PRO2-XXS PLAY2-MICRO", "your quota for PLAY2-MICRO in fr-par-1 is 1"},
		{offline, "--control-planes 1 --workers 4", "PLAY2-NANO PLAY2-NANO", ""},
		{offline, "--worker-type PRO2-XS", "PLAY2-NANO PRO2-XS", "a new account may have 0"},
	} {
		stderr := n.must("rm -f demo/estate.yaml; " + c.env + "bastide init demo --yes " + c.flags)
		types, _, _ := n.sh(`echo $(sed -n 's/^ *type: //p' demo/estate.yaml)`)
		if strings.TrimSpace(types) != c.types || !strings.Contains(stderr, c.warning) || (c.warning == "" && strings.Contains(stderr, "account may")) {
			t.Errorf("%+v: got %s%s", c, types, stderr)
		}
	}
}

func TestAnAccountWithoutQuotaInParis(t *testing.T) {
	t.Parallel()
	n := startNewcomer(t, `{"project": "11111111-1111-4111-8111-111111111111", "quotas": {"PLAY2-NANO": 0, "PLAY2-MICRO": 0,
		"BASIC3-X2C-4G": 0, "BASIC3-X4C-8G": 0, "DEV1-M": 0, "DEV1-L": 0, "nl-ams-1/DEV1-M": 15, "nl-ams-1/DEV1-L": 5}}`)
	const (
		write = "rm -f demo/estate.yaml; bastide init demo --yes --admin 198.51.100.7 --ssh-key new"
		room  = "room for BASIC2-A2C-4G (arm64) in fr-par-1, or DEV1-M in nl-ams-1"
	)
	for _, c := range []struct{ script, says, never string }{
		{write, "no room for these nodes in fr-par-1, so the default is nl-ams-1", "your quota"},
		{"cat demo/estate.yaml", "version: 1.36.8", "type: PLAY2"}, // the newest patch release of the region
		{"bastide plan demo", "DEV1-L", "your quota"},
		{write + " --zone fr-par-1", room, "the default is"},
		{"bastide plan demo", room, "pl-waw"},
		{"sed -i 's/PLAY2-NANO/BASIC2-A2C-4G/' demo/estate.yaml; bastide plan demo", "quota for PLAY2-MICRO", "quota for BASIC2"},
		{write + " --zone fr-par-4; bastide up demo --yes", "zone fr-par-4 does not exist", "to create"},
	} {
		stdout, stderr, _ := n.sh(c.script)
		if said := strings.Join(strings.Fields(stdout+stderr), " "); !strings.Contains(said, c.says) || strings.Contains(said, c.never) {
			t.Errorf("%+v:\n%s%s", c, stdout, stderr)
		}
	}
}
