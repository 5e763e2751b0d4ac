//go:build cluster || soak

package dataloss

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/cli"
	"bastide/internal/rehearsal"
	scaleway "bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/model"
	"bastide/test/dataloss/script"
)

// inProcess runs bastide's whole command line in this process and in fake time, so waits and days cost nothing. It
// takes over the process's environment and network, so only one can exist at a time.
type inProcess struct {
	regionClient
	dir       string
	cluster   *model.Cluster
	databases model.Databases
	pod       *podInProcess

	lastChanges []string // of the last command

	mu      sync.Mutex
	kill    script.Fault
	cancel  context.CancelFunc
	killed  bool
	changes []string // the paths of the command's calls
}

// spareWorker is the patch of the file for the line "with spare worker".
const spareWorker = `pools: [{name: web, count: 2, type: PLAY2-MICRO}]
maintenance: {repair: {rebootAfter: 5m, releaseAfter: 10m}}`

// playInProcess gives the history an estate of its own.
func playInProcess(t *testing.T, h script.History, counts map[string]int) (v verdict) {
	if h.HasHostPath() {
		return playHostPath(t, h, counts)
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, 1, 7, 9, 0, 0, 0, time.UTC)))
		patch := ""
		if slices.Contains(h, "without database") {
			patch = "backup: {postgres: null}\nservices: null\n"
		}
		hasSpare := slices.Contains(h, "with spare worker")
		if hasSpare {
			patch += spareWorker
		}
		hasPod := slices.Contains(h, "with pod")
		stage, p := newStage(t, patch, hasPod)
		w := startInProcess(t, stage)
		if hasSpare {
			w.cluster.FailsOver = true
			p.Hosts = w.cluster
		}
		if hasPod {
			w.pod = newPod(t, w.cluster, stage.Env)
			p.Pod = w.pod
		}
		p.World = w
		p.Account = accountInProcess{w.regionClient}
		p.LoseEtcd = w.cluster.LoseEtcd
		p.FailHost = w.cluster.PowerOff
		p.Instances = &w.databases
		p.Counts = counts
		must(t, p.Begin(t.Context()))
		v = play(t.Context(), p, h)
	})
	return v
}

func startInProcess(t *testing.T, stage *rehearsal.Stage) *inProcess {
	w := &inProcess{dir: stage.Dir, cluster: model.New(stage.Dir)}
	text, err := os.ReadFile(stage.Seed)
	must(t, err)
	seed, elsewhere, err := sim.ParseSeed(text)
	must(t, err)
	if elsewhere != nil {
		elsewhere.Buckets = append(elsewhere.Buckets, "copies-new")
	}
	region, transport, err := sim.StartInMemory(
		sim.Options{Dir: stage.Region, Seed: seed, Elsewhere: elsewhere, Access: sim.Access{AccessKey: sim.AccessKey,
			SecretKey: "6a1b1b7e-0000-4000-8000-000000000001", Project: seed.Projects[0].ID, Region: "fr-par", Zone: "fr-par-1"}},
		api.Options{Machines: w.cluster, Balancers: model.Balancers{}, Databases: &w.databases}, 100)
	must(t, err)
	w.regionClient = regionClient{region.Access, transport}
	w.cluster.Region = w.Region
	w.cluster.Change = w.change
	network := http.DefaultTransport
	http.DefaultTransport = w
	session.PrivateNetwork = w.dial
	t.Cleanup(func() {
		must(t, errors.Join(w.cluster.Close(), region.Close()))
		time.Sleep(time.Hour) // for what a command has left running
		http.DefaultTransport = network
		session.PrivateNetwork = nil
	})
	for _, pair := range append(stage.Environ(region.Access), "HOME="+w.dir, "PATH=", "SCW_CONFIG_PATH="+os.DevNull, "SCW_PROFILE=",
		"BASTIDE_CACHE="+filepath.Join(w.dir, "cache"), "SSH_AUTH_SOCK=") {
		name, value, _ := strings.Cut(pair, "=")
		t.Setenv(name, value)
	}
	must(t, (&rehearsal.Play{Stage: stage, Access: region.Access}).GiveKeys(t.Context()))
	return w
}

func (w *inProcess) Run(ctx context.Context, args []string, kill script.Fault) ([]byte, string, int, error) {
	var files [3]*os.File
	for i, name := range []string{"stdin", "stdout", "stderr"} {
		file, err := os.Create(filepath.Join(w.dir, name))
		if err != nil {
			return nil, "", 0, err
		}
		defer func() { _ = file.Close() }()
		files[i] = file
	}
	leave := func([]string) {}
	if slices.Contains(args, inCluster) {
		leave = w.pod.enter()
	}
	ctx, cancel := context.WithCancel(ctx)
	w.arm(kill, cancel)
	exit := int(cli.Main(ctx, cli.Streams{In: files[0], Out: files[1], Err: files[2]}, args))
	cancel()
	w.cluster.HangUp()
	time.Sleep(5 * time.Second)
	if w.isKilled() {
		exit = -1
		time.Sleep(3 * time.Minute) // its lock expires
	}
	w.lastChanges = w.arm(script.Fault{}, nil)
	leave(w.lastChanges)
	stdout, err := os.ReadFile(files[1].Name())
	stderr, unread := os.ReadFile(files[2].Name())
	return stdout, string(stderr), exit, errors.Join(err, unread)
}

// arm returns the changes since its last call.
func (w *inProcess) arm(kill script.Fault, cancel context.CancelFunc) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.kill = kill
	w.cancel = cancel
	w.killed = false
	changes := w.changes
	w.changes = nil
	return changes
}

func (w *inProcess) isKilled() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.killed
}

// change lets nothing of a killed run through, so it neither cleans up nor unlocks.
func (w *inProcess) change(path string, effect func()) error {
	w.mu.Lock()
	w.changes = append(w.changes, path)
	strikes := false
	if w.kill.Nth > 0 && regexp.MustCompile(w.kill.Path).MatchString(path) {
		w.kill.Nth--
		strikes = w.kill.Nth == 0
	}
	interrupts := strikes && w.kill.Interrupts()
	w.killed = w.killed || (strikes && !interrupts)
	killed, cancel := w.killed, w.cancel
	passes := !killed || (strikes && w.kill.Kills() == "after")
	w.mu.Unlock()
	if passes {
		effect()
	}
	if interrupts {
		cancel()
	}
	if !killed {
		return nil
	}
	cancel()
	w.cluster.HangUp()
	return context.Canceled
}

// RoundTrip gives a killed run an error after which it repeats no call.
func (w *inProcess) RoundTrip(r *http.Request) (answer *http.Response, err error) {
	if (r.Method == http.MethodGet || r.Method == http.MethodHead) && !w.isKilled() {
		return w.transport.RoundTrip(r)
	}
	if killed := w.change(r.URL.Path, func() { answer, err = w.transport.RoundTrip(r) }); killed != nil { //nolint:bodyclose // it is in memory
		return nil, scaleway.ErrReadOnly
	}
	return answer, err
}

func (w *inProcess) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if w.isKilled() {
		return nil, context.Canceled
	}
	return w.cluster.Dial(ctx, network, address)
}

func (w *inProcess) Kubernetes(ctx context.Context, method, path, body string) (int, []byte) {
	answer := httptest.NewRecorder()
	w.cluster.ServeHTTP(answer, httptest.NewRequestWithContext(ctx, method, path, io.NopCloser(strings.NewReader(body))))
	return answer.Code, answer.Body.Bytes()
}

// ReadDatabase goes to the address that the application's secret has now.
func (w *inProcess) ReadDatabase(ctx context.Context) ledger.Value {
	if at, err := w.login(ctx); err == nil { // without a secret, the application keeps its connection
		w.databases.Connect(at.Host)
	}
	return w.databases.Read(database)
}

func (w *inProcess) WriteDatabase(_ context.Context, v ledger.Value) error {
	w.databases.Write(database, v)
	return nil
}

func (*inProcess) Wait(_ context.Context, d time.Duration) error {
	time.Sleep(d)
	return nil
}

func (*inProcess) Now() time.Time { return time.Now() }

func (w *inProcess) MayHaveChanged(paths *regexp.Regexp) bool {
	return slices.ContainsFunc(w.lastChanges, paths.MatchString)
}
