package restore

import (
	"fmt"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"bastide/internal/backup"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
)

func TestNoDeletionInASnapshotReachesAVolume(t *testing.T) {
	const deleted = "deletionTimestamp: '2026-01-01T00:00:00Z',"
	ownedBy := func(kind, name string) string {
		return fmt.Sprintf("ownerReferences: [{apiVersion: v1, kind: %s, name: %s, uid: %[2]s, controller: true}],", kind, name)
	}
	values := map[string][]byte{}
	put := func(key, format string, args ...any) {
		var err error
		values[key], err = yaml.YAMLToJSON(fmt.Appendf(nil, "{apiVersion: v1, "+format+"}", args...))
		must(t, err)
	}
	put("pods/web/db-1", "kind: Pod, metadata: {namespace: web, name: db-1, uid: db-1}")
	put("namespaces/ending", "kind: Namespace, metadata: {%s name: ending, uid: ending}", deleted)
	for name, metadata := range map[string]string{"alive": "", "orphan": ownedBy("ConfigMap", "gone"), "cycle": ownedBy("ConfigMap", "cycle")} {
		put("configmaps/web/"+name, "kind: ConfigMap, metadata: {%s namespace: web, name: %s, uid: %[2]s}", metadata, name)
	}

	claims := map[string]struct {
		metadata                     string
		retained, terminating, mayGo bool
	}{
		"web/plain":       {},
		"web/owned":       {metadata: ownedBy("ConfigMap", "alive")},
		"web/cyclic":      {metadata: ownedBy("ConfigMap", "cycle")},
		"web/deleted":     {metadata: deleted + ownedBy("ConfigMap", "alive"), retained: true},
		"web/collected":   {metadata: ownedBy("ConfigMap", "orphan"), retained: true, mayGo: true},
		"ending/inside":   {metadata: deleted, retained: true, terminating: true, mayGo: true},
		"web/job-scratch": {metadata: deleted + ownedBy("Pod", "job"), terminating: true, mayGo: true},
		"web/data-db-1":   {metadata: ownedBy("Pod", "db-1"), retained: true, mayGo: true},
		"web/missing":     {retained: true},
	}
	for key, c := range claims {
		namespace, name, _ := strings.Cut(key, "/")
		ref := fmt.Sprintf("namespace: %s, name: %s, uid: %[2]s", namespace, name)
		put("persistentvolumeclaims/"+key, "kind: PersistentVolumeClaim, metadata: {%s %s}", c.metadata, ref)
		put("persistentvolumes/"+name, "kind: PersistentVolume, metadata: {name: %s}, spec: {persistentVolumeReclaimPolicy: Delete, claimRef: {%s}}",
			name, ref)
	}
	delete(values, "persistentvolumeclaims/web/missing")

	s, _ := openStored(t, format1)
	d := databaseWith(t, values)
	must(t, cluster{Snapshots{operation.Env{Session: s}}}.Prepare(d, "token"))

	keys, err := backup.KeysOf(s)
	must(t, err)
	objects, err := typedObjects(d.file, keys, func(key string) bool { return strings.HasPrefix(key, "persistentvolume") })
	must(t, err)
	for key, want := range claims {
		_, name, _ := strings.Cut(key, "/")
		claim, exists := objects["persistentvolumeclaims/"+key].(*core.PersistentVolumeClaim)
		have := want
		have.retained = reclaim.Retains(objects["persistentvolumes/"+name].(*core.PersistentVolume))
		have.terminating = exists && claim.DeletionTimestamp != nil
		have.mayGo = d.deletions.mayGo(key)
		if have != want {
			t.Errorf("%s: have %+v, want %+v", key, have, want)
		}
	}
}

func TestARestoreOfEtcdRemembersTheRestoredPoint(t *testing.T) {
	s, _ := openStored(t, format1)
	keys, err := backup.KeysOf(s)
	must(t, err)
	d := databaseWith(t, map[string][]byte{"namespaces/web": []byte(`{"apiVersion": "v1", "kind": "Namespace"}`)})

	for _, id := range []string{"good" + pointMark, "later", "still later"} {
		d.ID = id
		must(t, cluster{Snapshots{operation.Env{Session: s}}}.Prepare(d, "token"))
		if have := earlierRestore(d, keys); have.Point != "good" {
			t.Errorf("after the restore of %s, the mark has %v", id, have)
		}
	}
}
