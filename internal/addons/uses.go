package addons

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
)

// ReservedAddresses is the annotation that gives a Service public addresses by their IDs.
const ReservedAddresses = balancerAnnotation + "ip-ids"

// Use is an object in Kubernetes that stands for a resource at Scaleway.
type Use struct {
	Kind            blueprint.Kind // of the resource: a cluster's load balancer, volume or snapshot
	Handle          reclaim.Handle // ZONE/ID; empty for a Service that waits for its load balancer
	Namespace, Name string         // of the Service, PersistentVolume or VolumeSnapshotContent
	Claim           string         // in Namespace, if a PersistentVolume is bound
	Created         time.Time      // of a PersistentVolume

	// Of a Service:
	Addresses []string // those that it shows
	Reserved  []string // the IDs of the public addresses that it asks for
	Private   []string // and those of the private ones
	Fixed     string   // its spec.loadBalancerIP
	External  bool     // the cloud controller does not create its load balancer
}

// snapshotContent is what bastide reads of a VolumeSnapshotContent.
type snapshotContent struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Driver string `json:"driver"`
	} `json:"spec"`
	Status struct {
		Handle reclaim.Handle `json:"snapshotHandle"`
	} `json:"status"`
}

// ListUses lists the load balancers, volumes and snapshots at Scaleway that objects of the cluster depend on. It
// leaves out objects that are being deleted, and unused volumes that bastide has retained only as a precaution.
func ListUses(ctx context.Context, api *kube.Client) ([]Use, error) {
	var services []core.Service
	var volumes []core.PersistentVolume
	var errs [2]error
	var lists sync.WaitGroup
	lists.Go(func() { services, errs[0] = api.List[core.Service](ctx) })
	lists.Go(func() { volumes, _, errs[1] = reclaim.List(ctx, api) })
	snapshots, err := api.ListAs[snapshotContent](ctx,
		kube.NewResource("snapshot.storage.k8s.io/v1", "volumesnapshotcontents"))
	lists.Wait()
	if apierrors.IsNotFound(err) { // a cluster need not have that kind
		err = nil
	}
	if err := cmp.Or(errs[0], errs[1], err); err != nil {
		return nil, err
	}
	var out []Use
	for _, s := range services {
		if s.Spec.Type == core.ServiceTypeLoadBalancer && s.Spec.LoadBalancerClass == nil && s.DeletionTimestamp == nil {
			out = append(out, useOfService(s))
		}
	}
	for _, v := range volumes {
		state := reclaim.StateOf(&v)
		goes := state == reclaim.Deleting || (state.Kept() && reclaim.RetainedByBastide(&v)) || reclaim.IsWaiting(&v)
		if !reclaim.OfDriver(&v) || v.DeletionTimestamp != nil || goes {
			continue
		}
		u := Use{Kind: blueprint.KindClusterVolume, Handle: reclaim.HandleOf(&v), Name: v.Name,
			Created: v.CreationTimestamp.Time}
		if claim := v.Spec.ClaimRef; claim != nil && v.Status.Phase == core.VolumeBound {
			u.Namespace, u.Claim = claim.Namespace, claim.Name
		}
		out = append(out, u)
	}
	for _, s := range snapshots {
		if s.Spec.Driver == reclaim.Driver && s.DeletionTimestamp == nil {
			out = append(out, Use{Kind: blueprint.KindClusterSnapshot, Handle: s.Status.Handle, Name: s.Name})
		}
	}
	return out, nil
}

func useOfService(s core.Service) Use {
	list := func(annotation string) []string {
		return strings.FieldsFunc(s.Annotations[annotation], func(r rune) bool { return r == ',' || r == ' ' })
	}
	u := Use{Kind: blueprint.KindClusterBalancer, Namespace: s.Namespace, Name: s.Name,
		Handle:   reclaim.Handle(strings.ToLower(s.Annotations[balancerAnnotation+"id"])),
		Reserved: list(ReservedAddresses), Private: list(balancerAnnotation + "private-ip-ids"), Fixed: s.Spec.LoadBalancerIP,
		External: strings.EqualFold(s.Annotations[balancerAnnotation+"externally-managed"], "true")}
	for _, at := range s.Status.LoadBalancer.Ingress {
		if at.IP != "" {
			u.Addresses = append(u.Addresses, at.IP)
		}
	}
	return u
}
