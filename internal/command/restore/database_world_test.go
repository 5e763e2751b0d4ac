//go:build cluster || soak

package restore

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/backup"
	"bastide/internal/backup/dumps"
	"bastide/internal/backup/points"
	"bastide/internal/door/postgres"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway/api"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/store"
	"bastide/internal/vault"
)

const databaseEstate = `addons: {defaults: false}
store: {replica: {endpoint: "https://s3.example.net", region: eu-west-1, bucket: copies}}
backup: {volumes: true, postgres: true, copies: {}}
services:
  postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}, {name: report, privileges: {app: readonly}}]}
`

// databaseWorld is a real PostgreSQL behind the bastion, with a bucket and a replica. It has no cluster, so a stored
// snapshot stands in for etcd.
type databaseWorld struct {
	*testing.T
	url    string
	dir    string
	vars   map[string]string
	bundle *vault.Bundle
	env    operation.Env // for the test's own calls
	survey *session.Survey

	mu   sync.Mutex
	said string // by the last command
}

func newDatabaseWorld(t *testing.T) *databaseWorld { return newDatabaseWorldWith(t, "", nil) }

// newDatabaseWorldWith takes the file's engine, and the folders of other versions of PostgreSQL. Both are optional.
func newDatabaseWorldWith(t *testing.T, engine string, programs map[string]string) *databaseWorld {
	t.Parallel()
	region, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: 1000, Postgres: programs,
		Elsewhere: &sim.Elsewhere{Region: "eu-west-1", Buckets: []string{"copies"}}, Access: sim.Access{AccessKey: sim.AccessKey,
			SecretKey: "6a1b1b7e-0000-4000-8000-000000000001", Project: "11111111-1111-4111-8111-111111111111", Region: "fr-par", Zone: "fr-par-1"}})
	must(t, err)
	t.Cleanup(func() { must(t, region.Close()) })
	w := &databaseWorld{T: t, url: region.Access.URL, dir: t.TempDir(), vars: map[string]string{"HOME": t.TempDir()}}
	for _, pair := range region.Access.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		w.vars[name] = value
	}
	w.writeFiles()
	if engine != "" {
		w.writeEngine(engine)
	}
	w.env = w.newRun()
	w.up()
	w.survey, err = w.env.Resources(t.Context(), session.Request{})
	must(t, err)
	w.sql("app", "CREATE TABLE records (n int PRIMARY KEY); INSERT INTO records VALUES (1); GRANT SELECT ON records TO report")
	return w
}

func (w *databaseWorld) writeFiles() {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public, err := ssh.NewPublicKey(private.Public())
	must(w.T, err)
	block, err := ssh.MarshalPrivateKey(private, "")
	must(w.T, err)
	file, _, _ := strings.Cut(string(stored(w.T, "env/estate.yaml")), "addons:")
	file = regexp.MustCompile(`ssh-ed25519 \S+`).ReplaceAllLiteralString(file, strings.TrimSpace(string(ssh.MarshalAuthorizedKey(public))))
	w.vars["BASTIDE_SSH_IDENTITY"] = filepath.Join(w.dir, "key")
	for name, text := range map[string][]byte{"key": pem.EncodeToMemory(block), "estate.yaml": []byte(file + databaseEstate),
		"secrets.age": stored(w.T, "env/secrets.age")} {
		must(w.T, os.WriteFile(filepath.Join(w.dir, name), text, 0o600))
	}
}

// listener is a user who agrees to everything.
type listener struct {
	*model
	w *databaseWorld
}

func (l listener) Notice(text string) {
	l.w.mu.Lock()
	defer l.w.mu.Unlock()
	l.w.said += text + "\n"
}

func (w *databaseWorld) newRun(decorators ...api.Decorator) operation.Env {
	user := listener{&model{}, w}
	s, err := session.Open(session.Config{Path: w.dir, Writes: true, Notice: user.Notice,
		LookupEnv: func(name string) (string, bool) { value, ok := w.vars[name]; return value, ok }})
	must(w.T, err)
	w.Cleanup(func() { _ = s.Close() })
	if w.bundle == nil {
		w.bundle, err = s.Vault().Load(vault.Keys{IdentityFile: format1 + "throwaway-identity.txt"}, storedTime(w.T, "2026-12-29T00:00:00Z"))
		must(w.T, err)
	}
	s.Use(w.bundle)
	cloud, err := s.Cloud(w.Context(), decorators...)
	must(w.T, err)
	cloud.Pace.First = 5 * time.Millisecond
	cloud.Pace.Max = 20 * time.Millisecond
	cloud.Pace.Settle = 20 * time.Millisecond
	return operation.Env{Session: s, User: user}
}

func (w *databaseWorld) locked(do func(context.Context) error) {
	w.Helper()
	ctx, lock, err := w.env.Lock(w.Context())
	must(w.T, err)
	defer lock.Release(ctx, nil)
	must(w.T, do(ctx))
}

// up applies the part of the plan that needs no node.
func (w *databaseWorld) up() {
	w.Helper()
	w.locked(func(ctx context.Context) error {
		v, err := w.env.Survey(ctx, session.Request{SetsPermissions: true})
		must(w.T, err)
		needed := regexp.MustCompile(`postgres|gateway|bastion|ssh|vpc|private-network`)
		part := v.Plan().Only(func(a plan.Action) bool {
			return a.Step.Kind.Facts().Layer == blueprint.LayerCloud && needed.MatchString(a.Step.ID)
		})
		return w.env.Apply(ctx, &operation.Survey{Survey: v}, part, func(run.Event) {})
	})
}

func (w *databaseWorld) keeper() *points.Keeper {
	k, err := points.Open(w.Context(), w.env.Session)
	must(w.T, err)
	return k
}

func (w *databaseWorld) bucket() *store.Store {
	bucket, err := w.env.Store()
	must(w.T, err)
	return bucket
}

// point takes one that undoes nothing.
func (w *databaseWorld) point() (p points.Point) {
	w.Helper()
	w.locked(func(ctx context.Context) error {
		etcd, err := Snapshots{w.env}.ReadFile(format1+"bucket/snapshot.snap.zst.age", false)
		must(w.T, err)
		defer etcd.Close()
		bucket, err := backup.Open(w.env.Session, secrets.FromStore)
		must(w.T, err)
		p, err = w.keeper().TakeUndo(ctx, bucket.Database(etcd.file), store.Point{}, "")
		return err
	})
	return p
}

// query returns the first column, or PostgreSQL's error code.
func (w *databaseWorld) query(user, statements string) (string, error) {
	secret, err := w.survey.Cloud.Identity().SecretValue(w.Context(), estate.PasswordsPath("kept")+"/"+user)
	must(w.T, err)
	var at struct{ Host, Port, Password string }
	must(w.T, json.Unmarshal([]byte(secret.Data.Reveal()), &at))
	rows, err := postgres.Login{Address: net.JoinHostPort(at.Host, at.Port), Database: "app", User: user, Password: at.Password,
		Dial: w.env.Dialer(w.Context(), w.survey)}.Run(w.Context(), statements)
	return strings.Join(rows, " ") + postgres.Code(err), err
}

func (w *databaseWorld) sql(user, statements string) {
	w.Helper()
	_, err := w.query(user, statements)
	must(w.T, err)
}

func (w *databaseWorld) want(user, statements, want string) {
	w.Helper()
	if have, err := w.query(user, statements); have != want {
		w.Fatalf("%s as %s: %q, want %q: %v\n%s", statements, user, have, want, err, w.said)
	}
}

const allRecords = "SELECT n FROM records ORDER BY n"

func (w *databaseWorld) state() dumps.State {
	s, err := w.keeper().Databases().State(w.Context())
	must(w.T, err)
	return s
}

// wantOnly checks the records, and that no restore has left an entry or a scratch database.
func (w *databaseWorld) wantOnly(records string) {
	w.Helper()
	w.want("app", allRecords, records)
	s := w.state()
	if names := fmt.Sprint(slices.Sorted(maps.Keys(s.On.Databases))); names != "[app rdb]" || len(s.Record.Parts) > 0 || s.Record.Scratch.Name != "" {
		w.Fatalf("the databases are %s, and the record is %+v", names, s.Record)
	}
}

func (w *databaseWorld) call(method, path, body string) {
	w.Helper()
	r, err := http.NewRequestWithContext(w.Context(), method, w.url+path, strings.NewReader(body))
	must(w.T, err)
	r.Header.Set("X-Auth-Token", w.vars["SCW_SECRET_KEY"])
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	must(w.T, err)
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode >= 300 {
		text, _ := io.ReadAll(answer.Body)
		w.Fatalf("%s: %s", path, text)
	}
}

func (w *databaseWorld) faults(script string) { w.call("POST", "/sim/faults", script) }

// optionsOf reads the flags in a command or in advice.
func optionsOf(text string) Options {
	o := Options{Database: "app", Confirmed: true,
		Choice: Choice{From: secrets.FromStore, Partial: strings.Contains(text, "--partial"),
			Continue: strings.Contains(text, "--continue")},
		NoTrial: strings.Contains(text, "--no-trial"), Unsaved: strings.Contains(text, "--no-last-snapshot")}
	if id := regexp.MustCompile(`--point (\S+Z)`).FindStringSubmatch(text); id != nil {
		o.Point = id[1]
	}
	if strings.Contains(text, "--from replica") {
		o.From = secrets.FromReplica
	}
	return o
}

func (w *databaseWorld) restore(flags string) DatabaseRestored {
	w.Helper()
	w.said = ""
	r, err := Database(w.Context(), w.newRun(), optionsOf(flags))
	if err != nil {
		w.Fatalf("restore %s: %v\n%s", flags, err, w.said)
	}
	return r
}

// fails returns the last group of a pattern that the error has to match.
func (w *databaseWorld) fails(flags, pattern string) string {
	w.Helper()
	_, err := Database(w.Context(), w.newRun(), optionsOf(flags))
	found := regexp.MustCompile(pattern).FindStringSubmatch(fmt.Sprint(err))
	if found == nil {
		w.Fatalf("restore %s: %v, want %s\n%s", flags, err, pattern, w.said)
	}
	return found[len(found)-1]
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// killed runs a restore that ends before or after its nth change at Scaleway, and says whether it came that far.
func (w *databaseWorld) killed(flags string, n int, after bool) bool {
	ctx, kill := context.WithCancel(w.Context())
	defer kill()
	_, err := Database(ctx, w.newRun(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if r.Method == http.MethodGet {
				return next.RoundTrip(r)
			}
			n--
			if n != 0 {
				return next.RoundTrip(r)
			}
			defer kill()
			if after {
				_, _ = next.RoundTrip(r)
			}
			return nil, context.Canceled
		})
	}), optionsOf(flags))
	if ctx.Err() == nil {
		must(w.T, err)
	}
	return ctx.Err() != nil
}
