package cli_test

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bastide/internal/cli"
	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
	"bastide/internal/sim/api"
	"bastide/internal/vault"
)

// support runs the command, and returns its output and the files of its archive as one text.
func (s *stage) support(env string, flags ...string) string {
	s.Helper()
	file := filepath.Join(s.TempDir(), "a.tar.gz")
	code, all := s.run(append([]string{"support", env, "--out", file}, flags...)...)
	f, err := os.Open(file)
	if code != outcome.Done || err != nil {
		s.Fatalf("exit code %d, %v\n%s", code, err, all)
	}
	defer func() { _ = f.Close() }()
	zipped, err := gzip.NewReader(f)
	if err != nil {
		s.Fatal(err)
	}
	for archive := tar.NewReader(zipped); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		text, unread := io.ReadAll(archive)
		if err != nil || unread != nil {
			s.Fatal(err, unread)
		}
		_, name, _ := strings.Cut(h.Name, "/")
		all += "\n== " + name + "\n" + string(text)
	}
}

func TestSupportWorksWithWhateverIsMissing(t *testing.T) {
	s := newStage(t)
	file := filepath.Join(s.Env, "estate.yaml")
	valid, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	valid = regexp.MustCompile(`\ntalos:\n( +)`).ReplaceAll(valid, []byte("\ntalos:\n${1}patches: {all: [p.yaml]}\n${1}"))
	write(file, string(valid))
	patch := filepath.Join(s.Env, "p.yaml")
	write(patch, "machine: {env: {A: CANARY}}\n")
	check := func(name, text string, want ...string) {
		t.Helper()
		for _, w := range append(want, "== README.txt", "== versions.txt\nbastide ") {
			if !strings.Contains(text, w) {
				t.Errorf("%s: %q is not in\n%.3000s", name, w, text)
			}
		}
		if i := max(strings.Index(text, "CANARY"), strings.Index(text, s.region.Access.SecretKey)); i >= 0 {
			t.Errorf("%s: a secret is in\n%.400s", name, text[max(i-200, 0):])
		}
	}
	check("no cluster", s.support(s.Env), "Nothing is missing", "== estate.yaml", "name: "+s.estate.Name, "== plan.txt", "== plan.json",
		"== status.txt", "== calls.log", "== patches/1-")
	check("no time", s.support(s.Env, "--timeout", "1ns"), "missing: plan", "== estate.yaml")
	check("no file", s.support(filepath.Join(s.Dir, "nowhere")), "missing: estate.yaml", "there is no estate file here")

	write(patch, "machine:\n  env: A=CANARY # CANARY\n")
	check("wrong patch", s.support(s.Env), "missing: status", "env: '******'", "== plan.txt")
	write(file, string(valid)+"\npassword: CANARY # CANARY\ngitops: {repository: 'https://me:CANARY@example.org/a', path: a, values: {a: CANARY}}\n")
	check("invalid file", s.support(s.Env), "missing: a valid file", "password: '******'", "https://******@example.org/a")
	write(file, string(valid)+"\ndns: {ttl: CANARY"+strings.Repeat("-and-more", 30)+"}\n")
	check("a value that is quoted in part", s.support(s.Env), "missing: a valid file")
	write(file, string(valid)+"\npassword: *CANARY\n")
	check("no YAML", s.support(s.Env), "it cannot be masked")
	write(file, string(valid))

	t.Setenv(vault.IdentityVariable, "AGE-SECRET-KEY-1CANARY")
	check("damaged age key", s.support(s.Env), "missing: status", vault.IdentityVariable+" is not an age identity", "== plan.txt")
	t.Setenv("SCW_SECRET_KEY", "")
	check("no API key", s.support(s.Env), "missing: plan", "there is no API key", "== estate.yaml")

	if got := s.writes(); len(got) > 0 {
		t.Errorf("calls that change something: %v", got)
	}
	if code, text := s.run("support", s.Env, "--out", file); code != outcome.Refused {
		t.Errorf("it replaces a file: exit code %d\n%s", code, text)
	}
}

func TestDebugLogsEachCall(t *testing.T) {
	s := newStage(t)
	_, plan := s.run("plan", s.Env, "--debug")
	_, unlock := s.run("unlock", s.Env, "--debug")
	res, err := http.Get(s.region.Access.URL + "/sim/requests")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	var served []api.Request
	if err := json.NewDecoder(res.Body).Decode(&served); err != nil || len(served) == 0 {
		t.Fatal(len(served), err)
	}
	text := plan + unlock
	for _, r := range served {
		// plan hardly waits for prices, so it may end before they come.
		line := regexp.MustCompile(`(?m)^bastide: debug: \S+Z \w+ ` + r.Method + ` \S+` + regexp.QuoteMeta(r.Path) +
			`\S* -> \d{3} request-id=\S+ \(\S+s\)$`)
		if !line.MatchString(text) && !strings.Contains(r.Path, "catalog") {
			t.Errorf("%s %s is not logged", r.Method, r.Path)
		}
	}
	if !strings.Contains(text, "Z scaleway GET") || !strings.Contains(text, "Z storage ") || strings.Contains(text, s.region.Access.SecretKey) {
		t.Error(text)
	}
	if _, quiet := s.run("unlock", s.Env); strings.Contains(quiet, "debug:") {
		t.Error(quiet)
	}
}

func TestKeyGivenAsAnArgumentIsNotShown(t *testing.T) {
	s := newStage(t)
	for _, key := range []string{"AGE-SECRET-KEY-1CANARY" + strings.Repeat("Q", 52),
		"-----BEGIN OPENSSH PRIVATE KEY-----\nCANARY" + strings.Repeat("Q", 64) + "\n-----END OPENSSH PRIVATE KEY-----\n"} {
		for _, args := range [][]string{
			{"plan", "--", key}, {"plan", s.Env, "--timeout=" + key}, {"init", filepath.Join(s.Dir, "new"), "--yes", "--ssh-key=" + key},
		} {
			if code, text := s.run(args...); code != outcome.Refused || strings.Contains(text, "CANARY") || strings.Contains(text, "unknown flag") {
				t.Errorf("%q: exit code %d\n%s", args, code, text)
			}
		}
	}
}

// withoutReport are the commands that change neither an estate nor its secrets, or have their own form
// of report. A report has the command line, so those that could get a secret there by mistake have none either.
var withoutReport = strings.Split("secrets set,secrets remove,secrets list,secrets show,secrets keygen,"+
	"explain,validate,schema,diff,render estate,render machines,render addons,render tenant,sim env,sim serve,sim stop,iam,cost,door,kubeconfig,"+
	"history,talosconfig,watch,doctor,output,graph,support,probe,image check,image list,etcd list,secrets fingerprint,export tofu,gitops "+
	"password,backup list,backup show,kubectl,talosctl,node list,version,help", ",")

func TestEveryChangeReportsItsFailure(t *testing.T) {
	s := &stage{T: t, Stage: &rehearsal.Stage{Dir: t.TempDir()}}
	t.Setenv("SCW_CONFIG_PATH", os.DevNull)
	t.Setenv("SCW_ACCESS_KEY", "")
	t.Setenv("SCW_SECRET_KEY", "")
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
		name := strings.TrimPrefix(cmd.CommandPath(), "bastide ")
		if cmd.HasSubCommands() || cmd.Hidden || slices.Contains(withoutReport, name) {
			return
		}
		page := filepath.Join(t.TempDir(), "page.html")
		args := append(strings.Fields(name), "--report", page)
		for _, argument := range strings.Fields(cmd.Use)[1:] {
			if strings.HasPrefix(argument, "[") {
				break
			}
			args = append(args, filepath.Join(os.DevNull, "nowhere"))
		}
		code, text := s.run(args...)
		html, err := os.ReadFile(page)
		if code == outcome.Done || err != nil || !regexp.MustCompile(`<title>(Refused|Failed|Unknown): bastide `+name).Match(html) {
			t.Errorf("bastide %s writes no report of its failure (exit code %d, %v); give it one with a.asks or a.reports, or to withoutReport\n%s", name,
				code, err, text)
		}
	}
	visit(cli.Commands())
}
