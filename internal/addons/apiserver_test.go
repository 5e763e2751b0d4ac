//go:build cluster || soak

package addons

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/sim/program"
)

// server is a real API server without nodes or controllers.
type server struct {
	address   string
	transport http.RoundTripper
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		succeed(t, err)
		return value
	}
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startServer(t *testing.T, flags ...string) server {
	dir := t.TempDir()
	config := embed.NewConfig()
	config.Dir = filepath.Join(dir, "etcd")
	config.LogLevel = "fatal"
	config.UnsafeNoFsync = true
	free := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	config.ListenClientUrls, config.ListenPeerUrls = free, free
	etcd := must(embed.StartEtcd(config))(t)
	t.Cleanup(etcd.Close)
	key := must(x509.MarshalECPrivateKey(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)))(t)
	token := rand.Text()
	succeed(t, os.WriteFile(filepath.Join(dir, "key"), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: key}), 0o600))
	succeed(t, os.WriteFile(filepath.Join(dir, "tokens"), []byte(token+",admin,1,system:masters\n"), 0o600))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	port := listener.Addr().(*net.TCPAddr).Port
	succeed(t, listener.Close())
	var log bytes.Buffer
	cmd := exec.Command(program.Need(t, "kube-apiserver"), "--etcd-servers=http://"+etcd.Clients[0].Addr().String(), "--cert-dir=.",
		"--token-auth-file=tokens",
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", fmt.Sprint("--secure-port=", port), "--endpoint-reconciler-type=none",
		"--service-account-key-file=key", "--service-account-signing-key-file=key", "--service-account-issuer=test",
		"--disable-admission-plugins=ServiceAccount", "--enable-garbage-collector=false", "--enable-priority-and-fairness=false")
	cmd.Args = append(cmd.Args, flags...)
	cmd.Dir = dir
	cmd.Stderr = &log
	succeed(t, cmd.Start())
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	t.Cleanup(func() { _ = cmd.Process.Kill(); <-ended })
	plain := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true} // it makes its own certificate
	s := server{fmt.Sprint("https://127.0.0.1:", port), calls(func(r *http.Request) (*http.Response, error) {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+token)
		return plain.RoundTrip(r)
	})}
	api := must(kube.New(s.address, s.transport, time.Hour))(t)
	for {
		if _, err := api.Text(t.Context(), "/readyz"); err == nil {
			return s
		}
		select {
		case <-ended:
			t.Fatalf("the API server has ended: %s", &log)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// bench is an environment on a server. It plays the controllers of Jobs and Deployments.
type bench struct {
	server
	t       *testing.T
	api     *kube.Client
	estate  *estate.Estate
	facts   func(context.Context, plan.Known) (profile.Facts, error)
	partial *Partial

	controlled bool // the real controllers run, so it does not play them

	mu      sync.Mutex
	changes []string        // such as "create jobs/migrate", in their order
	fails   string          // the name of a Job
	stalls  string          // the name of a Job or a Deployment
	said    func(string)    // gets what steps wait for
	after   func(string)    // gets each change
	killed  context.Context // no request is sent when it has ended
}

func (s server) bench(t *testing.T) *bench {
	b := &bench{server: s, t: t, api: must(kube.New(s.address, s.transport, time.Hour))(t), said: func(string) {}, after: func(string) {},
		killed: t.Context(),
		estate: &estate.Estate{Name: "test", Dir: t.TempDir(), Kubernetes: estate.Kubernetes{Version: "1.36.3"}}}
	for name := range must(readInventories(t.Context(), b.api))(t) { // of the test before
		succeed(t, b.api.Remove(t.Context(), inventoryOf(name)))
	}
	return b
}

func (b *bench) write(name, text string) {
	file := filepath.Join(b.estate.Dir, name)
	succeed(b.t, os.MkdirAll(filepath.Dir(file), 0o700))
	succeed(b.t, os.WriteFile(file, []byte(text), 0o600))
}

// chart adds a chart to the file, or changes it.
func (b *bench) chart(name, namespace string, objects ...string) {
	b.drop(name)
	b.write(name+"/Chart.yaml", "{apiVersion: v2, name: "+name+", version: 1.0.0}")
	b.write(name+"/templates/all.yaml", strings.Join(objects, "\n---\n"))
	b.estate.Addons.Charts = append(b.estate.Addons.Charts, estate.Chart{Name: name, Path: name, Namespace: namespace})
}

func (b *bench) manifest(name string, objects ...string) {
	b.drop(name)
	b.write(name+".yaml", "---\n"+strings.Join(objects, "\n---\n"))
	b.estate.Addons.Manifests = append(b.estate.Addons.Manifests, estate.Manifests{Name: name, Files: []string{name + ".yaml"}})
}

func (b *bench) drop(name string) {
	a := &b.estate.Addons
	a.Charts = slices.DeleteFunc(a.Charts, func(c estate.Chart) bool { return c.Name == name })
	a.Manifests = slices.DeleteFunc(a.Manifests, func(m estate.Manifests) bool { return m.Name == name })
}

func (b *bench) RoundTrip(r *http.Request) (*http.Response, error) {
	if b.killed.Err() != nil {
		return nil, errors.New("killed")
	}
	if r.Method == http.MethodGet || r.URL.Query().Has("dryRun") {
		return b.transport.RoundTrip(r)
	}
	answer, err := b.transport.RoundTrip(r.WithContext(b.t.Context())) // a kill does not take it back
	if err != nil || answer.StatusCode/100 != 2 {
		return answer, err
	}
	text, err := io.ReadAll(answer.Body)
	answer.Body = io.NopCloser(bytes.NewReader(text))
	parts := strings.Split(r.URL.Path, "/")
	kind := parts[len(parts)-2]
	name := parts[len(parts)-1]
	verb := "apply"
	if r.Method == http.MethodDelete {
		verb = "delete"
	} else if answer.StatusCode == http.StatusCreated {
		verb = "create"
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	starts := kind == "deployments" || kind == "statefulsets" || (kind == "jobs" && verb == "create")
	if starts && verb != "delete" && name != b.stalls && !b.controlled {
		b.finish(r.URL.Path)
	}
	b.changes = append(b.changes, verb+" "+kind+"/"+name)
	b.after(verb + " " + kind + "/" + name)
	return answer, err
}

// finish ends a Job, or makes a Deployment or a StatefulSet ready.
func (b *bench) finish(uri string) {
	const at = `"2026-01-01T00:00:00Z"`
	var o kube.Object
	err := b.api.Get(b.t.Context(), uri, &o)
	status := `{"startTime":` + at + `,"completionTime":` + at +
		`,"conditions":[{"type":"SuccessCriteriaMet","status":"True"},{"type":"Complete","status":"True"}]}`
	n, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicas")
	if o.GetKind() == "Deployment" {
		status = fmt.Sprintf(
			`{"observedGeneration":%d,"replicas":%d,"updatedReplicas":%[2]d,"readyReplicas":%[2]d,"availableReplicas":%[2]d,"conditions":[`+
				`{"type":"Available","status":"True"},{"type":"Progressing","status":"True","reason":"NewReplicaSetAvailable"}]}`, o.GetGeneration(), n)
	} else if o.GetKind() == "StatefulSet" {
		status = fmt.Sprintf(`{"observedGeneration":%d,"replicas":%d,"currentReplicas":%[2]d,"updatedReplicas":%[2]d,`+
			`"readyReplicas":%[2]d,"currentRevision":"new","updateRevision":"new"}`, o.GetGeneration(), n)
	} else if o.GetName() == b.fails {
		status = `{"startTime":` + at + `,"conditions":[{"type":"FailureTarget","status":"True"},` +
			`{"type":"Failed","status":"True","reason":"BackoffLimitExceeded","message":"Job has reached the specified backoff limit"}]}`
	}
	if err := errors.Join(err, b.api.PatchAs(b.t.Context(), horizontalScaler, uri+"/status", json.RawMessage(`{"status":`+status+`}`))); err != nil {
		b.t.Error(err)
	}
}

// edit changes an object as another program.
func (b *bench) edit(manager, uri, patch string) {
	b.t.Helper()
	succeed(b.t, b.api.PatchAs(b.t.Context(), manager, uri, json.RawMessage(patch)))
}

// find gives an object by its path, or nil.
func (b *bench) find(uri string) *kube.Object {
	b.t.Helper()
	o := &kube.Object{}
	err := b.api.Get(b.t.Context(), uri, o)
	if apierrors.IsNotFound(err) {
		return nil
	}
	succeed(b.t, err)
	return o
}

// survey is what a new process sees.
func (b *bench) survey(ctx context.Context) (*Layer, plan.Plan, plan.Live) {
	b.t.Helper()
	l := &Layer{Estate: b.estate, Facts: b.facts, Partial: b.partial, Step: func(_, text string) {
		b.said(text)
	}, API: func() (*kube.Client, error) { return kube.New(b.address, b, time.Hour) }}
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, b.estate.Name)
	g := must(blueprint.Build(b.whole(), nil, nil))(b.t)
	live := plan.Live{Steps: map[string]plan.Observed{nodes: {Step: nodes, Settled: true, Spec: blueprint.KubernetesNodes{}}}}
	seen := must(l.Observe(ctx, g, live))(b.t)
	live.Merge(seen)
	live.Warnings = seen.Warnings
	return l, plan.Make(g, live).Only(func(a plan.Action) bool { return a.Step.Kind == blueprint.KindAddOn }), live
}

// whole is the file with what a graph needs besides add-ons.
func (b *bench) whole() *estate.Estate {
	e := *b.estate
	e.Scaleway.Zones = []string{"fr-par-1"}
	e.Network.CIDR.Prefix = netip.MustParsePrefix("172.16.0.0/22")
	return &e
}

// plan is the plan as text; it is empty if up has nothing to do.
func (b *bench) plan() (text string) {
	b.t.Helper()
	_, p, _ := b.survey(b.t.Context())
	for _, a := range p.Actions {
		if a.Op != plan.Keep {
			text += fmt.Sprintf("%s %s: %s %s\n%s\n", a.Op, a.Step.Name, a.Reason, a.Remedy.Text, strings.Join(a.Detail.Texts(), "\n"))
		}
	}
	return text
}

// try runs up, and returns its changes apart from inventories.
func (b *bench) try(ctx context.Context) ([]string, error) {
	b.t.Helper()
	b.changes, b.killed = nil, ctx
	defer func() { b.killed = b.t.Context() }()
	l, p, live := b.survey(ctx)
	err := run.New(p, live).Run(ctx, func(blueprint.Kind) run.Executor { return l }, func(run.Event) {})
	return slices.DeleteFunc(b.changes, func(c string) bool { return strings.Contains(c, inventoryPrefix) }), err
}

// up succeeds, and leaves nothing to do.
func (b *bench) up() []string {
	b.t.Helper()
	changes := must(b.try(b.t.Context()))(b.t)
	if text := b.plan(); text != "" {
		b.t.Fatalf("after up, the plan is\n%s", text)
	}
	return changes
}

func (b *bench) says(text string, words ...string) {
	b.t.Helper()
	for _, w := range words {
		if without, not := strings.CutPrefix(w, "!"); strings.Contains(text, without) == not {
			b.t.Errorf("want %q in\n%s", w, text)
		}
	}
}

// did compares the changes that match a pattern.
func (b *bench) did(changes []string, pattern string, want ...string) {
	b.t.Helper()
	got := slices.DeleteFunc(slices.Clone(changes), func(c string) bool { return !regexp.MustCompile(pattern).MatchString(c) })
	if !slices.Equal(got, want) {
		b.t.Errorf("the changes are %q, want %q", got, want)
	}
}

// asReader is the plan of a user who may only read, and neither Secrets nor LimitRanges.
func (b *bench) asReader() map[string]plan.Action {
	b.t.Helper()
	role := calls(func(r *http.Request) (*http.Response, error) {
		if r.Method != http.MethodGet || strings.Contains(r.URL.Path, "/secrets") {
			b.t.Errorf("a reader sent %s %s", r.Method, r.URL)
		}
		if strings.Contains(r.URL.Path, "/limitranges") {
			return &http.Response{StatusCode: http.StatusForbidden, Body: io.NopCloser(strings.NewReader(""))}, nil
		}
		return b.transport.RoundTrip(r)
	})
	l := &Layer{Estate: b.estate, Reader: true, API: func() (*kube.Client, error) {
		api, err := kube.New(b.address, role, time.Hour)
		api.AsReader()
		return api, err
	}}
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, b.estate.Name)
	g := must(blueprint.Build(b.whole(), nil, nil))(b.t)
	live := plan.Live{Steps: map[string]plan.Observed{nodes: {Step: nodes, Settled: true, Spec: blueprint.KubernetesNodes{}}}}
	live.Merge(must(l.Observe(b.t.Context(), g, live))(b.t))
	return addOnsIn(plan.Make(g, live))
}

func addOnsIn(p plan.Plan) map[string]plan.Action {
	out := map[string]plan.Action{}
	for _, a := range p.Actions {
		if a.Step.Kind == blueprint.KindAddOn {
			out[a.Step.Name] = a
		}
	}
	return out
}
