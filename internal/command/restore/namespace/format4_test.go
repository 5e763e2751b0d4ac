package namespace

import (
	"os"
	"testing"
	"time"

	"bastide/internal/kube"
	"bastide/internal/store"
)

// The fourth release was killed when it had created a volume. A continued restore finds that volume by its name.
func TestStoredNamespaceIsUnfinished(t *testing.T) {
	const (
		point  = "2026-12-29T02:26:20Z"
		volume = "kept-pvc-1ac04f8d-443b-58ad-9dad-37d2c7f4524c"
	)
	text, err := os.ReadFile("../../../../test/compat/testdata/format4/restores/namespace.json")
	if err != nil {
		t.Fatal(err)
	}
	var live kube.Object
	if err := live.UnmarshalJSON(text); err != nil {
		t.Fatal(err)
	}
	s := Survey{Restore: Restore{Estate: "kept"}, progress: progressOf(&live)}
	if s.progress.Snapshot != point || s.progress.Taken.Format(time.RFC3339) != point {
		t.Errorf("the progress is %+v, want that of %s", s.progress, point)
	}
	data := claim{Object: reference("v1", "PersistentVolumeClaim", "shop", "data-store-0"),
		from: &store.PointVolume{SnapshotID: "4e47e6ef-a966-4b06-8e7a-e330f16fa763"}}
	if got := s.newVolume(data).Name; got != volume {
		t.Errorf("the new volume is %s, and the killed run created %s", got, volume)
	}
}
