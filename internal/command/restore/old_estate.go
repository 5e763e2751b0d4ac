package restore

import (
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/command/restore/refresh"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/talos/snapshot"
)

const balancerID = balancerAnnotation + "id"

// oldEstate is what an etcd snapshot from another project or region says about the estate there. The restore must not
// change that estate.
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
	if err != nil {
		return old, err
	}

	for _, s := range services {
		name := s.GetNamespace() + "/" + s.GetName()
		annotations := s.GetAnnotations()
		hasCertificate := annotations[balancerAnnotation+"certificate-ids"] != ""
		externallyManaged := annotations[balancerAnnotation+"externally-managed"] == "true"

		if id := annotations[balancerID]; id != "" {
			old.balancers = append(old.balancers, id)
		}
		if hasCertificate || externallyManaged {
			old.dependent = append(old.dependent, name)
		}
		if pinsBalancer(s) {
			old.pinned = append(old.pinned, name)
		}
	}
	return old, nil
}

// pinsBalancer reports whether the manifest of a Service sets the load balancer's ID. The cloud controller also writes
// that annotation, but never the spec.
func pinsBalancer(service *kube.Object) bool {
	if strings.Contains(service.GetAnnotations()[core.LastAppliedConfigAnnotation], balancerID+`"`) {
		return true
	}

	return slices.ContainsFunc(service.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		fields := entry.FieldsV1.GetRawString()
		return strings.Contains(fields, balancerID+`"`) && strings.Contains(fields, `"f:spec"`)
	})
}

// warnings names the Services that the user has to edit, because bastide does not see their manifests.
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

// checkAddOns refuses add-ons that would take a load balancer from the old estate.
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

// separate removes the references to the old estate from an etcd snapshot without a restore point, such as that of
// --file. A rebuild makes the same edits.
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
