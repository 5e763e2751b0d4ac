package offsite

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"
	iamapi "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/session/guard"
	"bastide/internal/store"
)

// apiKey is empty for a caller without a key.
type apiKey struct{ access, secret string }

// rights say whether a key can read, change and delete something.
type rights [3]bool

// keyTable reads the manual's table: the cell of each key, by row.
func keyTable(w *world) map[string]map[string]string {
	text, err := os.ReadFile("../../../docs/develop/backups.md")
	w.must(err)
	_, section, _ := strings.Cut(string(text), "## What each key can do to points and copies")
	lines := strings.Split(strings.TrimSpace(regexp.MustCompile(`(\n\|.*)+`).FindString(section)), "\n")
	table := map[string]map[string]string{}
	for _, line := range lines[2:] {
		cells := strings.Split(line, "|")
		row := map[string]string{}
		for i, heading := range strings.Split(lines[0], "|") {
			for _, name := range regexp.MustCompile("`[a-z-]+`").FindAllString(heading, -1) {
				row[strings.Trim(name, "`")] = strings.TrimSpace(cells[i])
			}
		}
		table[strings.TrimSpace(cells[1])] = row
	}
	return table
}

// promised reads a cell. The policy of store.exclude takes away what is in parentheses.
func promised(cell string, policy bool) rights {
	if policy {
		cell = regexp.MustCompile(`\(.*?\)`).ReplaceAllString(cell, "")
	}
	return rights{strings.Contains(cell, "read"), strings.Contains(cell, "change"), strings.Contains(cell, "delete")}
}

// allKeys has the keys that bastide iam lists for an estate with every product.
func allKeys(w *world) map[string]apiKey {
	e, err := estate.Load("../../estate/testdata/valid/full.yaml")
	w.must(err)
	e.Addons.CloudController.Enabled = new(true)
	e.Addons.Storage.Enabled = new(true)
	e.Maintenance.InCluster = true
	e.Backup.Volumes = true
	e.Backup.Postgres = true
	client, err := scw.NewClient(scw.WithAPIURL(w.access.URL), scw.WithAuth(w.access.AccessKey, w.access.SecretKey),
		scw.WithDefaultOrganizationID(project))
	w.must(err)
	people := iamapi.NewAPI(client)
	keys := map[string]apiKey{}
	for _, a := range iam.Needed(e) {
		name := strings.TrimPrefix(a.Name, e.Name+"-")
		app, err := people.CreateApplication(&iamapi.CreateApplicationRequest{Name: name})
		w.must(err)
		var rules []*iamapi.RuleSpecs
		for _, r := range a.Rules() {
			rules = append(rules, &iamapi.RuleSpecs{PermissionSetNames: &r.Sets, ProjectIDs: &[]string{project}, Condition: r.Condition, Deny: r.Deny})
		}
		_, err = people.CreatePolicy(&iamapi.CreatePolicyRequest{Name: name, ApplicationID: &app.ID, Rules: rules})
		w.must(err)
		key, err := people.CreateAPIKey(&iamapi.CreateAPIKeyRequest{ApplicationID: &app.ID, DefaultProjectID: new(project)})
		w.must(err)
		keys[name] = apiKey{key.AccessKey, *key.SecretKey}
	}
	return keys
}

// try makes a call to the API or to a store. Any failure but a lack of rights ends the test.
func (k apiKey) try(w *world, method, address, body string) (answer []byte, allowed bool) {
	r, err := http.NewRequestWithContext(w.Context(), method, address, strings.NewReader(body))
	w.must(err)
	if r.URL.RawQuery == "acl" {
		r.Header.Set("X-Amz-Acl", "public-read")
	}
	region := map[string]string{w.access.S3: "fr-par", w.access.Elsewhere: "eu-west-1"}["http://"+r.URL.Host]
	if region == "" {
		r.Header.Set("X-Auth-Token", k.secret)
		r.Header.Set("Content-Type", "application/json")
	} else if k.access != "" {
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		r = signer.SignV4(*r, k.access, k.secret, "", region)
	}
	res, err := http.DefaultClient.Do(r)
	w.must(err)
	defer func() { _ = res.Body.Close() }()
	answer, err = io.ReadAll(res.Body)
	w.must(err)
	if res.StatusCode >= 300 && res.StatusCode != http.StatusForbidden && res.StatusCode != http.StatusUnauthorized {
		w.Fatalf("%s %s: %d: %s", method, address, res.StatusCode, answer)
	}
	return answer, res.StatusCode < 300
}

func (k apiKey) may(w *world, method, address, body string) bool {
	_, allowed := k.try(w, method, address, body)
	return allowed
}

// onObject also counts it as reading if the key can make the object public.
func onObject(w *world, writer apiKey, address string) func(apiKey) rights {
	return func(k apiKey) rights {
		if !writer.may(w, "PUT", address, "content") {
			w.Fatalf("bastide cannot write %s", address)
		}
		reads := k.may(w, "GET", address, "") || (k.may(w, "PUT", address+"?acl", "") && apiKey{}.may(w, "GET", address, ""))
		return rights{reads, k.may(w, "PUT", address, "other"), k.may(w, "DELETE", address, "")}
	}
}

// onResource creates a new one after each that a key has deleted.
func onResource(w *world, create func() (path string), reads func(k apiKey, path string) bool) func(apiKey) rights {
	path := ""
	return func(k apiKey) rights {
		if path == "" {
			path = create()
		}
		can := rights{reads(k, path), k.may(w, "PATCH", w.access.URL+path, `{"name": "other"}`), k.may(w, "DELETE", w.access.URL+path, "")}
		if can[2] {
			path = ""
		}
		return can
	}
}

func onSnapshot(w databaseWorld) func(apiKey) rights {
	const blocks = "/block/v1/zones/fr-par-1"
	create := func() string { return blocks + "/snapshots/" + w.point("data").Volumes[0].SnapshotID }
	return onResource(w.world, create, func(k apiKey, path string) bool {
		volume := fmt.Sprintf(`{"project_id": %q, "name": "read", "perf_iops": 5000, "from_snapshot": {"snapshot_id": %q}}`,
			project, strings.TrimPrefix(path, blocks+"/snapshots/"))
		if answer, allowed := k.try(w.world, "POST", w.access.URL+blocks+"/volumes", volume); allowed {
			var made struct{ ID string }
			w.must(json.Unmarshal(answer, &made))
			w.awaitReady(blocks + "/volumes/" + made.ID)
			w.call("DELETE", blocks+"/volumes/"+made.ID, "")
			for strings.Contains(string(w.call("GET", path, "")), made.ID) { // the snapshot is in use until then
				time.Sleep(5 * time.Millisecond)
			}
			return true
		}
		return k.may(w.world, "POST", w.access.URL+path+"/export-to-object-storage", `{"bucket": "own-fr-par", "key": "read"}`)
	})
}

func onBackup(w databaseWorld, create func() (id string)) func(apiKey) rights {
	return onResource(w.world, func() string { return rdb + "/backups/" + create() }, func(k apiKey, path string) bool {
		k.may(w.world, "POST", w.access.URL+path+"/export", "{}")
		w.awaitReady(path)
		answer, _ := k.try(w.world, "GET", w.access.URL+path, "")
		var b listedBackup
		w.must(json.Unmarshal(answer, &b))
		return b.Link != "" && apiKey{}.may(w.world, "GET", b.Link, "")
	})
}

// callsByRow has the calls for each row of the table.
func callsByRow(w databaseWorld, keys map[string]apiKey) map[string]func(apiKey) rights {
	replica, _ := w.run().Config().LookupEnv("BASTIDE_REPLICA_ACCESS_KEY")
	inBucket := func(key string) func(apiKey) rights {
		return onObject(w.world, keys["bastide"], w.access.S3+"/"+w.bucket.Name+"/"+key)
	}
	return map[string]func(apiKey) rights{
		"a point's record":                  inBucket("points/tried"),
		"its etcd snapshot, encrypted":      inBucket(store.SnapshotPrefix + "tried"),
		"a staged volume, during a copy":    inBucket(store.StagedExports + "tried"),
		"a staged volume, during a restore": inBucket(store.StagedImports + "tried"),
		"its snapshot of a volume":          onSnapshot(w),
		"its backup of a database": onBackup(w, func() string {
			p, _ := w.twinnedPoint()
			w.copy()
			return p.Databases[0].BackupID
		}),
		"the temporary dump, before a copy": onBackup(w, func() string { return w.backup("staging-twin", w.taken) }),
		"the temporary dump, during a copy": onBackup(w, func() string {
			id := w.backup("staging-twin", w.taken)
			w.export(id)
			return id
		}),
		"a copy, encrypted except for its record": onObject(w.world, apiKey{replica, w.access.ElsewhereSecret},
			w.access.Elsewhere+"/copies/"+store.PointCopies{Store: w.replica}.Folder("tried")+"part"),
	}
}

func writePolicy(w databaseWorld) {
	s := w.locked("fr-par")
	s.Estate.Store.Policy = new(true)
	s.Estate.Store.Exclude = []string{"objects"}
	for _, due := range []bool{true, false} {
		changes, err := guard.Ask(w.Context(), s)()
		if err != nil || changes.Due() != due {
			w.Fatalf("%v: %v", changes.Extras, err)
		}
		w.must(changes.Apply(w.Context()))
	}
}

func TestKeysCanDoWhatTheManualSays(t *testing.T) {
	t.Parallel()
	t.Run("without a policy", func(t *testing.T) { compareKeys(newDatabaseWorld(t), false) })
	t.Run("with a policy", func(t *testing.T) { compareKeys(newDatabaseWorld(t), true) })
}

func compareKeys(w databaseWorld, policy bool) {
	keys := allKeys(w.world)
	if policy {
		writePolicy(w)
	}
	table := keyTable(w.world)
	calls := callsByRow(w, keys)
	if len(table) != len(calls) {
		w.Fatalf("the table has %d rows, and the test %d", len(table), len(calls))
	}
	for _, row := range slices.Sorted(maps.Keys(calls)) {
		if len(table[row]) != len(keys) {
			w.Fatalf("%s: the table has %d keys of %d", row, len(table[row]), len(keys))
		}
		for _, name := range slices.Sorted(maps.Keys(keys)) {
			cell := table[row][name]
			if have := calls[row](keys[name]); cell == "" || have != promised(cell, policy) {
				w.Errorf("%s: the key %s can read, change, delete: %v; the manual says %q", row, name, have, cell)
			}
		}
	}
}
