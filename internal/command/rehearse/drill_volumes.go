package rehearse

import (
	"fmt"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/talos/snapshot"
)

// seedVolumes gives the snapshot's claims empty volumes, so that their pods can move to other nodes.
func (d *drill) seedVolumes(stage *rehearsal.Stage, e *estate.Estate) error {
	objects, _, err := snapshot.Objects(d.database, d.keys, func(key string) bool {
		return strings.HasPrefix(key, "persistentvolumes/")
	})
	if err != nil {
		return fmt.Errorf("reading the volumes of the snapshot %s: %w", d.snapshot.ID, err)
	}
	return stage.HasVolumes(blockVolumes(objects, e.Name+"-", e.Scaleway.Zones[0]))
}

// blockVolumes are the volumes behind the PersistentVolumes of Scaleway's driver. It leaves out those that cannot
// exist at Scaleway either.
func blockVolumes(objects []*kube.Object, prefix, defaultZone string) (all []sim.PreparedVolume) {
	for _, o := range objects {
		var pv core.PersistentVolume
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &pv)
		if err != nil || !reclaim.OfDriver(&pv) {
			continue
		}
		v := sim.PreparedVolume{ID: string(reclaim.HandleOf(&pv)), Name: prefix + pv.Name, Zone: defaultZone,
			Bytes: pv.Spec.Capacity.Storage().Value()}
		if zone, id, zoned := reclaim.HandleOf(&pv).Cut(); zoned {
			v.Zone, v.ID = zone, id
		}
		if v.Valid() {
			all = append(all, v)
		}
	}
	return all
}
