package maintain

import (
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/estate"
)

// The pod of the seventh release saw the door open at 01:00 and at 03:00.
func TestStoredOpenDoorIsRemembered(t *testing.T) {
	opened := time.Date(2027, 1, 4, 1, 0, 0, 0, time.UTC)
	r := roundOf(&estate.Estate{})
	r.Now = opened.Add(4 * time.Hour)
	r.DryRun = true
	r.Memories = []alert.Memory{alert.Folder("../../../test/compat/testdata/format7/bucket/alerts")}

	since, err := recallDoor(t.Context(), r, r.Now)
	if err != nil || !since.Equal(opened) {
		t.Errorf("the door has been open since %s (%v), want %s", since, err, opened)
	}
}
