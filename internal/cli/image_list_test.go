package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"bastide/internal/image/images"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/ui"
)

func TestImageListIsOneDocument(t *testing.T) {
	i := &images.List{Objects: []images.PinnedObject{{StoredImage: store.StoredImage{Key: "images/a.qcow2", Size: 34_300_001, Unproven: "it has no proof"}}},
		Nodes: []talos.Running{{Node: "staging-cp-1", Unread: "it does not answer"}}}
	var out bytes.Buffer
	(&app{ui: ui.New(ui.Options{Out: &out, Err: &out, JSON: true})}).showImages("staging", i)
	var document struct {
		Type string
		ImageList
	}
	read := json.NewDecoder(&out)
	if err := read.Decode(&document); err != nil || read.More() || document.Type != "images" {
		t.Fatalf("%v, %+v", err, document)
	}
	v := document.ImageList
	if v.Estate != "staging" || v.Snapshots == nil || len(v.Objects) != 1 || v.Objects[0].Size != 34_300_001 || v.Objects[0].KeptBy == nil || v.Nodes[0].Unread == "" {
		t.Errorf("%+v", v)
	}
	out.Reset()
	(&app{ui: ui.New(ui.Options{Out: &out, Err: &out})}).showImages("staging", i)
	for _, part := range []string{"staging has no snapshots", "34.3 MB", "it does not answer"} {
		if !strings.Contains(out.String(), part) {
			t.Errorf("%q is not in %s", part, &out)
		}
	}
}
