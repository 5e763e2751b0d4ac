package scaleway

import (
	"context"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// ClaimVolumes is what is known of the volumes of claims, by their IDs. Unlike a name, nobody can change or copy an ID.
type ClaimVolumes struct {
	InUse    []string // those that PersistentVolumes stand for; empty if the cluster did not answer
	Recorded []string // those that restore points were taken of
}

// ForeignVolumes tells the volumes of claims from those that people have made.
type ForeignVolumes struct{ *Cloud }

// HasDoubtfulVolumes reports whether the project has a volume of which only the cluster knows whether it is a claim's.
func (c ForeignVolumes) HasDoubtfulVolumes(inv *Inventory) bool {
	r := &reader{Cloud: c.Cloud, f: inv.listings, inv: inv}
	return slices.ContainsFunc(r.undecidedVolumes(), func(v *block.Volume) bool {
		return !r.ofOthers(v) && !r.provenByName(v, nil)
	})
}

// settleVolumes leaves only those volumes in an inventory that are provably the estate's, and adds those that only the
// cluster knows. It returns the other volumes that a teardown detaches, or that someone may miss in it.
func (c ForeignVolumes) settleVolumes(inv *Inventory) (left []Kept) {
	r := &reader{Cloud: c.Cloud, f: inv.listings, inv: inv}
	if r.f == nil || r.f.remains == nil {
		return nil
	}

	servers := inv.servers()
	for _, v := range r.undecidedVolumes() {
		listed := slices.ContainsFunc(inv.Items, func(it Item) bool { return it.CloudID == v.ID })
		inUse := slices.Contains(inv.OfClaims.InUse, v.ID)
		inv.Items = slices.DeleteFunc(inv.Items, func(it Item) bool { return it.CloudID == v.ID })
		it := Item{Kind: blueprint.KindVolume, Name: v.Name, CloudID: v.ID, Zone: string(v.Zone),
			Status: string(v.Status), Settled: true, Created: orZero(v.CreatedAt), on: resources.ServerOf(v),
			tags: v.Tags, Spec: r.refs.volumeSpec(v)}

		server, attached := servers[it.on]
		why := ""
		switch {
		case !r.ofOthers(v) && (inUse || r.provenByName(v, inv.OfClaims.InUse)):
			it.Kind, it.unmarked = blueprint.KindClusterVolume, true
			inv.Items = append(inv.Items, it)
			inv.Lookalikes = slices.DeleteFunc(inv.Lookalikes, func(l Lookalike) bool { return l.ID == v.ID })
			continue
		case inUse:
			why = "a PersistentVolume stands for it, but another server or estate has it"
		case attached:
			why = "it is only detached from " + server.Name + ", because nothing proves that it is a claim's"
		case listed:
			why = "it has the name of a claim's volume, but may be a copy"
		case slices.Contains(inv.OfClaims.Recorded, v.ID):
			why = "it was a claim's, and nothing proves that it still is"
		default:
			continue
		}
		left = append(left, Kept{Item: it, Why: why})
	}

	for i, it := range inv.Items { // without the original, a copy with its name would pass for it
		for _, other := range left {
			if it.Kind == blueprint.KindClusterVolume && other.Item.Name == it.Name && !ofSomeEstate(other.Item.tags) {
				inv.Items[i].copies = append(inv.Items[i].copies, other.Item)
			}
		}
	}

	r.settleSnapshots()
	return left
}

// settleSnapshots lets the snapshots without tags follow their volumes.
func (r *reader) settleSnapshots() {
	r.inv.Items = slices.DeleteFunc(r.inv.Items, func(it Item) bool {
		return it.Kind == blueprint.KindClusterSnapshot && it.unmarked
	})
	r.inv.Lookalikes = slices.DeleteFunc(r.inv.Lookalikes, func(l Lookalike) bool {
		return l.Kind == blueprint.KindClusterSnapshot
	})
	known := map[string]bool{}
	for _, it := range r.inv.Items {
		known[it.CloudID] = true
	}
	r.clusterSnapshots(known)
}

// undecidedVolumes are the project's volumes without the estate's tags.
func (r *reader) undecidedVolumes() (all []*block.Volume) {
	if r.f == nil || r.f.remains == nil {
		return nil
	}
	for _, v := range r.f.remains.volumes {
		otherPart := slices.ContainsFunc(r.inv.Items, func(it Item) bool { return it.CloudID == v.ID && !it.unmarked })
		if !r.marked(v.Tags) && !otherPart && !api.Leaving(string(v.Status)) {
			all = append(all, v)
		}
	}
	return all
}

// ofOthers reports whether another estate or another server has a volume without the estate's tags. A cluster that was
// restored from the backup of another one can have a PersistentVolume for it.
func (r *reader) ofOthers(v *block.Volume) bool {
	on := resources.ServerOf(v)
	_, ours := r.inv.servers()[on]
	justDeleted := r.f.gone[on] || (namedBy(r.estate.Name+"-", v) && !r.f.guests[on]) // as in clusterVolumes
	return ofSomeEstate(v.Tags) || (on != "" && !ours && !justDeleted) ||
		slices.ContainsFunc(r.inv.Others, func(other string) bool { return namedBy(other+"-", v) })
}

// provenByName reports whether a volume has exactly the name that the estate's storage driver gives, and shows no sign
// of being a person's copy. A driver that the user installed has no prefix, so its volume also has to be on a node.
func (r *reader) provenByName(v *block.Volume, inUse []string) bool {
	_, onNode := r.inv.servers()[resources.ServerOf(v)]
	named := namedBy(r.estate.Name+"-", v) || (onNode && namedBy("", v))
	twin := slices.ContainsFunc(r.f.remains.volumes, func(o *block.Volume) bool {
		return o.ID != v.ID && o.Name == v.Name && !api.Leaving(string(o.Status)) &&
			(!r.copiedByHand(o) || slices.Contains(inUse, o.ID))
	})
	return named && stepOf(v.Tags) == "" && !twin && !r.copiedByHand(v) && !slices.Contains(v.Tags, tagCopy)
}

// copiedByHand reports whether a volume was made from a snapshot that neither bastide nor a storage driver took.
func (r *reader) copiedByHand(v *block.Volume) bool {
	return slices.ContainsFunc(r.f.remains.snapshots, func(s *block.Snapshot) bool {
		return s.ID == orZero(v.ParentSnapshotID) && !ofSomeEstate(s.Tags) && !byDriver(s.Name, s.Tags, snapshotName)
	})
}

// namedBy reports whether a storage driver with a prefix gives such a name.
func namedBy(prefix string, v *block.Volume) bool {
	rest, has := strings.CutPrefix(v.Name, prefix)
	return has && claimName.FindString(rest) == rest && strings.HasPrefix(rest, "pvc-")
}

// OtherVolumes names the volumes on a node's Instance that are neither its disks nor a storage driver's. Nothing
// attaches them again once that Instance is deleted.
func (c ForeignVolumes) OtherVolumes(ctx context.Context, inv *Inventory, node string) (names []string, err error) {
	for _, server := range inv.Instances(node) {
		there := c.in(scw.Zone(server.Zone)).resources()
		s, err := there.ReadServer(server.CloudID)(ctx)
		if api.NotFound(err) {
			continue
		} else if err != nil {
			return nil, c.CannotTell("could not read the volumes of the server "+server.Name, err)
		}

		for _, attached := range s.Volumes {
			if attached == nil || attached.VolumeType != "sbs_volume" || slices.ContainsFunc(inv.Items,
				func(it Item) bool { return it.CloudID == attached.ID && nodeOf(it.Step) == node }) {
				continue
			}
			v, err := there.ReadVolume(attached.ID)(ctx)
			if err != nil {
				names = append(names, attached.ID)
			} else if !namedBy(c.estate.Name+"-", v) && !namedBy("", v) {
				names = append(names, v.Name+" ("+v.ID+")")
			}
		}
	}
	slices.Sort(names)
	return names, nil
}
