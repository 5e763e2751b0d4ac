package workload

import (
	"net/http"
	"path"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// withDeletedClaim returns a cluster whose only pod holds a deleted claim, and the changes that it gets.
func withDeletedClaim(t *testing.T) (*fakeKube, *[]string) {
	p := readyPod("site-1", "ReplicaSet", "web-1")
	p.Spec.Volumes = []core.Volume{{VolumeSource: core.VolumeSource{
		PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{ClaimName: "files"}}}}
	k := newKube(t, p)
	k.answers["/api/v1/persistentvolumeclaims"] = `{"items": [{"spec": {"volumeName": "pv"},
		"metadata": {"namespace": "shop", "name": "files", "uid": "u", "deletionTimestamp": "2026-01-01T00:00:00Z"}}]}`
	k.answers["/api/v1/persistentvolumes"] = `{"items": [{"metadata": {"name": "pv"},
		"spec": {"claimRef": {"uid": "u"}, "persistentVolumeReclaimPolicy": "Delete"}}]}`

	changes := new([]string)
	k.before = func(r *http.Request) {
		switch name := path.Base(r.URL.Path); {
		case name == "pv":
			*changes = append(*changes, string(bodyOf[core.PersistentVolume](t, r).Spec.PersistentVolumeReclaimPolicy))
		case name == "eviction", r.Method == http.MethodDelete:
			*changes = append(*changes, name)
		}
	}
	return k, changes
}

func TestADrainRetainsTheVolumeOfADeletedClaimFirst(t *testing.T) {
	k, changes := withDeletedClaim(t)
	if err := k.remove(endless, "web-1"); err != nil || strings.Join(*changes, " ") != "Retain eviction" {
		t.Errorf("error %v, changes %v", err, *changes)
	}
}

func TestADrainEvictsNothingIfAVolumeCannotBeRetained(t *testing.T) {
	k, _ := withDeletedClaim(t)
	k.answers["/api/v1/persistentvolumes/pv"] = failure(http.StatusForbidden, "Forbidden", "no", "")

	err := k.remove(endless, "web-1")
	if err == nil || len(k.evicted) > 0 || k.nodes[0].Spec.Unschedulable {
		t.Fatalf("error %v, evicted %v, node %+v", err, k.evicted, k.nodes[0].Spec)
	}
	wantWords(t, err.Error(), "would delete a volume")
}

func TestTheVolumesOfADeadNodeAreRetainedBeforeItsPodsGo(t *testing.T) {
	k, changes := withDeletedClaim(t)
	drainer, api := k.run(endless)
	if err := drainer.forget(t.Context(), api, "web-1", true, k.say); err != nil || strings.Join(*changes, " ") != "Retain web-1 site-1" {
		t.Errorf("error %v, changes %v", err, *changes)
	}
}

func TestNobodyIsToldToDeleteAPodWhoseClaimsCouldNotBeRead(t *testing.T) {
	k, _ := withDeletedClaim(t)
	k.pods[0].OwnerReferences = nil
	k.answers["/api/v1/persistentvolumeclaims"] = failure(http.StatusForbidden, "Forbidden", "no", "")
	drainer, api := k.run(endless)

	has := drainer.ReadContents(t.Context(), api, []kube.Node{kube.NodeOf(k.nodes[0])}, "web-1", Drained)

	_, remedy := has.Abandoned()
	wantWords(t, remedy.Text, "delete no pod yet")
	wantWords(t, strings.Join(has.Losses().Detail.Texts(), "\n"), "this list is not complete", "the deleted claims")
}
