package namespace

import (
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
	"bastide/internal/workload/cnpg"
)

const (
	archivingDatabase = `{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: pg, namespace: shop},
		spec: {instances: 1, backup: {barmanObjectStore: {}}}}`
	instanceClaim = `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: pg-1, namespace: shop,
		labels: {cnpg.io/cluster: pg, cnpg.io/instanceName: pg-1, cnpg.io/pvcRole: PG_DATA}}}`
)

func fromYAML[T any](t *testing.T, text string) *T {
	t.Helper()
	o := new(T)
	if err := yaml.Unmarshal([]byte(strings.ReplaceAll(text, "\t", " ")), o); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestASingleInstanceIsCreatedFencedUnlessItsVolumeWasKept(t *testing.T) {
	for _, c := range []claim{{from: &store.PointVolume{}}, {retained: true}} {
		c.Object = fromYAML[kube.Object](t, instanceClaim)
		manifest := fromYAML[kube.Object](t, archivingDatabase)
		s := &Survey{claims: []claim{c}, missing: []*kube.Object{manifest}}
		if err := s.prepareDatabase(manifest); err != nil {
			t.Fatal(err)
		}

		fenced := manifest.GetAnnotations()["cnpg.io/fencedInstances"] != ""
		announced := len(s.fenced().cautions()) > 0
		if fenced == c.retained || announced != fenced {
			t.Errorf("retained: %t, fenced: %t, announced: %t", c.retained, fenced, announced)
		}
	}
}

func TestASwapFencesBeforeItReplacesAClaim(t *testing.T) {
	old := fromYAML[core.PersistentVolumeClaim](t, instanceClaim)
	x := &exchange{Wish: Wish{Claim: "pg-1", Volume: "replaced"}, old: old, note: reclaim.SwapNote{Claim: old}}
	d := cnpg.Database{Object: fromYAML[kube.Object](t, archivingDatabase)}
	s := &SwapSurvey{have: &Storage{}, exchanges: []*exchange{x}, fences: fences{{Database: d}}}
	if !d.NeedsFence(s.olderClaims()) {
		t.Error("an undo needs a fence")
	}

	for _, a := range s.Plan(blueprint.Place{}).Actions {
		replaces := a.Step.Kind == kindPods || a.Step.Kind == kindClaim
		if replaces && !strings.Contains(strings.Join(a.After, " "), blueprint.ID(kindFence, "pg")) {
			t.Errorf("%s does not wait for the fence", a.Step.ID)
		}
	}

	x.note.Returns = true
	if d.NeedsFence(s.olderClaims()) {
		t.Error("a claim that gets its newest volume back needs no fence")
	}

	old.Spec.VolumeName = "of-a-recreated-database"
	if !d.NeedsFence(s.olderClaims()) {
		t.Error("the recreated database has written to its archive, so the earlier volume needs a fence")
	}
}
