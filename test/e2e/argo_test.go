package e2e

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/sim/bound"
)

const (
	argoPace    = 250 * time.Millisecond
	argoLooks   = 2400 // ends a wait for something that will never happen
	argoRefresh = "argocd.argoproj.io/refresh"

	// argoObjects are what the real chart and argocd-server would create.
	argoObjects = `---
{apiVersion: v1, kind: ConfigMap, metadata: {name: argocd-cm, labels: {app.kubernetes.io/part-of: argocd}}}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default}
spec: {sourceRepos: ["*"], destinations: [{server: "*", namespace: "*"}], clusterResourceWhitelist: [{group: "*", kind: "*"}]}
`
)

// argo runs the real Argo CD beside a simulated cluster, whose pods run nothing. Its logs are in the folder argo.
//
//	argo start                 starts it for the cluster of $KUBECONFIG, until the script ends
//	argo refresh               lets all Applications read git now, as a webhook would
//	argo await NAME STATE...   waits until an Application is idle, and has all these states; see argoStates
//	argo restarted             checks that the controller has started again since the last such check
func argo(ts *testscript.TestScript, neg bool, args []string) {
	a := ts.Value(argoKey{}).(*argoCD)
	switch {
	case neg:
		ts.Fatalf("argo cannot be negated")
	case slices.Equal(args, []string{"start"}):
		a.start(ts)
	case slices.Equal(args, []string{"refresh"}):
		ts.Check(ts.Exec("kubectl", "-n", "argocd", "annotate", "applications", "--all", "--overwrite", argoRefresh+"=normal"))
	case len(args) > 2 && args[0] == "await":
		a.await(ts, func() error { return a.has(args[1], args[2:]) })
	case slices.Equal(args, []string{"restarted"}):
		if a.starts.Swap(1) < 2 {
			ts.Fatalf("the controller has not started again")
		}
	default:
		ts.Fatalf("usage: argo start, argo refresh, argo await NAME STATE..., or argo restarted")
	}
}

// argoKey finds a script's argoCD.
type argoKey struct{}

// argoCD is the processes of one script.
type argoCD struct {
	ctx     context.Context // ends with the script, or when a process fails
	fail    context.CancelCauseFunc
	running sync.WaitGroup
	starts  atomic.Int32 // of the controller

	dir               string
	env               []string
	redis, repoServer string // addresses
	api               *kube.Client
}

func (a *argoCD) start(ts *testscript.TestScript) {
	a.ctx, a.fail = context.WithCancelCause(context.Background())
	ts.Defer(func() {
		a.fail(nil)
		a.running.Wait()
	})
	a.prepareFolder(ts)
	a.await(ts, func() error { return a.connect(ts.Getenv("KUBECONFIG")) })
	ts.Check(ts.Exec("kubectl", "-n", "argocd", "apply", "--server-side", "-f", filepath.Join(a.dir, "objects.yaml")))

	a.redis = a.serve(ts, "redis-server", "redis-server", "--bind", "127.0.0.1", "--save", "")
	a.repoServer = a.serve(ts, "argocd", "argocd-repo-server", "--redis", a.redis,
		"--address", "127.0.0.1", "--metrics-address", "127.0.0.1", "--metrics-port", "0")
	a.running.Go(func() { a.fail(a.keepController()) })
}

func (a *argoCD) prepareFolder(ts *testscript.TestScript) {
	a.dir = ts.MkAbs("argo")
	ts.Check(os.MkdirAll(filepath.Join(a.dir, "plugins"), 0o700))
	ts.Check(os.WriteFile(filepath.Join(a.dir, "objects.yaml"), []byte(argoObjects), 0o600))
	// Argo CD 3.5 asks this program for the signature of each commit. No output means that there is none.
	ts.Check(os.WriteFile(filepath.Join(a.dir, "git-verify-wrapper.sh"), []byte("#!/bin/sh\n"), 0o700))
	a.env = []string{
		"PATH=" + a.dir + string(os.PathListSeparator) + ts.Getenv("PATH"),
		"KUBECONFIG=" + ts.Getenv("KUBECONFIG"),
		"HOME=" + a.dir,
		"TMPDIR=" + a.dir,
		"ARGOCD_FAKE_IN_CLUSTER=true",
		"ARGOCD_GPG_ENABLED=false",
		"ARGOCD_TLS_DATA_PATH=" + ts.MkAbs(gitCertificates),
		"ARGOCD_SSH_DATA_PATH=" + a.dir,
		"ARGOCD_PLUGINSOCKFILEPATH=" + filepath.Join(a.dir, "plugins"),
		"ARGOCD_ASK_PASS_SOCK=" + filepath.Join(a.dir, "ask"),
	}
}

func (a *argoCD) connect(kubeconfig string) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	transport, err := rest.TransportFor(config)
	if err != nil {
		return err
	}
	a.api, err = kube.New(config.Host, transport, 10*time.Second)
	return err
}

// serve starts a server at a free port, and returns its address when it listens.
func (a *argoCD) serve(ts *testscript.TestScript, program, role string, args ...string) string {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	ts.Check(err)
	ts.Check(free.Close())
	address := free.Addr().(*net.TCPAddr)
	args = append(args, "--port", strconv.Itoa(address.Port))
	a.running.Go(func() { a.fail(a.run(a.ctx, program, role, args...)) })
	a.await(ts, func() error {
		conn, err := net.DialTCP("tcp", nil, address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return address.String()
}

// run runs a program until ctx ends. It is an error if the program ends first.
func (a *argoCD) run(ctx context.Context, program, role string, args ...string) error {
	log, err := os.OpenFile(filepath.Join(a.dir, role+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = a.dir
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = append(slices.Clone(a.env), "ARGOCD_BINARY_NAME="+role)
	if err := bound.Start(cmd); err != nil {
		return err
	}
	_ = cmd.Wait() // its state says it
	if ctx.Err() != nil {
		return nil
	}
	text, err := os.ReadFile(log.Name())
	return errors.Join(err, fmt.Errorf("%s has ended with %s:\n%s", role, cmd.ProcessState, text[max(0, len(text)-2000):]))
}

// keepController runs the controller whenever the cluster answers, each time with an empty Redis, as new pods would.
// So it is at work before a restore of the whole cluster has ended.
func (a *argoCD) keepController() error {
	for a.awaitCluster(true) {
		if err := a.emptyRedis(); err != nil {
			return err
		}
		life, end := context.WithCancel(a.ctx)
		a.running.Go(func() {
			defer end()
			a.awaitCluster(false)
		})
		a.starts.Add(1)
		// It heals sooner than by default. It reads git as seldom as by default, because a stale commit is a danger.
		err := a.run(life, "argocd", "argocd-application-controller", "--namespace", "argocd", "--metrics-port", "0",
			"--redis", a.redis, "--repo-server", a.repoServer, "--commit-server", a.repoServer, "--self-heal-backoff-cap-seconds", "3")
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitCluster waits until the cluster serves Applications, or no longer does. It returns false when the script ends.
func (a *argoCD) awaitCluster(serving bool) bool {
	for ; a.ctx.Err() == nil; time.Sleep(argoPace) {
		all, err := argocd.List(a.ctx, a.api)
		if (err == nil && len(all) > 0) == serving {
			return true
		}
	}
	return false
}

func (a *argoCD) emptyRedis() error {
	conn, err := net.Dial("tcp", a.redis)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if _, err := fmt.Fprint(conn, "FLUSHALL\r\n"); err != nil {
		return err
	}
	answer, err := bufio.NewReader(conn).ReadString('\n')
	if err == nil && answer != "+OK\r\n" {
		return fmt.Errorf("redis-server answered %q", answer)
	}
	return err
}

// await repeats a check until it passes.
func (a *argoCD) await(ts *testscript.TestScript, check func() error) {
	for range argoLooks {
		ts.Check(context.Cause(a.ctx))
		if check() == nil {
			return
		}
		time.Sleep(argoPace)
	}
	ts.Check(check())
}

func (a *argoCD) has(name string, states []string) error {
	all, err := argocd.List(a.ctx, a.api)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(app argocd.Application) bool { return app.Name == name })
	if i < 0 {
		return fmt.Errorf("there is no Application %s", name)
	}
	app := all[i]
	if app.Syncing() || app.Annotations[argoRefresh] != "" {
		return fmt.Errorf("%s is not idle: %+v", name, app.Status)
	}
	for _, state := range states {
		if !slices.Contains(argoStates(app), state) {
			return fmt.Errorf("%s lacks the state %s: %+v", name, state, app.Status)
		}
	}
	return nil
}

// argoStates are an Application's commit, and words such as Automated, Synced, Healthy, Failed and ComparisonError.
func argoStates(app argocd.Application) []string {
	status := app.Status
	states := []string{status.Sync.Revision, status.Sync.Status, status.Health.Status, status.OperationState.Phase}
	for _, condition := range status.Conditions {
		states = append(states, condition.Type)
	}
	if app.Automated() {
		states = append(states, "Automated")
	}
	return states
}
