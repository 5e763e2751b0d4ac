package points

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/sim"
	"bastide/internal/store"
	"bastide/internal/team"
	"bastide/internal/tier"
)

const (
	project = "11111111-1111-4111-8111-111111111111"
	blocks  = "/block/v1/zones/fr-par-1"
)

func TestMain(m *testing.M) { os.Exit(tier.Run(m)) }

// world is a region with volumes, and the objects that a snapshot of etcd would have. It keeps one point.
type world struct {
	testing.TB
	access  sim.Access
	pace    api.Pace
	objects []*kube.Object

	now       fakeEstate
	lostZones []string
	storage   *objects.Storage
}

func newWorld(t testing.TB, speed float64, claims int) *world {
	w := &world{TB: t, pace: api.Pace{First: 5 * time.Millisecond}}
	r, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: speed, Access: sim.Access{
		AccessKey: sim.AccessKey, SecretKey: "22222222-2222-4222-8222-222222222222", Project: project, Region: "fr-par", Zone: "fr-par-1"}})
	w.must(err)
	t.Cleanup(func() { w.must(r.Close()) })
	w.access = r.Access
	w.must(w.keeper().bucket.Ensure(t.Context()))
	for i := range claims {
		w.claim(fmt.Sprint("data-", i), reclaim.Driver, "fr-par-1/"+w.volume())
	}
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) call(method, path, body string) []byte {
	w.Helper()
	r, err := http.NewRequestWithContext(w.Context(), method, w.access.URL+path, strings.NewReader(body))
	w.must(err)
	r.Header.Set("X-Auth-Token", w.access.SecretKey)
	r.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(r)
	w.must(err)
	defer func() { _ = res.Body.Close() }()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode >= 300 {
		w.Fatalf("%s %s: %d, %v: %s", method, path, res.StatusCode, err, text)
	}
	return text
}

func (w *world) volume() string { return w.volumeIn("fr-par-1") }

func (w *world) volumeIn(zone string) string {
	var v struct{ ID string }
	w.must(json.Unmarshal(w.call("POST", "/block/v1/zones/"+zone+"/volumes",
		`{"name": "data", "project_id": "`+project+`", "perf_iops": 5000, "from_empty": {"size": 10000000000}}`), &v))
	return v.ID
}

func (w *world) object(kind, name, fields string) *kube.Object {
	o := &kube.Object{}
	w.must(o.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion": "v1", "kind": %q, "metadata": {"name": %q, "namespace": "shop"}, %s}`, kind, name, fields)))
	w.objects = append(w.objects, o)
	return o
}

func (w *world) claim(name, driver, handle string) *kube.Object {
	w.object("PersistentVolume", name,
		fmt.Sprintf(`"spec": {"claimRef": {"namespace": "shop", "name": %q}, "csi": {"driver": %q, "volumeHandle": %q}}`, name, driver, handle))
	return w.object("PersistentVolumeClaim", name, fmt.Sprintf(`"spec": {"volumeName": %q}, "status": {"phase": "Bound"}`, name))
}

// keeper is that of a new run.
func (w *world) keeper(decorators ...api.Decorator) *Keeper {
	vars := map[string]string{}
	for _, pair := range w.access.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		vars[name] = value
	}
	e := &estate.Estate{Name: "staging", Scaleway: estate.Scaleway{Project: project, Region: "fr-par", Zones: []string{"fr-par-1"}},
		Backup: &estate.Backup{Volumes: true, Points: estate.Points{Keep: 1}}}
	e.Scaleway.LostZones = w.lostZones
	o := api.Options{Estate: e, UserAgent: "bastide/test", Decorators: decorators, Pace: w.pace, Notice: func(string) {},
		LookupEnv: func(name string) (string, bool) { v, ok := vars[name]; return v, ok }}
	cloud, _, err := scaleway.New(w.Context(), o)
	w.must(err)
	storage, _, err := objects.New(o)
	w.must(err)
	w.storage = storage
	bucket := store.New(store.Options{Objects: storage, Bucket: e.BucketName(), Estate: e.Name})
	return &Keeper{estate: e, bucket: bucket, snapshots: scaleway.PointSnapshots{Cloud: cloud}, notice: o.Notice, warn: func([]string) {},
		recorded: func(context.Context) (team.Retention, error) { return team.RetentionOf(e), nil },
		present:  w.now, fetch: func(context.Context) (database, error) { return fakeDatabase{w.objects, bucket}, nil }}
}

// fakeDatabase makes the changing calls of a real one.
type fakeDatabase struct {
	objects []*kube.Object
	bucket  *store.Store
}

func (d fakeDatabase) Close() error { return nil }

func (d fakeDatabase) Objects(func(string) bool) ([]*kube.Object, []string, error) {
	return d.objects, nil, nil
}

func (d fakeDatabase) SaveAs(ctx context.Context, snap store.Snapshot) error {
	snap.Checked = new(time.Now())
	return d.bucket.CopySnapshot(ctx, snap, func(to io.Writer) error { _, err := io.WriteString(to, "etcd"); return err })
}

func (w *world) take() Point {
	w.Helper()
	p, err := w.keeper().Take(w.Context())
	w.must(err)
	return p
}

func (w *world) list() List {
	w.Helper()
	all, err := w.keeper().List(w.Context())
	w.must(err)
	return all
}

// want checks how many snapshots the region has, and the states of the points in any order.
func (w *world) want(snapshots int, states ...State) {
	w.Helper()
	var listed struct{ Snapshots []struct{} }
	w.must(json.Unmarshal(w.call("GET", blocks+"/snapshots", ""), &listed))
	var have []State
	for _, p := range w.list() {
		have = append(have, p.State)
	}
	slices.Sort(have)
	slices.Sort(states)
	if len(listed.Snapshots) != snapshots || !slices.Equal(have, states) {
		w.Fatalf("have %d snapshots and %v, want %d and %v", len(listed.Snapshots), have, snapshots, states)
	}
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
