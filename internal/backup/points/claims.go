package points

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/bugs"
	"bastide/internal/store"
	"bastide/internal/workload/cnpg"
)

const backupAnnotation = loss.BackupAnnotation

// content is what a snapshot of etcd means for a point.
type content struct {
	volumes []store.PointVolume // without their snapshots
	turns   map[string]int      // of their snapshots, by volume ID; see cnpg.SnapshotTurn
	leftOut []store.LeftOut
	// restoring has the namespaces whose restore is unfinished, each with the time of its snapshot.
	restoring map[string]time.Time
}

// readContent sorts the claims. home is the zone of a volume whose handle names none. The claims of a point
// that is being restored count in spite of their annotation.
func readContent(d database, home string, restored store.Point) (content, error) {
	c := content{restoring: map[string]time.Time{}, turns: map[string]int{}}
	objects, unreadable, err := d.Objects(func(key string) bool {
		resource, _, _ := strings.Cut(key, "/")
		return slices.Contains([]string{"namespaces", "persistentvolumes", "persistentvolumeclaims"}, resource)
	})
	if len(unreadable) > 0 {
		return c, outcome.Fail("no restore point was taken", "the etcd snapshot has the object "+unreadable[0],
			advice.Sayf("check that secrets.age is the newest one; if it is, %s", bugs.Report()))
	}
	volumes := map[string]*kube.Object{}
	for _, o := range objects {
		if o.GetKind() == "PersistentVolume" {
			volumes[o.GetName()] = o
		}
	}
	for _, o := range objects {
		var progress struct {
			Taken time.Time `json:"taken"`
		}
		switch kind := o.GetKind(); {
		case kind == "PersistentVolumeClaim":
			if hasClaim(restored, o.GetNamespace(), o.GetName()) {
				o = o.DeepCopy()
				o.SetAnnotations(nil)
			}
			c.add(o, volumes[field(o, "spec.volumeName")], home)
		case kind == "Namespace" && json.Unmarshal([]byte(o.GetAnnotations()[loss.RestoringMark]), &progress) == nil:
			c.restoring[o.GetName()] = progress.Taken
		}
	}
	return c, err
}

func hasClaim(p store.Point, namespace, name string) bool {
	return slices.ContainsFunc(p.Volumes, func(v store.PointVolume) bool {
		return v.Namespace == namespace && v.Claim == name
	})
}

func field(o *kube.Object, path string) string {
	text, _, _ := unstructured.NestedString(o.Object, strings.Split(path, ".")...) // what is no text counts as absent
	return text
}

func (c *content) add(claim, volume *kube.Object, home string) {
	if why := whyLeftOut(claim, volume); why != "" {
		c.leftOut = append(c.leftOut, store.LeftOut{Namespace: claim.GetNamespace(), Claim: claim.GetName(), Why: why})
		return
	}
	handle, _ := reclaim.HandleIn(volume)
	zone, id, zoned := handle.Cut()
	if !zoned {
		zone, id = home, zone
	}
	c.turns[id] = cnpg.SnapshotTurn(claim)
	c.volumes = append(c.volumes, store.PointVolume{Namespace: claim.GetNamespace(), Claim: claim.GetName(),
		Volume: volume.GetName(), Zone: zone, VolumeID: id, Created: volume.GetCreationTimestamp().UTC()})
}

func (c *content) leaveVolumesOut() {
	for _, v := range c.volumes {
		c.leftOut = append(c.leftOut, store.LeftOut{Namespace: v.Namespace, Claim: v.Claim, Why: "backup.volumes is off"})
	}
	c.volumes = nil
}

func whyLeftOut(claim, volume *kube.Object) string {
	switch {
	case claim.GetAnnotations()[backupAnnotation] == "false":
		return loss.OptedOut
	// Any claim can name any volume. Only the volume says whose it is.
	case volume == nil || field(volume, "spec.claimRef.namespace") != claim.GetNamespace() ||
		field(volume, "spec.claimRef.name") != claim.GetName() || field(claim, "status.phase") != "Bound":
		return "it is bound to no volume"
	case field(volume, "spec.csi.driver") != reclaim.Driver:
		return "its volume is not in Scaleway's Block Storage"
	}
	return ""
}

// needs names a namespace whose unfinished restore may take its data from a point; empty if there is none.
func (c content) needs(p Point) string {
	for name, taken := range c.restoring {
		if !p.Taken.After(taken) {
			return name
		}
	}
	return ""
}
