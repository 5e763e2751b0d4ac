package iam

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
)

// load reads a file. The full one also gets the programs that need a key.
func load(t *testing.T, file string) *estate.Estate {
	t.Helper()
	e, err := estate.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	on := file == full
	e.Addons.CloudController.Enabled, e.Addons.Storage.Enabled = &on, &on
	return e
}

const (
	full    = "../testdata/valid/full.yaml"
	minimal = "../testdata/valid/minimal.yaml"
)

func TestOnlyNeededApplications(t *testing.T) {
	all := Script(load(t, full), Needed(load(t, full)), false)
	bare := load(t, minimal)
	bare.Backup, bare.Maintenance.InCluster = nil, false
	_, few, _ := strings.Cut(Script(bare, Needed(bare), false), functions)
	if few == "" {
		t.Fatal("the script has no calls after its functions")
	}
	for _, word := range []string{"RelationalDatabases", "ContainerRegistry", "DomainsDNS", "SecretManager", "registry-pull", "-objects",
		"-cloud-controller", "-storage", "BASTIDE_REPLICA_ACCESS_KEY"} {
		if !strings.Contains(all, word) {
			t.Errorf("the full example does not need %s", word)
		}
		if strings.Contains(few, word) {
			t.Errorf("the smallest example needs %s", word)
		}
	}
	e := load(t, full)
	e.Services.Registry.Public = true
	if strings.Contains(Script(e, Needed(e), false), "registry-pull") {
		t.Error("pulling from a public namespace needs no key")
	}
}

// To create secrets takes no right to read them. Passwords do.
func TestSecretsAreCreatedWithoutReadAccess(t *testing.T) {
	e := load(t, full)
	e.Services.Postgres = nil
	e.Addons = estate.Addons{}
	e.GitOps = nil
	e.Backup = nil
	sets := Needed(e)[0].Sets()
	if slices.Contains(sets, "SecretManagerFullAccess") || slices.Contains(sets, "SecretManagerSecretAccess") ||
		!slices.Contains(sets, "SecretManagerSecretCreate") {
		t.Errorf("%v", sets)
	}
}

// bastide reads the API keys of programs in the cluster, and a plan in CI only sees that they exist.
func TestOnlyUpReadsKeysOfPrograms(t *testing.T) {
	e := load(t, minimal)
	on := true
	e.Addons.CloudController.Enabled = &on
	apps := Needed(e)
	if up := apps[0].Sets(); !slices.Contains(up, "SecretManagerSecretAccess") || !slices.Contains(up, "SecretManagerReadOnly") {
		t.Errorf("%s: %v", apps[0].Name, up)
	}
	if ci := apps[1].Sets(); slices.Contains(ci, "SecretManagerSecretAccess") || !slices.Contains(ci, "SecretManagerReadOnly") {
		t.Errorf("%s: %v", apps[1].Name, ci)
	}
}

func TestOperatorsReadWhatTheFileRefersTo(t *testing.T) {
	e := load(t, minimal)
	e.Secrets.Values = map[string]estate.SecretValue{"TOKEN": {SecretManager: "app/token"}}
	apps := Needed(e)
	if up := apps[0].Sets(); !slices.Contains(up, "SecretManagerSecretAccess") || !slices.Contains(up, "SecretManagerReadOnly") {
		t.Errorf("%s: %v", apps[0].Name, up)
	}
	if ci := apps[1].Sets(); slices.Contains(ci, "SecretManagerSecretAccess") || !slices.Contains(ci, "SecretManagerReadOnly") {
		t.Errorf("%s: %v", apps[1].Name, ci)
	}
}

// No key works outside the project, and none can change IAM.
func TestRightsStayInTheProject(t *testing.T) {
	e := load(t, full)
	for _, a := range Needed(e) {
		if a.Project != e.Scaleway.Project || a.Days <= 0 || a.For == "" || a.Keep == "" || len(a.Grants) == 0 {
			t.Errorf("%+v is not complete", a)
		}
		for _, set := range a.Sets() {
			if strings.HasPrefix(set, "IAM") || strings.HasPrefix(set, "AllProducts") || strings.Contains(set, "Manager") &&
				!strings.HasPrefix(set, "SecretManager") {
				t.Errorf("%s has %s", a.Name, set)
			}
		}
		writes := slices.ContainsFunc(a.Sets(), func(s string) bool { return !strings.HasSuffix(s, "ReadOnly") })
		if reads := a.Name == "staging-ci"; reads == writes && a.Name != "staging-registry-pull" {
			t.Errorf("%s: %v", a.Name, a.Sets())
		}
	}
}

func TestNoKeyInTheClusterMayDeleteInstances(t *testing.T) {
	e := load(t, full)
	e.Maintenance.InCluster = true
	var denied []string
	for _, a := range Needed(e) {
		wide := a.Secret != "" && slices.Contains(a.Sets(), "InstancesFullAccess")
		if strings.Contains(a.calls(" "), "\ndeny InstancesServerDelete\n") != wide || strings.Contains(a.calls(" "), "=InstancesServerDelete") {
			t.Errorf("%s gets\n%s", a.Name, a.calls(" "))
		}
		if wide {
			denied = append(denied, a.Name)
		}
	}
	if !slices.Equal(denied, []string{"staging-storage", "staging-maintain"}) {
		t.Error(denied)
	}
}

func TestScriptSaysWhatElseEachKeyAllows(t *testing.T) {
	e := load(t, full)
	for _, a := range Needed(e) {
		script := Script(e, []Application{a}, false)
		if len(a.Also) == 0 || !strings.Contains(script, "its key can also:\n#   - "+strings.Join(a.Also, "\n#   - ")+"\n") {
			t.Errorf("%s allows %q, and its script says:\n%s", a.Name, a.Also, script)
		}
	}
	for _, warning := range []string{"delete the estate's etcd snapshots", "lock, journals and image file"} {
		for _, policy := range []bool{false, true} {
			e.Store.Policy = &policy
			if warns := strings.Contains(Script(e, Needed(e), false), warning); warns == policy {
				t.Errorf("with store.policy: %t, the script has %q: %t", policy, warning, warns)
			}
		}
	}
}

// A node uses its registry login for the pods of tenants too.
func TestWithTenantsNoPatchIsAdvised(t *testing.T) {
	e := load(t, full)
	for _, tenants := range []*estate.Tenants{nil, {Pools: []string{"sandbox"}}} {
		e.Tenants = tenants
		advice := puller(e).Keep
		if strings.Contains(advice, "patch") != (tenants == nil) || !strings.Contains(advice, "image pull secret") {
			t.Errorf("with the tenants %v, the key goes into %s", tenants, advice)
		}
	}
}

func TestScriptIsValidShell(t *testing.T) {
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), sh, "-n")
	cmd.Stdin = strings.NewReader(Script(load(t, full), Needed(load(t, full)), false))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

// The file's names are checked, and the script does not rely on that.
func TestNoNameBecomesCode(t *testing.T) {
	const name = "a'\"$(touch marker)`touch marker`\ntouch marker #"
	e := load(t, full)
	e.Name = name
	e.Addons.Storage.Key = name
	e.Scaleway.Project = name
	e.Store.Replica.Bucket = name
	cmd := exec.CommandContext(t.Context(), "sh")
	cmd.Dir = t.TempDir()
	cmd.Stdin = strings.NewReader("scw() { printf '%s\\n' \"$@\" >>calls; cat >/dev/null; }\n" + Script(e, Needed(e), false))
	if out, err := cmd.CombinedOutput(); err != nil || !strings.HasPrefix(string(out), "done: ") {
		t.Fatalf("%v: %s", err, out)
	}
	calls, err := os.ReadFile(filepath.Join(cmd.Dir, "calls"))
	if files, _ := os.ReadDir(cmd.Dir); err != nil || len(files) != 1 || !strings.Contains(string(calls), "\nname="+name+"\n") {
		t.Errorf("%v; the folder has %v, and the calls are\n%s", err, files, calls)
	}
}

// status warns in a key's last 30 days, or in the last third of its life. The script has to renew such a key.
func TestWhichKeysAreRenewed(t *testing.T) {
	const scw = `date() { echo 0; }; scw() { case "$2 $3" in 'security-settings get') echo %d;; 'api-key list') echo KEY %d %d;; esac; }; `
	for _, c := range []struct {
		limit, age, left int // in days
		want             string
	}{
		{0, 332, 32, "kept its API key"}, {0, 334, 30, "new API key"}, {0, 0, 20, "new API key"},
		{30, 10, 20, "kept its API key"}, {30, 20, 10, "new API key"}, {30, 340, 25, "new API key"},
		{1, 0, 1, "kept its API key"}, {1, 2, -1, "new API key"},
	} {
		script := fmt.Sprintf(scw, c.limit*86400, -c.age*86400, c.left*86400) + Application{Name: "a", Days: KeyDays}.Commands(false)[0]
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput(); err != nil || !strings.Contains(string(out), c.want) {
			t.Errorf("%+v: %v: %s", c, err, out)
		}
	}
}
