package namespace

import (
	"encoding/json"
	"os"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube/reclaim"
)

func TestStoredSwapReturnsAVolume(t *testing.T) {
	text, err := os.ReadFile("../../../../test/compat/testdata/format7/volumes/returning.json")
	if err != nil {
		t.Fatal(err)
	}

	var volume core.PersistentVolume
	if err := json.Unmarshal(text, &volume); err != nil {
		t.Fatal(err)
	}

	if note := reclaim.NoteOf(&volume); note.Claim == nil || !note.Returns {
		t.Errorf("the note is %+v, want that of a volume that returns to its claim", note)
	}
}
