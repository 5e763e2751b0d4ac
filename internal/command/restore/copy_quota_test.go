package restore

import (
	"strings"
	"testing"

	"bastide/internal/backup"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/store/restores"
)

// A new account may have three such workers, and the lost estate had at least one.
func TestARebuildWarnsOfTheLostEstatesQuota(t *testing.T) {
	t.Parallel()
	s, _ := openStored(t, format1)
	s.Estate.Pools[0].Count = 3
	env := operation.Env{Session: s, User: &model{}}
	resources, err := s.Resources(t.Context(), session.Request{})
	must(t, err)
	v := &operation.Survey{Survey: resources}
	for _, step := range v.Graph.Steps {
		v.Planned.Actions = append(v.Planned.Actions, plan.Action{Step: step, Op: plan.Create})
	}
	said := ""
	warn := func(texts []string) { said += strings.Join(texts, "\n") }
	stores := &pointStores{env: env, volumes: blockStorage{cloud: v.Cloud, warn: warn}, entry: &restores.Entry{},
		databases: &pointDatabases{}}
	stores.writers.Cloud = v.Cloud
	stores.keys, err = backup.KeysOf(s)
	must(t, err)
	stores.etcd, err = Snapshots{env}.ReadFile(format1+"bucket/snapshot.snap.zst.age", false)
	must(t, err)
	defer stores.etcd.Close()

	must(t, (&copyStores{pointStores: stores, etcdOnly: true}).Check(t.Context(), v))
	if said != "" {
		t.Errorf("a restore in the same place says: %s", said)
	}
	must(t, (&copyStores{pointStores: stores, etcdOnly: true, lost: "old"}).Check(t.Context(), v))
	if !strings.Contains(said, "warning: your quota for PLAY2-MICRO is 3") || !strings.Contains(said, "is an estimate") {
		t.Errorf("a rebuild says: %s", said)
	}
}
