package restore

import (
	"fmt"
	"testing"

	"bastide/internal/command/restore/syncpause"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/session/guard"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos/snapshot"
)

func TestStatusSaysThatAKilledRestoreLeavesWideRights(t *testing.T) {
	for opened, words := range map[bool]string{false: "revoked", true: "!revoked"} {
		record := store.Restores{Parts: []store.PartRestore{{Stage: store.Replaced, Opened: opened}}}
		wantWords(t, status.UnfinishedRestores(restores.FromStored(record))[0].What, words)
	}
}

func TestANewerKubernetesIsWarnedOf(t *testing.T) {
	for version, words := range map[string]string{"1.35.0": "[]", "1.99.0": "lose the fields"} {
		wantWords(t, fmt.Sprint(NewFieldsWarning(&estate.Estate{Kubernetes: estate.Kubernetes{Version: version}}, "objects")), words)
	}
}

func TestARestoreNamesABucketWithoutItsProtection(t *testing.T) {
	s, _ := openStored(t, format1)
	s.Estate.Store.Policy = nil
	ctx, lock, err := s.Lock(t.Context())
	must(t, err)
	defer lock.Release(ctx, nil)
	wantWords(t, fmt.Sprint(bucketWarning(ctx, s)), "[]")
	s.Estate.Protected = new(true)
	wantWords(t, fmt.Sprint(bucketWarning(ctx, s)), "marks the estate's bucket as protected", "bastide up")
	ofUp, err := guard.Ask(ctx, s)()
	must(t, err)
	must(t, ofUp.Apply(ctx))
	wantWords(t, fmt.Sprint(bucketWarning(ctx, s)), "[]")
}

func TestACopyNamesLabelsAndTaintsThatWereSetByHand(t *testing.T) {
	e := &estate.Estate{Name: "e", Pools: []estate.Pool{{Name: "web", Count: 1, Taints: []estate.Taint{{Key: "pool"}}}}}
	e.Scaleway.Zones = []string{"fr-par-1"}
	const node = `{apiVersion: v1, kind: Node, spec: {taints: [{key: pool}, {key: %s, effect: NoSchedule}]}, metadata: {name: e-web-1,
  labels: {disk: fast, os: linux}, managedFields: [{manager: %s, fieldsV1: {"f:metadata": {"f:labels": {"f:disk": {}}}}}]}}`
	for words, text := range map[string]string{
		"e-web-1 (disk=fast, gpu:NoSchedule)": fmt.Sprintf(node, "gpu", "kubectl-label"),
		"[]":                                  fmt.Sprintf(node, "node.kubernetes.io/unreachable", "kubelet"),
	} {
		d := databaseWith(t, map[string][]byte{"minions/e-web-1": storedValues(t, "\n"+text)["nodes/e-web-1"]})
		wantWords(t, fmt.Sprint(lostNodeEdits(e, d, snapshot.Keys{})), words)
	}
}

func TestARebuildNamesWhatStillNeedsTheOldEstate(t *testing.T) {
	_, d := fromParis(t, "nl-ams", factsOf("old"), storedValues(t, `
{apiVersion: v1, kind: Service, metadata: {namespace: shop, name: tls, annotations: {`+balancerAnnotation+`certificate-ids: old}}}`))
	wantWords(t, fmt.Sprint(d.old.warnings()), "need a certificate", "shop/tls", "!shop/web")
	c := copyStores{pointStores: &pointStores{env: operation.Env{Session: session.New(&estate.Estate{}, session.Config{})}}, lost: "old"}
	wantWords(t, fmt.Sprint(c.rebuildDuties()), "before you rotate")
}

func TestTheResultSaysWhatGetsPastThePause(t *testing.T) {
	wantWords(t, fmt.Sprint(syncpause.Result{}.Lines()), "[]")
	wantWords(t, fmt.Sprint(syncpause.Result{Paused: []string{"argocd/shop"}}.Lines()), "manual sync", "enabled: true")
}

func TestAnArgoCDInAnotherClusterIsWarnedOf(t *testing.T) {
	question := func(values map[string][]byte) string {
		p, err := syncpause.InSnapshot(databaseWith(t, values).file, snapshot.Keys{}, false)
		must(t, err)
		return fmt.Sprint(p.Question(nil))
	}
	const claim = "\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: shop, name: data, annotations: {%s: shop}}}"
	wantWords(t, question(storedValues(t, fmt.Sprintf(claim, "team"))), "[]")
	values := storedValues(t, fmt.Sprintf(claim, "argocd.argoproj.io/tracking-id"))
	wantWords(t, question(values), "pause it there")
	values["argoproj.io/applications/argocd/shop"] = []byte(`{"apiVersion":"argoproj.io/v1alpha1","kind":"Application","metadata":{"name":"shop"}}`)
	wantWords(t, question(values), "[]")
}
