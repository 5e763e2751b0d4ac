//go:build soak

package dataloss

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"bastide/internal/door/postgres"
	"bastide/internal/rehearsal"
	"bastide/internal/sim/nodetest"
	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// onCluster runs the binary against the real etcd, Kubernetes and PostgreSQL of a simulated region. Its clock cannot be
// set, so a wait only makes the objects of the bucket older.
type onCluster struct {
	regionClient
	play    *rehearsal.Play
	waited  time.Duration
	api     *http.Transport
	apiHost string
	proxy   rehearsal.DoorProxy

	noDatabase bool // the file has none
	destroyed  bool // and no restore has brought the gateway back
	reopenDoor func()
}

// One estate lives through all histories, with one ledger. So a failure is saved with all that came before it.
func TestSearchOnACluster(t *testing.T) {
	p := startCluster(t, noCalendar)
	var before script.History
	search(t, "on a cluster", 1, p.Counts, func(seed uint64) verdict {
		h := slices.DeleteFunc(script.Generate(seed), func(s script.Step) bool { return s == "without database" })
		v := play(t.Context(), p, append(h, "redeploy", "write", "recover", "write"))
		before = append(before, v.played...)
		v.played = before
		return v
	})
}

func TestScriptOnACluster(t *testing.T) {
	file := *scripts
	if strings.Contains(file, "*") {
		file = "testdata/scripts/claims-and-namespace.txt"
	}
	v := play(t.Context(), startCluster(t, noCalendar), readScript(t, file))
	t.Log("\n" + v.log)
	must(t, v.err)
}

// openRegion starts an empty region for the estate with a patch.
func openRegion(t *testing.T, patch string) (*onCluster, *Player) {
	nodetest.Kubernetes(t)
	if os.Getenv("BASTIDE") == "" {
		t.Skip("BASTIDE does not name the binary; make histories and make soak set it")
	}
	stage, p := newStage(t, patch, false)
	region, err := rehearsal.Open(t.Context(), stage, os.Getenv("BASTIDE"), 20)
	must(t, err)
	t.Cleanup(func() { must(t, region.Close()) })
	w := &onCluster{regionClient: regionClient{region.Access, http.DefaultTransport}, play: region}
	p.World = w
	p.Account = accountWithScw{t, region}
	return w, p
}

// noCalendar is a patch without the restore points that count the days of the calendar.
const noCalendar = "backup: {points: {daily: 0, weekly: 0}}"

func startCluster(t *testing.T, patch string) *Player {
	w, p := openRegion(t, patch)
	p.LoadsCopies = true
	p.RealClock = true
	p.OneNode = patch == oneNode
	w.noDatabase = p.OneNode
	p.Counts = map[string]int{}
	if out, err := w.play.Command(t.Context(), "up", p.Env, "--yes").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	w.openDoor(t)
	w.reopenDoor = func() { w.openDoor(t) }
	must(t, p.Begin(t.Context()))
	return p
}

func (w *onCluster) openDoor(t *testing.T) {
	door := w.play.Command(t.Context(), "door", w.play.Stage.Env, "--", "sh", "-c", `echo "$KUBECONFIG ${HTTPS_PROXY:-none}"; read -r end`)
	in, err := door.StdinPipe()
	must(t, err)
	out, err := door.StdoutPipe()
	must(t, errors.Join(err, door.Start()))
	t.Cleanup(func() { _ = errors.Join(in.Close(), door.Wait()) })
	var kubeconfig string
	_, err = fmt.Fscan(bufio.NewReader(out), &kubeconfig, &w.proxy)
	must(t, err)
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	must(t, err)
	secure, err := rest.TLSConfigFor(config)
	must(t, err)
	w.apiHost = config.Host
	w.api = &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}
	if w.proxy != "none" { // the simulated nodes of a public estate are on loopback
		w.api.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(string(w.proxy)) }
	}
}

// Run starts the command behind a shell that waits, because the region has to know whom to kill.
func (w *onCluster) Run(ctx context.Context, args []string, kill script.Fault) ([]byte, string, int, error) {
	cmd := w.play.Command(ctx, args...)
	cmd.Args = slices.Concat([]string{"sh", "-c", `read -r go; exec "$@"`, "sh"}, cmd.Args)
	cmd.Path = "/bin/sh"
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	gate, err := cmd.StdinPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return nil, "", 0, err
	}
	if kill.How != "" {
		err = w.play.Break(ctx, fmt.Sprintf("kill: [{path: %q, nth: %d, pid: %d, when: %s}]", "~"+kill.Path, kill.Nth, cmd.Process.Pid, kill.Kills()))
	}
	_ = errors.Join(gate.Close(), cmd.Wait()) // the exit code says it
	if kill.How != "" {
		err = errors.Join(err, w.play.Break(ctx, "{}"))
	}
	if cmd.ProcessState.ExitCode() < 0 {
		time.Sleep(20 * time.Second) // what it has begun goes on, as before a person notices the kill
	}
	w.followGateway(args[0], cmd.ProcessState.ExitCode())
	return stdout.Bytes(), stderr.String(), cmd.ProcessState.ExitCode(), err
}

// followGateway opens a new door once a restore has replaced the gateway that a destroy has deleted.
func (w *onCluster) followGateway(command string, exit int) {
	switch {
	case w.reopenDoor == nil, exit == 3:
	case command == "destroy":
		w.destroyed = true
	case command == "restore" && w.destroyed:
		w.destroyed = false
		w.reopenDoor()
	}
}

func (w *onCluster) Kubernetes(ctx context.Context, method, path, body string) (int, []byte) {
	r, err := http.NewRequestWithContext(ctx, method, w.apiHost+path, strings.NewReader(body))
	if err != nil {
		return 0, []byte(err.Error())
	}
	r.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		r.Header.Set("Content-Type", "application/merge-patch+json")
	}
	return send(w.api, r)
}

// sql logs in as an application does.
func (w *onCluster) sql(ctx context.Context, statements string) ([]string, error) {
	at, err := w.login(ctx)
	if err != nil {
		return nil, err
	}
	return postgres.Login{Address: net.JoinHostPort(at.Host, at.Port), Database: database, User: database, Password: at.Password,
		Dial: w.proxy.Dial}.Run(ctx, statements)
}

func (w *onCluster) ReadDatabase(ctx context.Context) ledger.Value {
	if w.noDatabase {
		return ledger.Removed
	}

	const noDatabase, noTable = "3D000", "42P01"
	switch rows, err := w.sql(ctx, "SELECT value FROM records"); {
	case len(rows) > 0:
		return ledger.Value(strings.Join(rows, "+"))
	case err == nil || postgres.Code(err) == noTable:
		return ledger.Empty
	case postgres.Code(err) == noDatabase:
		return ledger.Gone
	}
	return ledger.Closed
}

// poison calls a function without its schema, which pg_restore does not find.
const poison = `CREATE OR REPLACE FUNCTION same(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT $1';
	CREATE OR REPLACE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT same($1)';
	CREATE TABLE people (name text, search text GENERATED ALWAYS AS (plain(name)) STORED); INSERT INTO people VALUES ('one')`

func (w *onCluster) WriteDatabase(ctx context.Context, v ledger.Value) error {
	statements := "DROP TABLE IF EXISTS records, people; CREATE TABLE records AS SELECT '" + string(v) + "' AS value;"
	if strings.HasSuffix(string(v), ledger.Poison) {
		statements += poison
	}
	_, err := w.sql(ctx, statements)
	return err
}

func (w *onCluster) Wait(ctx context.Context, d time.Duration) error {
	w.waited += d
	return w.play.Break(ctx, fmt.Sprintf("events: [{node: staging-own, event: objects-age, params: {for: %s}}]", d))
}

func (w *onCluster) Now() time.Time { return time.Now().Add(w.waited) }

func (*onCluster) MayHaveChanged(*regexp.Regexp) bool { return true }
