package offsite

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/store"
	"bastide/internal/tier"
	"bastide/internal/vault"
)

const project = "11111111-1111-4111-8111-111111111111"

func TestMain(m *testing.M) { os.Exit(tier.Run(m)) }

// world is a region and a replica. Its estate keeps one copy.
type world struct {
	testing.TB
	access          sim.Access
	environ         []string
	key             *age.X25519Identity
	bundle          *vault.Bundle
	bucket, replica *store.Store
	taken           time.Time // of the last point
}

func withKeys(t testing.TB, environ []string) *world {
	w := &world{TB: t, environ: environ, taken: time.Now().Add(-time.Hour)}
	var err error
	w.key, err = age.GenerateX25519Identity()
	w.must(err)
	w.bundle, err = vault.StandIn("v1.13.5", time.Now())
	w.must(err)
	c, err := open(w.session("fr-par", nil))
	w.must(err)
	w.bucket = c.bucket
	w.replica = c.copies.Store
	return w
}

// newWorld is slow enough that no lifecycle rule deletes an upload or a staged file during a test.
func newWorld(t testing.TB) *world { return worldAt(t, 1000) }

func worldAt(t testing.TB, speed float64) *world {
	r, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: speed,
		Elsewhere: &sim.Elsewhere{Region: "eu-west-1", Buckets: []string{"copies"}}, Access: sim.Access{
			AccessKey: sim.AccessKey, SecretKey: "22222222-2222-4222-8222-222222222222", Project: project, Region: "fr-par", Zone: "fr-par-1"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	w := withKeys(t, r.Access.Environ())
	w.access = r.Access
	w.must(w.bucket.Ensure(t.Context()))
	storage, _, err := objects.New(w.session("fr-par", nil).API())
	w.must(err)
	// A day passes at once, after which the bucket's rules would abort an upload.
	w.must(storage.Client.SetBucketLifecycle(t.Context(), w.bucket.Name, nil))
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// session is that of a new run. It uses the addresses in via instead of those of the region.
func (w *world) session(region string, via map[string]string) *session.Session {
	vars := map[string]string{}
	for _, pair := range w.environ {
		name, value, _ := strings.Cut(pair, "=")
		vars[name] = cmp.Or(via[value], value)
	}
	e := &estate.Estate{Name: "staging", Dir: w.TempDir(), Secrets: estate.Secrets{Recipients: []string{w.key.Recipient().String()}},
		Scaleway: estate.Scaleway{Project: project, Region: region, Zones: []string{region + "-1"}},
		Store: estate.Store{Bucket: "own-" + region,
			Replica: &estate.Replica{Endpoint: vars["BASTIDE_REPLICA_ENDPOINT"], Region: "eu-west-1", Bucket: "copies"}},
		Backup: &estate.Backup{Volumes: true, Copies: &estate.Copies{Keep: 1}}}
	e.Backup.Etcd.Keep.Last = 1
	s := session.New(e, session.Config{Writes: true, UserAgent: "bastide/test", Notice: func(string) {},
		LookupEnv: func(name string) (string, bool) { v, ok := vars[name]; return v, ok }})
	s.Use(w.bundle)
	w.Cleanup(func() { w.must(s.Close()) })
	return s
}

// locked is a run that holds the estate's lock.
func (w *world) locked(region string) *session.Session {
	s := w.session(region, nil)
	_, lock, err := s.Lock(w.Context())
	w.must(err)
	w.Cleanup(func() { lock.Release(context.Background(), nil) })
	return s
}

// mortal is a run whose last call is its nth that changes something. The context ends then.
func (w *world) mortal(n int, exports *atomic.Int64) (context.Context, *session.Session) {
	ctx, kill := context.WithCancel(w.Context())
	w.Cleanup(kill)
	var changes atomic.Int64
	via := map[string]string{}
	for _, address := range []string{w.access.URL, w.access.S3, w.access.Elsewhere} {
		target, err := url.Parse(address)
		w.must(err)
		next := httputil.NewSingleHostReverseProxy(target)
		server := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
			if ctx.Err() != nil {
				http.Error(to, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
				return
			}
			if strings.HasSuffix(r.URL.Path, "/export-to-object-storage") {
				exports.Add(1)
			}
			if r.Method != http.MethodGet && r.Method != http.MethodHead && changes.Add(1) == int64(n) {
				to = httptest.NewRecorder()
				defer kill()
			}
			next.ServeHTTP(to, r)
		}))
		w.Cleanup(server.Close)
		via[address] = server.URL
	}
	return ctx, w.session("fr-par", via)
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

// create returns the ID of a resource when that has settled.
func (w *world) create(path, fields string) string {
	w.Helper()
	var made struct{ ID, Status string }
	w.must(json.Unmarshal(w.call("POST", path, `{"project_id": "`+project+`", `+fields+`}`), &made))
	for strings.HasSuffix(made.Status, "ing") {
		time.Sleep(5 * time.Millisecond)
		w.must(json.Unmarshal(w.call("GET", path+"/"+made.ID, ""), &made))
	}
	return made.ID
}

// point takes a point with a volume for each content.
func (w *world) point(contents ...string) store.Point { return w.pointWithout(nil, contents...) }

func (w *world) pointWithout(leftOut []store.LeftOut, contents ...string) store.Point {
	const blocks = "/block/v1/zones/fr-par-1"
	w.taken = w.taken.Add(time.Minute)
	snap, err := w.bucket.BeginPoint(w.Context(), w.taken)
	w.must(err)
	p := store.Point{ID: snap.ID, Taken: snap.Taken, LeftOut: leftOut}
	for i, content := range contents {
		v := store.PointVolume{Namespace: "shop", Claim: fmt.Sprint("data-", i), Zone: "fr-par-1", Size: 1e9}
		v.VolumeID = w.create(blocks+"/volumes", `"name": "data", "perf_iops": 5000, "from_empty": {"size": 1000000000}`)
		w.call("PUT", "/sim/volumes/"+v.VolumeID+"/content", content)
		v.SnapshotID = w.create(blocks+"/snapshots", fmt.Sprintf(`"volume_id": %q, "tags": [%q, %q]`,
			v.VolumeID, blueprint.TagEstate+"staging", "bastide:point="+p.ID))
		p.Volumes = append(p.Volumes, v)
	}
	snap.Checked = new(time.Now())
	w.must(w.bucket.CopySnapshot(w.Context(), snap, func(to io.Writer) error {
		sealed, err := w.session("fr-par", nil).Vault().EncryptSnapshot(w.bundle, to)
		w.must(err)
		return sealed.Close()
	}))
	w.must(w.bucket.KeepPoint(w.Context(), p))
	return p
}

func (w *world) copy() {
	w.Helper()
	_, err := Create(w.Context(), w.session("fr-par", nil), "")
	w.must(err)
}

// source is that of the only copy.
func (w *world) source(s *session.Session) Source {
	w.Helper()
	all, err := List(w.Context(), w.replica)
	if err != nil || len(all) != 1 {
		w.Fatalf("the copies are %+v: %v", all, err)
	}
	return Source{Session: s, Replica: w.replica, Copy: all[0]}
}

func (w *world) wantNothingStaged(s *session.Session) {
	w.Helper()
	if left, err := Left(w.Context(), s); left || err != nil {
		w.Fatalf("a plain volume is left: %v", err)
	}
}

// wantImport imports a volume, and checks its content and how many snapshots of points the region then has.
func (w *world) wantImport(from Source, v store.PointVolume, zone, content string, snapshots int) (id string) {
	w.Helper()
	id, err := from.Import(w.Context(), v, zone)
	w.must(err)
	volume := w.create("/block/v1/zones/"+zone+"/volumes", `"name": "back", "perf_iops": 5000, "from_snapshot": {"snapshot_id": "`+id+`"}`)
	cloud, err := from.Session.Cloud(w.Context())
	w.must(err)
	all, err := scaleway.PointSnapshots{Cloud: cloud}.List(w.Context())
	w.must(err)
	if got := string(w.call("GET", "/sim/volumes/"+volume+"/content", "")); got != content || len(all) != snapshots {
		w.Fatalf("the volume has %q, and there are %d snapshots", got, len(all))
	}
	w.wantNothingStaged(from.Session)
	return id
}
