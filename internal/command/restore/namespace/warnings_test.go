package namespace

import (
	"fmt"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

func TestASwapNamesOperatorsAndBudgets(t *testing.T) {
	pod := core.Pod{Spec: core.PodSpec{NodeName: "web-1", Volumes: make([]core.Volume, 1)}}
	pod.Spec.Volumes[0].PersistentVolumeClaim = &core.PersistentVolumeClaimVolumeSource{ClaimName: "data"}
	pod.Labels = map[string]string{"app": "db"}
	pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "db"}}
	x := &exchange{Wish: Wish{Claim: "data"}, old: &core.PersistentVolumeClaim{}}
	s := SwapSurvey{have: &Storage{pods: []core.Pod{pod}}, exchanges: []*exchange{x}}
	want := func(app string, allowed int32, words string) {
		t.Helper()
		var b policy.PodDisruptionBudget
		b.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}
		b.Status.DisruptionsAllowed = allowed
		if have := fmt.Sprint(s.warnings([]policy.PodDisruptionBudget{b})); !strings.Contains(have, words) {
			t.Errorf("%s lacks %s", have, words)
		}
	}
	want("web", 0, "[]")
	want("db", 1, "[]")
	want("db", 0, "PodDisruptionBudget")
	x.old.OwnerReferences = []metav1.OwnerReference{{APIVersion: "postgresql.cnpg.io/v1", Kind: "Cluster", Name: "db"}}
	want("web", 0, "Pause the operator of Cluster db")
	x.Beside = true
	want("db", 0, "[]")
}

func TestThePlanNamesWhatAnOperatorMayRepeat(t *testing.T) {
	for version, named := range map[string]bool{"example.org/v1": true, "apps/v1": false, "cert-manager.io/v1": false} {
		o := reference(version, "Deployment", "shop", "once")
		o.Object["status"] = "done"
		s := Survey{Restore: Restore{Content: &Content{namespace: reference("v1", "Namespace", "", "shop")}}, missing: []*kube.Object{o}}
		if notes := fmt.Sprint(s.notes()); strings.Contains(notes, "finished task: Deployment once") != named {
			t.Errorf("%s: %s", version, notes)
		}
	}
}
