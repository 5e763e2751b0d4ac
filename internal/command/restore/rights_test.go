package restore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/backup"
	"bastide/internal/estate"
	"bastide/internal/estate/rbac"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/talos/snapshot"
)

const oldObjects = `{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: acme, name: deploy, uid: old}}
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: acme, name: same, uid: old}}
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: lab, name: robot, uid: old}}
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: shop, name: deleted, uid: old}}
{apiVersion: v1, kind: Secret, metadata: {namespace: acme, name: same}, data: {key: c2VzYW1l}}
{apiVersion: v1, kind: Secret, metadata: {namespace: shop, name: password}, data: {key: c2VzYW1l}}
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {namespace: shop, name: bastide-tenant}, subjects: [{kind: Group, name: x}]}`

// yesterday prepares a snapshot with the rights of an earlier file, and with some more values by their keys.
func yesterday(t *testing.T, values map[string][]byte) *Data {
	s, _ := openStored(t, format1)
	e := s.Estate
	e.People = []estate.Person{{Name: "otto", Role: estate.PersonOperator}, {Name: "cleo", Groups: []string{"dev", "ops"}},
		{Name: "dan", Groups: []string{"qa"}}, {Name: "uma"}, {Name: "tom"}, {Name: "ada", Role: estate.PersonReader}}
	e.Tenants = &estate.Tenants{Namespaces: []estate.Tenant{
		{Name: "acme", People: []string{"tom", "uma"}, Groups: []string{"leaves", "stays"}},
		{Name: "lab", Groups: []string{"ops"}}, {Name: "gone", Groups: []string{"former"}}}}
	people, err := rbac.Objects(e)
	must(t, err)
	tenants, err := tenant.Objects(e, netip.AddrPort{})
	must(t, err)
	others, err := kube.Decode([]byte("---\n" + strings.ReplaceAll(oldObjects, "\n", "\n---\n")))
	must(t, err)
	for _, o := range slices.Concat(people, tenants, others) {
		values[path.Join(strings.ToLower(o.GetKind())+"s", o.GetNamespace(), o.GetName())], err = o.MarshalJSON()
		must(t, err)
	}
	e.People = []estate.Person{{Name: "otto", Role: estate.PersonReader}, {Name: "cleo", Groups: []string{"dev"}},
		{Name: "dan", Groups: []string{"other"}}, {Name: "uma"}}
	e.Tenants.Namespaces = []estate.Tenant{{Name: "acme", People: []string{"uma"}, Groups: []string{"stays"}}, e.Tenants.Namespaces[1]}
	d := databaseWith(t, values)
	must(t, cluster{Snapshots{operation.Env{Session: s}}}.Prepare(d, "token"))
	return d
}

func databaseWith(t *testing.T, values map[string][]byte) *Data {
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, nil)
	must(t, err)
	must(t, db.Update(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucket([]byte("key"))
		must(t, err)
		var revision mvcc.Revision
		for key, value := range values {
			revision.Main++
			pair, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte("/registry/" + key), Value: value})
			must(t, err)
			must(t, b.Put(mvcc.RevToBytes(revision, mvcc.NewRevBytes()), pair))
		}
		_, err = tx.CreateBucket([]byte("meta"))
		return err
	}))
	f, facts, err := backup.Fill(func(to *os.File) (bool, error) {
		return true, db.View(func(tx *bolt.Tx) error { _, err := tx.WriteTo(to); return err })
	})
	must(t, err)
	must(t, db.Close())
	d := newData("yesterday", f, facts, time.Now())
	t.Cleanup(d.Close)
	return d
}

// objectsBelow is the JSON of the objects whose keys begin with a prefix.
func objectsBelow(t *testing.T, d *Data, prefix string) string {
	objects, _, err := snapshot.Objects(d.file, snapshot.Keys{}, func(key string) bool { return strings.HasPrefix(key, prefix) })
	must(t, err)
	var text bytes.Buffer
	must(t, json.NewEncoder(&text).Encode(objects))
	return text.String()
}

// wantWords wants each of some words in a text, and none of those that begin with "!".
func wantWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if without, not := strings.CutPrefix(w, "!"); strings.Contains(text, without) == not {
			t.Errorf("want %q in\n%s", w, text)
		}
	}
}

func TestEtcdStartsWithoutYesterdaysRights(t *testing.T) {
	d := yesterday(t, map[string][]byte{})
	wantWords(t, objectsBelow(t, d, "clusterrolebindings/"), "otto:reader", "cleo:groups", "!otto:operator", "!:ada:")
	wantWords(t, objectsBelow(t, d, "rolebindings/"), ":uma:", `"stays"`, `"ops"`, `"x"`, "!:tom:", "!leaves", "!former")
	wantWords(t, objectsBelow(t, d, "clusterroles/bastide:person:cleo"), `["dev"]`, "!ops")
	wantWords(t, objectsBelow(t, d, "clusterroles/bastide:person:dan"), `"users"`, `!"groups"`)
}

func TestCustomersComeBackWithoutTheirMembers(t *testing.T) {
	const key = "rolebindings/globex/" + tenant.MembersName
	binding := []byte(`{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
		"metadata": {"namespace": "globex", "name": "bastide-members"},
		"roleRef": {"kind": "ClusterRole", "name": "bastide:tenant"}, "subjects": [{"kind": "Group", "name": "oidc:gone"}]}`)

	d := yesterday(t, map[string][]byte{key: binding})
	wantWords(t, objectsBelow(t, d, "rolebindings/"), `"stays"`, "!oidc:gone")
	wantWords(t, strings.Join(review(d, snapshot.Keys{}, nil).question(), "."), "members of 1 unlisted tenant")

	newest := databaseWith(t, map[string][]byte{key: binding})
	newest.ofMember = true
	must(t, findStaleRights(&estate.Estate{}, newest, snapshot.Keys{}).remove(&estate.Estate{}, newest.file, snapshot.Keys{}))
	wantWords(t, objectsBelow(t, newest, "rolebindings/"), "oidc:gone")
}

func TestRestoreNamesLeaversAndWhatIsValidAgain(t *testing.T) {
	d := yesterday(t, map[string][]byte{})
	now := &credentials{accounts: map[string]types.UID{"acme/deploy": "new", "acme/same": "old"},
		secrets: map[string]map[string][]byte{"acme/same": {"key": []byte("sesame")}, "shop/password": {"key": []byte("new")}}}
	wantWords(t, strings.Join(review(d, snapshot.Keys{}, now).question(), "."),
		": ada, cleo, dan, otto, the group former, the group leaves, tom; the cluster starts without",
		"valid again: acme/deploy, lab/robot.", "sets them: shop/password.", "-n acme delete serviceaccount deploy`",
		"-n shop edit secret password`", "!sesame", "!could not")
	now.filled = now.secrets
	wantWords(t, strings.Join(review(d, snapshot.Keys{}, now).question(), "."), "!shop/password")
	wantWords(t, strings.Join(review(d, snapshot.Keys{}, nil).question(), "."), "could not compare",
		"acme/deploy, acme/same, lab/robot.", "!shop")
}

func TestAnUnreadableBindingStopsNoRestore(t *testing.T) {
	const locked = "rolebindings/locked/" + tenant.MembersName
	d := yesterday(t, map[string][]byte{locked: []byte("k8s:enc:kms:v2:other:")})
	wantWords(t, objectsBelow(t, d, "rolebindings/"), ":uma:", "!:tom:")
	wantWords(t, strings.Join(review(d, snapshot.Keys{}, nil).question(), "."), locked, "takes rights away first", "!starts without")

	failing := staleRights{objects: []string{locked}}
	must(t, failing.remove(&estate.Estate{}, d.file, snapshot.Keys{}))
	wantWords(t, fmt.Sprint(failing.err), locked)
}
