//go:build cluster || soak

package namespace

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/backup/source"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/store"
)

const (
	ledger    = "example.org/v1 Ledger orders"
	orders    = "v1 ConfigMap orders"
	dataClaim = "v1 PersistentVolumeClaim data"
	keptClaim = "v1 PersistentVolumeClaim kept"

	bareNamespace = "{apiVersion: v1, kind: Namespace, metadata: {name: NAME}}"
)

func (s space) file(name string) string { return string(must(os.ReadFile("testdata/" + name))(s.t)) }

// volume creates a PersistentVolume as the storage driver does.
func (s space) volume(claim, uid, policy string) {
	s.apply("csi-provisioner", fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume,
		metadata: {name: NAME-%[1]s, annotations: {pv.kubernetes.io/provisioned-by: csi.scaleway.com}},
		spec: {accessModes: [ReadWriteOnce], capacity: {storage: 2G}, storageClassName: block, persistentVolumeReclaimPolicy: %[3]s,
		claimRef: {namespace: NAME, name: %[1]s, uid: %[2]q}, csi: {driver: csi.scaleway.com, fsType: xfs, volumeHandle: fr-par-2/old-%[1]s}}}`,
		claim, uid, policy))
}

func (s space) claim(name, policy string) {
	s.volume(name, "", policy)
	s.await("v1 PersistentVolume "+s.name+"-"+name, "Available")
	s.apply("helm", `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: `+name+`},
		spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 2G}}}}`)
	s.await("v1 PersistentVolumeClaim "+name, `"Bound"`)
}

func (s space) fill() {
	s.apply("helm", s.file("small.yaml"))
	s.claim("data", "Delete")
	s.claim("kept", "Retain")
	s.own(ledger, dataClaim)
}

// bench restores one namespace. It stands between the restore and the cluster, and plays Block Storage.
type bench struct {
	space
	Restore

	point    store.Point
	unusable string
	full     error

	mu      sync.Mutex
	bought  []NewVolume
	changes []string // of this run; one that repeats an earlier one has a + more
	killAt  string   // "before" or "after", and a change
	killed  bool
	react   func() // plays a controller that is faster than the next change
}

func (s space) bench(content *Content) *bench {
	b := &bench{space: s}
	b.Restore = Restore{Content: content, Estate: "test", Volumes: b}
	b.point.ID = "monday"
	for _, claim := range []string{"data", "kept"} { // both have grown since
		b.point.Volumes = append(b.point.Volumes,
			store.PointVolume{Namespace: "other", Claim: claim, SnapshotID: "wrong"},
			store.PointVolume{Namespace: s.name, Claim: claim, Zone: "fr-par-2", SnapshotID: "of-" + claim, Size: 1e9})
	}
	return b
}

// deleted is as if the namespace had been a copy of another one. Kubernetes needs many seconds to delete a real one.
func (s space) deleted(original *Content) *bench {
	from := original.namespace.GetName()
	var all []*kube.Object
	outside := []*kube.Object{original.namespace, original.volumes[from+"-data"], original.volumes[from+"-kept"]}
	for _, o := range append(outside, original.objects...) {
		renamed := &kube.Object{}
		succeed(s.t, renamed.UnmarshalJSON([]byte(strings.ReplaceAll(string(must(o.MarshalJSON())(s.t)), from, s.name))))
		all = append(all, renamed)
	}
	content := contentOf(all, s.name)
	content.Snapshot = original.Snapshot
	s.volume("kept", "deleted", "Retain")
	s.await("v1 PersistentVolume "+s.name+"-kept", "Released")
	return s.bench(content)
}

var errKilled = errors.New("killed")

// change lets a call take effect, unless the run is killed by then.
func (b *bench) change(name string, effect func()) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for slices.Contains(b.changes, name) {
		name += "+"
	}
	if b.killed = b.killed || b.killAt == "before "+name; b.killed {
		return errKilled
	}
	effect()
	if b.react != nil {
		b.react()
	}
	b.changes = append(b.changes, name)
	if b.killed = b.killAt == "after "+name || b.killAt == fmt.Sprint("after change ", len(b.changes)); b.killed {
		return errKilled
	}
	return nil
}

func (b *bench) RoundTrip(r *http.Request) (answer *http.Response, err error) {
	if r.Method == http.MethodGet || r.URL.Query().Has("dryRun") {
		return b.transport.RoundTrip(r)
	}
	killed := b.change(r.Method+" "+strings.ReplaceAll(r.URL.Path, b.name, "NAME"), func() {
		answer, err = b.transport.RoundTrip(r.WithContext(b.t.Context())) // a kill does not take it back
		if err == nil && r.URL.Path == "/api/v1/namespaces" && answer.StatusCode == http.StatusCreated {
			b.until(func() bool { return b.find("v1 ServiceAccount default") != nil }) // so each run makes the same calls
		}
	})
	if killed != nil && answer != nil {
		return nil, errors.Join(killed, answer.Body.Close())
	}
	return answer, errors.Join(killed, err)
}

func (b *bench) Unusable(context.Context, store.PointVolume) (string, error) { return b.unusable, nil }

func (b *bench) Fit(context.Context, []NewVolume) error { return b.full }

func (b *bench) Create(_ context.Context, v NewVolume) (string, error) {
	return "copy-" + v.From.SnapshotID, b.change("buy a volume", func() {
		if !slices.Contains(b.bought, v) {
			b.bought = append(b.bought, v)
		}
	})
}

// look begins a run, as a new process does.
func (b *bench) look() (*Survey, error) {
	b.changes, b.killed = nil, false
	copied := store.PointCopy{Point: b.point}
	for _, v := range b.point.Volumes {
		copied.Parts = append(copied.Parts, store.CopyPart{Name: store.VolumePart(v)})
	}
	b.Data = map[string]source.Claim{}
	for _, of := range b.Content.Claims() {
		b.Data[of.Claim] = source.Catalog{Copies: []store.PointCopy{copied}}.Claim(source.Request{}, of)
	}

	volumes, _, err := reclaim.List(b.alive, b.api)
	succeed(b.t, err)
	b.Locator.Kept = slices.DeleteFunc(volumes, func(v core.PersistentVolume) bool {
		return reclaim.StateOf(&v) != reclaim.Retained || v.Spec.ClaimRef == nil || v.Spec.ClaimRef.Namespace != b.name
	})

	b.API = must(kube.New(b.address, b, time.Hour))(b.t)
	return b.Look(b.alive)
}

func (b *bench) plan() string {
	p := must(b.look())(b.t).Plan(blueprint.Place{})
	lines := p.Notes
	for _, a := range p.Actions {
		lines = append(lines, fmt.Sprintf("%s: %s (%d lost)", a.Step.Name, a.Reason, len(a.Losses)))
	}
	return strings.Join(lines, "\n")
}

func (b *bench) carryOut(s *Survey) error {
	if err := s.Check(b.alive); err != nil {
		return err
	}
	steps := run.Func(func(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		return plan.Observed{Step: a.Step.ID}, s.Apply(ctx, a)
	})
	return run.New(s.Plan(blueprint.Place{}), plan.Live{}).Run(b.alive, func(blueprint.Kind) run.Executor { return steps }, func(run.Event) {})
}

func (b *bench) try() error {
	s, err := b.look()
	if err != nil {
		return err
	}
	return b.carryOut(s)
}

// restore succeeds, and has some words in its result.
func (b *bench) restore(words ...string) {
	b.t.Helper()
	s := must(b.look())(b.t)
	succeed(b.t, b.carryOut(s))
	b.says(fmt.Sprintf("%+v", s.ReadBack(b.t.Context())), words...)
	b.says(b.json("v1 Namespace "+b.name), "!"+progressAnnotation)
}

// ends wants an error with a code and some words. Only a failure may have changed something.
func (b *bench) ends(err error, code outcome.Code, words ...string) {
	b.t.Helper()
	if outcome.CodeOf(err) != code || (code != outcome.Failed && len(b.changes) > 0) {
		b.t.Fatalf("want code %v, got %v after %q", code, err, b.changes)
	}
	b.says(err.Error(), words...)
}

func (b *bench) volumeOf(claim string) string {
	b.t.Helper()
	b.says(b.json(claim), `"phase":"Bound"`)
	return b.json("v1 PersistentVolume " + object.Text(b.get(claim), "spec", "volumeName"))
}

// isWhole wants all that fill has created, each volume once, and nothing left to do.
func (b *bench) isWhole() {
	b.t.Helper()
	b.says(b.volumeOf(dataClaim), "fr-par-2/copy-of-data", `"values":["fr-par-2"]`, "xfs", "provisioned-by", `"Delete"`)
	b.says(b.volumeOf(keptClaim), "fr-par-2/old-kept")
	if len(b.bought) != 1 || b.bought[0].Size != 2e9 || b.bought[0].Name != "test-"+object.Text(b.get(dataClaim), "spec", "volumeName") {
		b.t.Errorf("the new volumes are %+v", b.bought)
	}
	volumes := slices.DeleteFunc(must(b.api.List[core.PersistentVolume](b.alive))(b.t),
		func(v core.PersistentVolume) bool { return v.Spec.ClaimRef.Namespace != b.name })
	if len(volumes) != 2 {
		b.t.Errorf("the namespace has %d PersistentVolumes", len(volumes))
	}
	for name, want := range map[string]string{orders: "1 2 3", ledger: "1 2 3", "v1 ServiceAccount default": "registry",
		dataClaim: string(b.get(ledger).GetUID()), keptClaim: "helm", "v1 Namespace " + b.name: `"red"`} {
		b.says(b.json(name), want, "!"+creator)
	}
	if s := must(b.look())(b.t); !s.Result().Unchanged {
		b.t.Errorf("the next plan is\n%s", b.plan())
	}
}
