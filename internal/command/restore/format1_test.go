package restore

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/backup"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway/objects"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
	"bastide/internal/vault"
)

// format1 has what the first release stored.
const format1 = "../../../test/compat/testdata/format1/"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func stored(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(format1 + name)
	must(t, err)
	return text
}

func storedTime(t *testing.T, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	must(t, err)
	return at
}

// openStored opens a copy of a stored environment in an empty region.
func openStored(t *testing.T, format string) (*session.Session, *sim.Region) {
	region, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: 1000, Access: sim.Access{AccessKey: sim.AccessKey,
		SecretKey: "6a1b1b7e-0000-4000-8000-000000000001", Project: "11111111-1111-4111-8111-111111111111", Region: "fr-par", Zone: "fr-par-1"}})
	must(t, err)
	t.Cleanup(func() { must(t, region.Close()) })
	dir := filepath.Join(t.TempDir(), "env")
	must(t, os.CopyFS(dir, os.DirFS(format+"env")))
	vars := map[string]string{"HOME": t.TempDir()}
	for _, pair := range region.Access.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		vars[name] = value
	}
	s, err := session.Open(session.Config{Path: dir, Writes: true, Notice: func(string) {},
		LookupEnv: func(name string) (string, bool) { value, ok := vars[name]; return value, ok }})
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	bundle, err := s.Vault().Load(vault.Keys{IdentityFile: format + "throwaway-identity.txt"}, storedTime(t, "2026-12-30T00:00:00Z"))
	must(t, err)
	s.Use(bundle)
	return s, region
}

func TestStoredBucketOpens(t *testing.T) {
	const (
		bucket      = "bastide-kept-fe596db9"
		snapshotKey = "etcd/requested-2026-12-25T20:33:13Z.snap.zst.age"
		copyKey     = "secrets/000001-c172b27a75deb1db2676c317bad369c25680e363ddaede66088d1b571b95253b.age"
	)
	ctx := t.Context()
	s, _ := openStored(t, format1)
	kept, err := s.Store()
	must(t, err)
	must(t, kept.Ensure(ctx))
	storage, _, err := objects.New(s.API())
	must(t, err)
	for key, file := range map[string]string{"lock.json": "bucket/lock.json", snapshotKey + ".json": "bucket/snapshot.snap.zst.age.json",
		copyKey: "env/secrets.age"} {
		text := stored(t, file)
		_, err := storage.Client.PutObject(ctx, bucket, key, bytes.NewReader(text), int64(len(text)), "", "",
			minio.PutObjectOptions{UserMetadata: map[string]string{"Bastide-Sha256": fmt.Sprintf("%x", sha256.Sum256(text))}})
		must(t, err)
	}
	must(t, kept.UploadSnapshot(ctx, &store.Snapshot{Key: snapshotKey}, func(to io.Writer) error { // in parts, for the ETag in its proof
		_, err := to.Write(stored(t, "bucket/snapshot.snap.zst.age"))
		return err
	}))

	t.Run("lock", func(t *testing.T) {
		got, err := kept.Current(ctx)
		must(t, err)
		want := store.Lock{ID: "5be95fee252f8a1c", Command: "bastide up env", Version: "bastide/56530c70-dirty", Life: "2m0s",
			Acquired: storedTime(t, "2026-12-25T20:33:12.432243302Z"), Expires: storedTime(t, "2026-12-25T20:35:12.432243963Z"),
			Holder: store.Holder{User: "root", Host: "vm", PID: 28803, Boot: "00000000-0000-4000-8000-000000000000", Namespace: "pid:[4026531836]",
				Started: "77613"}}
		if got == nil || !reflect.DeepEqual(got.Lock, want) || got.Ended {
			t.Errorf("the lock is %#v, want %#v", got, want)
		}
	})

	t.Run("snapshot", func(t *testing.T) {
		r := &restore{target: cluster{Snapshots{operation.Env{Session: s}}}}
		r.point = &pointRestore{restore: r}
		must(t, r.choose(ctx))
		r.source.Close()
		bucket, err := backup.Open(s, secrets.FromStore)
		must(t, err)
		all, err := bucket.List(ctx)
		must(t, err)
		if len(all) != 1 {
			t.Fatalf("the snapshots are %+v, want one", all)
		}
		want := store.Snapshot{ID: "2026-12-25T20:33:13Z", Taken: storedTime(t, "2026-12-25T20:33:13Z"), By: store.TakenByCommand, Key: snapshotKey,
			Written: all[0].Written, Stored: 60771, ETag: "29b78ad28e72fbc81e85aff5b61ba5fb-1",
			Checked: new(storedTime(t, "2026-12-25T20:33:13.211621327Z")), Size: 819232, Revision: 455, Keys: 467}
		if !reflect.DeepEqual(all[0], want) {
			t.Errorf("the snapshot is %+v, want %+v", all[0], want)
		}
		f, facts, err := bucket.Download(ctx, all[0])
		must(t, err)
		defer func() { must(t, f.Close()) }()
		if want := (snapshot.Facts{Size: 819232, Digest: "de207bac05847b6db09eccdf0e4eaa766026529b87d80f4bfd444f7980b6142e",
			Revision: 455, Keys: 467, Members: []string{"kept-cp-1"}, Index: 490,
			Written: storedTime(t, "2026-12-25T20:33:11.903847Z"), Cluster: "b7865d71-2de4-4d76-af32-b33d04842f34"}); !reflect.DeepEqual(facts, want) {
			t.Errorf("it holds %+v, want %+v", facts, want)
		}
		sets, err := snapshot.DaemonSets(f)
		must(t, err)
		if got := slices.Sorted(maps.Keys(sets)); !slices.Equal(got, []string{"kube-system/kube-flannel", "kube-system/kube-proxy"}) {
			t.Errorf("its DaemonSets are %v", got)
		}
	})

	t.Run("a file that means Cilium", func(t *testing.T) {
		before := s.Estate.Addons.Cilium.Enabled
		defer func() { s.Estate.Addons.Cilium.Enabled = before }()
		s.Estate.Addons.Cilium.Enabled = new(true)
		r := &restore{target: cluster{Snapshots{operation.Env{Session: s}}}}
		r.point = &pointRestore{restore: r}

		err := r.choose(ctx)

		r.source.Close()
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "addons: {defaults: false}") {
			t.Errorf("got %v, want a refusal that says how to keep flannel", err)
		}
	})

	t.Run("copy of the secrets", func(t *testing.T) {
		must(t, os.Remove(s.Vault().Path))
		must(t, secrets.EnsureBundle(ctx, s))
		got, err := s.Vault().Sealed()
		must(t, err)
		if !bytes.Equal(got, stored(t, "env/secrets.age")) {
			t.Error("the copy is not secrets.age")
		}
	})
}

// Today's code gives the resources of the stored file the stored tags, and finds each of them by those.
func TestStoredTagsAreFound(t *testing.T) {
	for _, format := range []string{format1, format2, format3, format4} {
		t.Run(filepath.Base(format), func(t *testing.T) { findStoredTags(t, format) })
	}
}

func findStoredTags(t *testing.T, format string) {
	s, region := openStored(t, format)
	// The stored resources were created when these settings were off by default.
	s.Estate.Talos.DiskEncryption = cmp.Or(s.Estate.Talos.DiskEncryption, new(false))
	s.Estate.Talos.FirstBootFirewall = cmp.Or(s.Estate.Talos.FirstBootFirewall, new(s.Estate.Tenants != nil))
	s.Estate.Maintenance.InCluster = false
	cloudOnly := func(v *session.Survey) plan.Plan {
		return v.Plan().Only(func(a plan.Action) bool {
			layer := a.Step.Kind.Facts().Layer
			return (layer == blueprint.LayerCloud || layer == blueprint.LayerImages) && a.Step.Kind != blueprint.KindPower
		})
	}
	ctx, lock, err := s.Lock(t.Context())
	must(t, err)
	defer lock.Release(ctx, nil)
	bucket, err := s.Store()
	must(t, err)
	must(t, bucket.Protect(ctx, s.Estate.IsProtected()))
	v, err := s.SurveyCloud(ctx, session.Request{})
	must(t, err)
	v.Graph, err = blueprint.Build(v.Estate, nil, s.Estate.ProjectKeys())
	must(t, err)
	must(t, operation.Env{Session: s}.Apply(ctx, &operation.Survey{Survey: v}, cloudOnly(v), func(run.Event) {}))

	// The digest is that of the simulated region's image, which may change.
	digest := regexp.MustCompile(`digest=sha256:[0-9a-f]{64}`)
	if format == format1 { // its image had no serial console, so today's has another schematic and name
		digest = regexp.MustCompile(`digest=sha256:.* bastide:step=snapshot/\S+`)
	}
	tags, err := os.ReadFile(format + "tags.txt")
	must(t, err)
	want := digest.ReplaceAllString(string(tags), "digest=")
	today := strings.ReplaceAll(tagsIn(t, region), " "+blueprint.TagKeyServer+blueprint.NoKeyYet, "") // newer than the first release
	today = regexp.MustCompile(` bastide:endpoint=\S+`).ReplaceAllString(today, "")                   // so is this
	if got := digest.ReplaceAllString(today, "digest="); got != want {
		t.Errorf("the tags are\n%s\nwant\n%s", got, want)
	}
	v, err = s.SurveyCloud(ctx, session.Request{})
	must(t, err)
	for _, tag := range regexp.MustCompile(`bastide:step=(\S+)`).FindAllStringSubmatch(want, -1) {
		if _, found := v.Live.Steps[tag[1]]; !found {
			t.Errorf("the resource with %s was not found", tag[0])
		}
	}
	if p := cloudOnly(v); !p.Empty() || len(v.Live.Strays) > 0 {
		t.Errorf("the plan creates %v and changes %v; strays: %v", p.Having(plan.Create), p.Having(plan.Update), v.Live.Strays)
	}
}

// tagsIn lists the estate's resources in a region, one a line: product, kind and tags.
func tagsIn(t *testing.T, region *sim.Region) string {
	answer, err := http.Get(region.Access.URL + "/sim/state")
	must(t, err)
	defer func() { must(t, answer.Body.Close()) }()
	var state struct {
		Products map[string]map[string][]struct{ Tags []string }
	}
	must(t, json.NewDecoder(answer.Body).Decode(&state))
	var lines []string
	for product, kinds := range state.Products {
		for kind, resources := range kinds {
			for _, r := range resources {
				slices.Sort(r.Tags)
				if slices.Contains(r.Tags, "bastide:estate=kept") {
					lines = append(lines, product+" "+kind+" "+strings.Join(r.Tags, " ")+"\n")
				}
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
