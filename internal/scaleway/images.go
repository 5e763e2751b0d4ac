package scaleway

import (
	"fmt"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
)

// Image is a snapshot that bastide imported for the estate, and what is made of it.
type Image struct {
	Item
	Talos     string // version
	Schematic string
	Arch      string   // empty for amd64
	Digest    string   // of the content that went into it
	Volumes   []string // names of the estate's volumes that were made from it
}

// Running says that its import has not ended yet.
func (i Image) Running() bool { return i.Status == string(block.SnapshotStatusCreating) }

// Images are the estate's own snapshots, those in error included.
func (inv *Inventory) Images() []Image {
	var out []Image
	for _, it := range inv.Items {
		if it.Kind != blueprint.KindSnapshot {
			continue
		}
		spec, _ := it.Spec.(blueprint.Snapshot)
		i := Image{Item: it, Talos: spec.Talos, Schematic: spec.Schematic, Arch: tagged(it.tags, blueprint.TagArch), Digest: tagged(it.tags, blueprint.TagDigest)}
		for _, v := range inv.Items {
			if v.Kind == blueprint.KindVolume && inv.parents[v.CloudID] == it.CloudID {
				i.Volumes = append(i.Volumes, v.Name)
			}
		}
		slices.Sort(i.Volumes)
		out = append(out, i)
	}
	return out
}

// Claims is how many snapshots claim a step.
func (inv *Inventory) Claims(step string) int {
	n := 0
	for _, it := range inv.Items {
		if it.Kind == blueprint.KindSnapshot && it.Step == step {
			n++
		}
	}
	return n
}

// Needed says that a volume is still to be made of a snapshot.
func (inv *Inventory) Needed(g *blueprint.Graph, snapshot string) bool {
	live := plan.Live{Steps: map[string]plan.Observed{}}
	for _, it := range inv.Items {
		live.Steps[it.Step] = plan.Observed{Step: it.Step}
	}
	return wanting(g, &live, snapshot)
}

// Prove settles which of the snapshots that claim a step has it, by what went into
// them: the oldest whose digest is that of the proven file. digest is empty where
// there is no proven file; then the word of a digest's tag is all there is, and a
// snapshot without one is doubted. Doubted ones do not count for the step, as if they
// were not there, but for one case: where no file is left to import again, the
// step is broken, because building the image again could be wrong.
func (inv *Inventory) Prove(step, object, digest string) {
	if inv.proven == nil {
		inv.proven = map[string]string{}
	}
	inv.proven[object] = digest
	first, doubted := -1, -1
	for i := range inv.Items {
		it := &inv.Items[i]
		if it.Kind != blueprint.KindSnapshot || it.Step != step {
			continue
		}
		it.Second, it.Doubt = true, contentDoubt(it.tags, digest)
		switch {
		case it.Doubt == "" && (first < 0 || before(*it, inv.Items[first])):
			first = i
		case it.Doubt != "" && (doubted < 0 || before(*it, inv.Items[doubted])):
			doubted = i
		}
	}
	switch {
	case first >= 0:
		inv.Items[first].Second = false
	case doubted >= 0 && digest == "":
		it := &inv.Items[doubted]
		it.Second = false
		it.Broken = fmt.Sprintf("bastide does not use the snapshot %s: %s; `%s` deletes it "+
			"if no volume uses it, and the next run builds the image again; if you know its content, give it the tag %sDIGEST",
			it.CloudID, it.Doubt, advice.Bastide("image", "prune", advice.Env), blueprint.TagDigest)
	}
}

// contentDoubt says why a snapshot is not made of the content that is wanted;
// empty when it is. An empty digest stands for any that is known.
func contentDoubt(tags []string, digest string) string {
	switch have := tagged(tags, blueprint.TagDigest); {
	case have == "" && digest == "":
		return fmt.Sprintf("it has no tag %s, and there is no verified file to compare it with", blueprint.TagDigest)
	case have == "":
		return fmt.Sprintf("it has no tag %s, and its file has the digest %s", blueprint.TagDigest, digest)
	case digest != "" && have != digest:
		return fmt.Sprintf("its digest is %s, and its file has %s", have, digest)
	}
	return ""
}
