//go:build cluster || soak

package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
	"bastide/internal/vault"
)

// leavers is a running estate that the admin ines and the operator otto leave. The operator sam stays.
type leavers struct {
	*testing.T
	p      *rehearsal.Play
	estate *estate.Estate
	env    string

	keys    []age.Identity // of those who leave
	sshKeys []string
	otto    estate.Person
}

func leaversStayOut(t *testing.T, p *rehearsal.Play, e *estate.Estate) {
	l := &leavers{T: t, p: p, estate: e, env: p.Stage.Env}
	l.edit(l.env, `\z`, "\nacknowledged: [people.sshKey=otto, people.sshKey=sam]")
	l.edit(l.env, `\z`, "\npeople:\n"+l.person("ines", "admin")+l.person("otto", "operator")+l.person("sam", "operator"))
	l.says(0, `(?s)grants: .*admin rights to ines.*the role operator to otto`, "up", l.env, "--yes")
	old := l.copyOf(l.env)
	if open := l.access(); len(open) != 3 {
		t.Fatalf("before they leave, the test sees only this access: %q", open)
	}

	l.edit(l.env, `(?m)^.*name: (ines|otto),.*\n`, "")
	l.failedUpNamesThem()
	play(t, p, 0, "up", l.env, "--yes")
	l.says(1, `problem: a rotation is due: ines`, "status", l.env)
	l.playOldCheckouts(old)
	l.says(3, `(?s)admin rights to ines.*older than its newest copy.*git pull`, "plan", old, "--readmit", "ines,otto")
	if tier.Soak {
		play(t, p, 0, "secrets", "rotate", l.env, "--yes")
		play(t, p, 0, "status", l.env)
		l.says(3, `git pull`, "plan", old, "--readmit", "ines,otto")
		l.playOldCheckouts(old)
	}

	checkout := l.copyOf(l.env)
	l.copyFile(old, checkout, estate.FileName)
	l.says(0, `this file is older.*git pull`, "plan", checkout, "--readmit", "ines,otto")
	l.loseTheMemory(old)

	l.copyFile(old, l.env, estate.FileName)
	l.says(1, `problem: the file names keys that have left the estate: ines, otto\n  do: .*git pull`, "status", l.env)
	l.says(3, `--readmit ines,otto`, "up", l.env, "--yes", "--readmit", "otto")
	before := l.copyOf(l.env)
	l.edit(before, `(?m)^.*name: ines,.*\n`, "")
	l.copyFile(old, before, vault.PeopleFolder)
	l.says(0, `(?s)~ recipients.*grants: .*rights in Kubernetes to otto`, "plan", before, "--readmit", "otto")
	l.says(0, `admin rights to ines`, "up", l.env, "--yes", "--readmit", "ines,otto")
	l.says(3, `is also encrypted to ines; .*git pull`, "plan", before)
	play(t, p, 0, "status", l.env)
	l.leaveWithADeadWorker()
}

func (l *leavers) person(name, role string) string {
	key, err := age.GenerateX25519Identity()
	succeeds(l.T, err)
	file := filepath.Join(l.TempDir(), name)
	succeeds(l.T, exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", file).Run())
	public, err := os.ReadFile(file + ".pub")
	succeeds(l.T, err)
	if name != "sam" {
		l.keys = append(l.keys, key)
		l.sshKeys = append(l.sshKeys, vault.ShortDigest(string(bytes.TrimSpace(public)))[:8])
	}
	if name == "otto" {
		l.otto = estate.Person{Name: name, AgeKey: key.Recipient().String()}
	}
	return fmt.Sprintf("  - {name: %s, role: %s, ageKey: %s, sshKey: %s}\n", name, role, key.Recipient(), bytes.TrimSpace(public))
}

// failedUpNamesThem stops up where a kill could: before the deletion of a binding.
func (l *leavers) failedUpNamesThem() {
	const stop = "testdata/keep-bindings.yaml"
	l.kubectl("apply", "-f", stop)
	for !strings.Contains(l.kubectl("delete", "clusterrolebinding", "bastide:person:otto:reader", "--dry-run=server"), "denied") {
		l.Log("the policy is not in force yet")
	}
	l.says(1, `(?s)might still have access[^\n]*otto.*the old key of ines still opens`, "up", l.env, "--yes")
	said := l.kubectl("--as", "otto", "--as-group", l.otto.Group(), "label", "node", l.estate.Nodes()[0].Name, "a=b")
	if !strings.Contains(said, "may only cordon") {
		l.Errorf("an operator who is leaving has lost their limit: %s", said)
	}
	l.kubectl("delete", "-f", stop)
	for strings.Contains(l.kubectl("delete", "clusterrolebinding", "bastide:person:otto:reader", "--dry-run=server"), "denied") {
		l.Log("the policy is still in force")
	}
}

// playOldCheckouts runs each command that encrypts or registers keys in each kind of old checkout.
func (l *leavers) playOldCheckouts(old string) {
	worker := l.estate.Nodes()[1].Name
	for state, files := range map[string][]string{
		"old file":   {estate.FileName},
		"old bundle": {vault.FileName},
		"both":       {estate.FileName, vault.FileName, vault.PeopleFolder},
		"edited":     {estate.FileName, vault.FileName},
	} {
		for _, command := range []string{
			"up ENV --yes", "upgrade ENV --yes", "restore ENV --confirm small", "node replace ENV " + worker + " --yes",
			"node reset ENV " + worker + " --yes", "secrets rotate ENV --yes", "secrets rotate-ca ENV --yes",
			"secrets rekey ENV", "secrets set ENV NAME --from-file testdata/keep-bindings.yaml", "secrets new ENV",
			"etcd snapshot ENV",
		} {
			checkout := l.copyOf(l.env)
			for _, name := range files {
				l.copyFile(old, checkout, name)
			}
			if state == "edited" {
				l.edit(checkout, `acknowledged: \[`, "acknowledged: [controlPlane.count, ")
			}
			if command == "secrets new ENV" {
				succeeds(l.T, os.Remove(filepath.Join(checkout, vault.FileName)))
			}
			l.runInOldCheckout(state, command, checkout)
		}
		if open := l.access(); len(open) > 0 {
			l.Fatalf("%s: they have got back %q", state, open)
		}
	}
	// After the advised pull, a checkout has the files of the first one.
	l.says(0, `nothing to do`, "up", l.copyOf(l.env), "--yes")
}

func (l *leavers) runInOldCheckout(state, command, checkout string) {
	before := l.readable(checkout)
	args := strings.Fields(command)
	args[slices.Index(args, "ENV")] = checkout
	out, err := l.p.Command(l.Context(), args...).CombinedOutput()
	if (err != nil || state != "old bundle") && !bytes.Contains(out, []byte("git pull")) {
		l.Errorf("%s, %s: it does not advise a pull: %v\n%s", state, command, err, out)
	}
	for digest, file := range l.readable(checkout) {
		if before[digest] == "" {
			l.Fatalf("%s, %s: a key that has left opens %s:\n%s", state, command, file, out)
		}
	}
}

// leaveWithADeadWorker ends up when the last right is gone, because the rest of it would wait for the worker.
func (l *leavers) leaveWithADeadWorker() {
	faults(l.T, l.p, "events: [{node: "+l.estate.Nodes()[1].Name+", event: hardware-fails}]")
	l.edit(l.env, `(?m)^.*name: (ines|otto),.*\n`, "")
	up := l.p.Command(l.Context(), "up", l.env, "--yes", "--output", "json")
	out, err := up.StdoutPipe()
	succeeds(l.T, err)
	succeeds(l.T, up.Start())
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		if strings.Contains(lines.Text(), `"type":"event"`) && strings.Contains(lines.Text(), "credentials/otto") {
			_ = up.Process.Signal(os.Interrupt) // it may have ended by an earlier one
		}
	}
	err = up.Wait()
	if open := l.access(); len(open) > 0 {
		l.Errorf("up ended with %v, and they still have %q", err, open)
	}
}

// access lists what the leavers have at Scaleway and in Kubernetes.
func (l *leavers) access() (open []string) {
	state := text(l.T, l.p, "/sim/state")
	for _, key := range l.sshKeys {
		if strings.Contains(state, "-bastide-"+key) {
			open = append(open, "the SSH key "+key)
		}
	}
	if said := l.kubectl("get", "clusterrolebindings", "-o", "name"); strings.Contains(said, ":otto:") || !strings.Contains(said, ":sam:") {
		open = append(open, "bindings")
	}
	return open
}

// readable lists the files of a checkout and the region's objects that a leaver decrypts, by their digests.
func (l *leavers) readable(checkout string) map[string]string {
	found := map[string]string{}
	for _, dir := range []string{checkout, l.p.Stage.Region} {
		succeeds(l.T, filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || (dir != checkout && !strings.Contains(file, "/objects/")) {
				return nil // the nodes' own files come and go
			}
			sealed, _ := os.ReadFile(file) // so do the versions of the lock
			for _, in := range []io.Reader{bytes.NewReader(sealed), armor.NewReader(bytes.NewReader(sealed))} {
				if _, err := age.Decrypt(in, l.keys...); err == nil {
					found[vault.Digest(sealed)] = file
				}
			}
			return nil
		}))
	}
	return found
}

func (l *leavers) says(code int, pattern string, args ...string) {
	l.Helper()
	if said := play(l.T, l.p, code, args...); !regexp.MustCompile(pattern).MatchString(said) {
		l.Errorf("bastide %s does not say %q:\n%s", args[0], pattern, said)
	}
}

// kubectl returns all output, also that of a refusal.
func (l *leavers) kubectl(args ...string) string {
	l.Helper()
	out, err := l.p.Command(l.Context(), append([]string{"door", l.env, "--", program.Need(l, "kubectl")}, args...)...).CombinedOutput()
	if err != nil && !bytes.Contains(out, []byte("denied")) {
		l.Fatalf("kubectl %v: %v\n%s", args, err, out)
	}
	return string(out)
}

func (l *leavers) copyOf(env string) string {
	dir := filepath.Join(l.TempDir(), "env")
	succeeds(l.T, exec.Command("cp", "-a", env, dir).Run())
	return dir
}

func (l *leavers) copyFile(from, to, name string) {
	succeeds(l.T, exec.Command("cp", "-r", filepath.Join(from, name), to).Run())
}

func (l *leavers) edit(env, pattern, replacement string) {
	file := filepath.Join(env, estate.FileName)
	content, err := os.ReadFile(file)
	succeeds(l.T, err)
	succeeds(l.T, os.WriteFile(file, regexp.MustCompile(pattern).ReplaceAllLiteral(content, []byte(replacement)), 0o600))
}
