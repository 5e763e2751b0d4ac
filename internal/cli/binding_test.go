package cli_test

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// account is a second region, which plays the real account of a shell. It counts the requests that it gets.
type account struct {
	*testing.T
	shell    []string
	requests atomic.Int64
}

func newAccount(t *testing.T) *account {
	a := &account{T: t}
	access := newStage(t).region.Access

	for name, address := range map[string]string{"SCW_API_URL": access.URL, "SCW_S3_ENDPOINT": access.S3,
		"BASTIDE_REPLICA_ENDPOINT": access.Elsewhere} {
		t.Setenv(name, inFrontOf(t, address, func() { a.requests.Add(1) }))
	}
	t.Setenv("SCW_SECRET_KEY", "6a1b1b7e-0000-4000-8000-000000000002")
	t.Setenv(vault.IdentityVariable, "")

	a.shell = os.Environ()
	return a
}

// inFrontOf returns the address of a proxy that reports each request.
func inFrontOf(t *testing.T, address string, report func()) string {
	target, err := url.Parse(address)
	check(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0) // the tests cancel calls

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		report()
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// run runs a command in the account's shell. A bound command changes the variables of its process, so it sets them
// before and afterwards.
func (a *account) run(ctx context.Context, args ...string) (outcome.Code, string) {
	a.Helper()
	a.enter()
	defer a.enter()
	return execute(ctx, a.T, args...)
}

func (a *account) enter() {
	os.Clearenv()
	for _, entry := range a.shell {
		name, value, _ := strings.Cut(entry, "=")
		check(a.T, os.Setenv(name, value)) //nolint:usetesting // newStage has registered the clean-up of what differs
	}
}

func (a *account) wantNoRequest(after []string) {
	a.Helper()
	if n := a.requests.Swap(0); n > 0 {
		a.Errorf("bastide %s sent %d requests to the real account", strings.Join(after, " "), n)
	}
}

// setAccess changes a field of the file that says how to reach the stage's region.
func (s *stage) setAccess(field string, value json.RawMessage) {
	file := filepath.Join(s.Region, "region.json")
	text, err := os.ReadFile(file)
	s.must(err)

	var fields map[string]json.RawMessage
	s.must(json.Unmarshal(text, &fields))
	fields[field] = value

	text, err = json.Marshal(fields)
	s.must(err)
	s.must(os.WriteFile(file, text, 0o600))
}

// end makes the stage's region look as it does after sim stop.
func (s *stage) end() { s.setAccess("pid", json.RawMessage("0")) }

// worksWithoutRegion lists the commands that need no region, by the reason.
var worksWithoutRegion = map[string][]string{
	"they read only files": {"cost", "diff", "gitops password", "graph --offline", "render addons", "render estate",
		"render machines", "secrets fingerprint", "secrets keygen", "secrets list", "validate"},
	encrypts: {"secrets import", "secrets new", "secrets rekey", "secrets remove", "secrets set"},
}

const encrypts = "they encrypt, and ask the bucket for removed age keys only if they can"

func isListed(name string, lists map[string][]string) bool {
	for _, names := range lists {
		if slices.Contains(names, name) {
			return true
		}
	}
	return false
}

// linesWithoutOwnRegion leaves out the plain rehearsal, which starts a region and a cluster of its own.
func linesWithoutOwnRegion(t *testing.T) []commandLine {
	return slices.DeleteFunc(everyCommandLine(t, "2027-01-01T00:00:00Z"), func(l commandLine) bool { return l.name == "rehearse" })
}

func TestNoCommandOfARehearsalReachesTheAccountOfTheShell(t *testing.T) {
	s := newStage(t)
	s.edit("name: small\n", "name: staging\n")
	s.faults(stop)

	// Some commands never end by themselves, and up would wait for nodes. So each ends at its first call.
	var reached atomic.Pointer[context.CancelFunc]
	var calls atomic.Int64
	report := func() {
		calls.Add(1)
		(*reached.Load())()
	}
	s.setAccess("url", json.RawMessage(`"`+inFrontOf(t, s.region.Access.URL, report)+`"`))
	s.setAccess("s3", json.RawMessage(`"`+inFrontOf(t, s.region.Access.S3, report)+`"`))
	genuine := newAccount(t)

	var callers []string
	for _, line := range linesWithoutOwnRegion(t) {
		ctx, cancel := context.WithCancel(t.Context())
		reached.Store(&cancel)
		genuine.run(ctx, line.in(s.Env)...)
		cancel()

		genuine.wantNoRequest(line.words)
		if calls.Swap(0) > 0 {
			callers = append(callers, line.name)
		}
	}

	for _, name := range []string{"destroy", "up", "status", "restore", "iam", "door", "maintain", "rehearse --restore-drill"} {
		if !slices.Contains(callers, name) {
			t.Errorf("bastide %s did not call the rehearsal's region; these did: %v", name, callers)
		}
	}
}

func TestCommandsOfAnEndedRehearsalRefuse(t *testing.T) {
	s := newStage(t)
	s.end()
	genuine := newAccount(t)

	for _, line := range linesWithoutOwnRegion(t) {
		code, text := genuine.run(t.Context(), line.in(s.Env)...)

		genuine.wantNoRequest(line.words)
		refused := code == outcome.Refused && strings.Contains(text, "the simulated region of "+s.Env+" has ended")
		if want := !isListed(line.name, worksWithoutRegion); refused != want {
			t.Errorf("bastide %s refuses: %t, want %t; exit code %d:\n%s", line.name, refused, want, code, text)
		}
	}

	if code, text := genuine.run(t.Context(), "secrets", "fingerprint", s.Env); code != outcome.Done {
		t.Errorf("the copy's own age key was not used: exit code %d:\n%s", code, text)
	}
}

func TestEveryWayToNameACopyIsBound(t *testing.T) {
	s := newStage(t)
	genuine := newAccount(t)
	elsewhere := t.TempDir()
	copyTo := func(dir string) string {
		s.must(os.CopyFS(dir, os.DirFS(s.Env)))
		return dir
	}

	moved := copyTo(filepath.Join(elsewhere, "moved"))
	s.must(os.Remove(filepath.Join(s.Env, ".bastide-simulated"))) // older releases wrote none
	link := filepath.Join(elsewhere, "link")
	s.must(os.Symlink(s.Env, link))
	t.Chdir(link)

	for _, env := range []string{moved, s.Env, link, filepath.Join(link, estate.FileName), ".", "../env",
		copyTo(filepath.Join(s.Dir, "before", "env", "env"))} {
		code, text := genuine.run(t.Context(), "plan", env)

		genuine.wantNoRequest([]string{"plan", env})
		if code != outcome.Done || !strings.Contains(text, "zone fr-par-1 (simulated)\n") {
			t.Errorf("bastide plan %s: exit code %d, want a simulated plan:\n%s", env, code, text)
		}
	}

	// Without a marker, the same files are an ordinary environment, which uses the shell's account.
	ordinary := copyTo(filepath.Join(elsewhere, "ordinary"))
	genuine.run(t.Context(), "unlock", ordinary)
	if genuine.requests.Swap(0) == 0 {
		t.Error("an ordinary environment did not reach the account")
	}

	if code, text := genuine.run(t.Context(), "status", ordinary, moved); code != outcome.Refused || !strings.Contains(text, "cannot be read together") {
		t.Errorf("status of both kinds: exit code %d:\n%s", code, text)
	}

	s.must(os.Remove(filepath.Join(s.Dir, ".bastide-rehearsal")))
	s.must(os.Remove(filepath.Join(s.Region, "region.json")))
	if code, text := genuine.run(t.Context(), "destroy", moved, "--yes"); code != outcome.Refused || !strings.Contains(text, "has ended") {
		t.Errorf("destroy of a copy whose rehearsal was deleted: exit code %d:\n%s", code, text)
	}
	genuine.wantNoRequest([]string{"destroy", moved})
}

func TestRehearsalShellRefusesTheUsersOwnEnvironment(t *testing.T) {
	s := newStage(t)
	own := filepath.Join(t.TempDir(), "staging")
	s.want(outcome.Done, "", "init", own, "--yes", "--admin", "198.51.100.7", "--ssh-key", "new")
	before := len(s.asked())

	refusesAll := func() {
		for _, line := range linesWithoutOwnRegion(t) {
			if !isListed(line.name, worksWithoutRegion) || slices.Contains(worksWithoutRegion[encrypts], line.name) {
				s.want(outcome.Refused, own+" is not part of the rehearsal in "+s.Dir, line.in(own)...)
			}
		}
	}
	refusesAll()
	s.must(os.Remove(filepath.Join(own, vault.FileName))) // secrets restore would install the throwaway bundle
	refusesAll()

	if calls := s.asked()[before:]; len(calls) > 0 {
		t.Errorf("refused commands called the region: %v", calls)
	}
	s.want(outcome.Done, "is valid", "validate", own)

	// A checkout of the copy has the throwaway keys, with or without its bundle.
	checkout := t.TempDir()
	for _, name := range []string{estate.FileName, vault.FileName} {
		s.must(os.WriteFile(filepath.Join(checkout, name), s.file(filepath.Join(s.Env, name)), 0o600))
		s.want(outcome.Done, "", "unlock", checkout)
	}
}

func TestRehearsalDoesNotUseTheKeyOfARealReplica(t *testing.T) {
	s := newStage(t)
	genuine := inFrontOf(t, s.region.Access.Elsewhere, func() { t.Error("the real replica got a request") })

	// env.sh leaves these variables alone if the replica was added to the copy later.
	for _, endpoint := range []string{genuine, ""} {
		t.Setenv("BASTIDE_REPLICA_ENDPOINT", endpoint)
		t.Setenv("BASTIDE_REPLICA_ACCESS_KEY", "real")
		t.Setenv("BASTIDE_REPLICA_SECRET_KEY", "real")
		s.want(outcome.Refused, "BASTIDE_REPLICA_ACCESS_KEY", "secrets", "restore", s.Env, "--from", "replica")
	}
}
