package restore

import (
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/operation/restore/refresh"
	"bastide/internal/outcome"
	"bastide/internal/talos/snapshot"
)

const balancerID = balancerAnnotation + "id"

// oldEstate is what a snapshot from another project or region says about the estate there, which must not change.
type oldEstate struct {
	elsewhere bool
	balancers []string // as ZONE/ID
	pinned    []string // the Services whose manifests name one of them
	dependent []string // the Services that name a certificate or an externally managed load balancer
	separated bool     // the snapshot's Services, nodes and volumes no longer lead there
}

func readOldEstate(e *estate.Estate, d *Data, keys snapshot.Keys) (old oldEstate, err error) {
	if old.elsewhere, err = refresh.Moved(e, d.file, keys); err != nil || !old.elsewhere {
		return old, err
	}
	services, _, err := snapshot.Objects(d.file, keys, func(key string) bool {
		return strings.HasPrefix(key, "services/specs/")
	})
	for _, s := range services {
		if id := s.GetAnnotations()[balancerID]; id != "" {
			old.balancers = append(old.balancers, id)
		}
		if a := s.GetAnnotations(); a[balancerAnnotation+"certificate-ids"] != "" ||
			a[balancerAnnotation+"externally-managed"] == "true" {
			old.dependent = append(old.dependent, s.GetNamespace()+"/"+s.GetName())
		}
		if pinsBalancer(s) {
			old.pinned = append(old.pinned, s.GetNamespace()+"/"+s.GetName())
		}
	}
	return old, err
}

// pinsBalancer says that the ID came with the Service's manifest. The cloud controller writes it too, but no spec.
func pinsBalancer(service *kube.Object) bool {
	return strings.Contains(service.GetAnnotations()[core.LastAppliedConfigAnnotation], balancerID+`"`) ||
		slices.ContainsFunc(service.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
			fields := entry.FieldsV1.GetRawString()
			return strings.Contains(fields, balancerID+`"`) && strings.Contains(fields, `"f:spec"`)
		})
}

// warnings are about manifests that bastide does not see.
func (old oldEstate) warnings() (lines []string) {
	if len(old.dependent) > 0 {
		lines = append(lines, "these Services need a certificate or a load balancer of the old estate, so create that "+
			"here and edit their annotations: "+strings.Join(old.dependent, ", "))
	}
	if len(old.pinned) == 0 {
		return lines
	}
	return append(lines, "the manifests of the Services "+strings.Join(old.pinned, ", ")+" would take load balancers "+
		"from the old estate; remove the annotation "+balancerID+" before you or Argo CD apply them here")
}

// checkAddOns refuses those that would give a load balancer of the old estate to this one.
func (old oldEstate) checkAddOns(objects []*kube.Object) error {
	for _, o := range objects {
		if id := o.GetAnnotations()[balancerID]; o.GetKind() == "Service" && slices.Contains(old.balancers, id) {
			return outcome.Refuse("nothing was restored",
				"the Service "+o.GetNamespace()+"/"+o.GetName()+" would take the load balancer "+id+" from the old estate",
				"remove the annotation "+balancerID+" from its add-on, and run the command again")
		}
	}
	return nil
}

// separate does for a snapshot without a point, such as that of --file, what a rebuild does.
func separate(e *estate.Estate, d *Data, keys snapshot.Keys) error {
	if !d.old.elsewhere || d.old.separated {
		return nil
	}
	d.old.separated = true
	move := relocation{newPlace: placeOf(e)}
	volumes := swap{retains: true, fences: true}
	return keys.Rewrite(d.file, slices.Concat(volumes.folders(), move.folders()),
		func(o runtime.Object) bool { return volumes.edit(o) && move.edit(o) })
}
