package restore

import (
	"path"
	"strings"

	"github.com/google/uuid"
	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/scaleway"
	"bastide/internal/talos/snapshot"
)

// balancerAnnotation begins the annotations of Scaleway's cloud controller.
const balancerAnnotation = "service.beta.kubernetes.io/scw-loadbalancer-"

// relocation removes from an etcd snapshot what ties it to servers and zones that no longer exist. The kubelets
// register those nodes again, and their pods are rescheduled, so they follow their volumes.
type relocation struct {
	staying  map[string]bool // nodes that still have their servers
	fromCopy bool            // volumes that are not restored may be the only ones with their data
	newPlace string          // see placeOf; set if the load balancers of Services belong to another estate
}

func placeOf(e *estate.Estate) string { return e.Scaleway.Project + "/" + e.Scaleway.Region }

func (relocation) folders() []string {
	return []string{"minions", "csinodes", "pods", "services/specs",
		"leases/kube-system/kube-controller-manager", "leases/kube-system/kube-scheduler"}
}

// edit applies the relocation to one object, and reports whether that object is kept.
func (r relocation) edit(object runtime.Object) (keep bool) {
	switch o := object.(type) {
	case *coordination.Lease: // its holder ends with the reset, and the next leader would wait until it expires
		return false
	case *core.Node:
		return r.staying[o.Name]
	case *storage.CSINode:
		return r.staying[o.Name]
	case *core.Pod:
		if kube.Finished(*o) || r.staying[o.Spec.NodeName] {
			return true
		}
		return unschedule(o)
	case *core.Service:
		balanced := o.Spec.Type == core.ServiceTypeLoadBalancer || o.Annotations[balancerID] != ""
		if r.newPlace != "" && balanced {
			r.forgetBalancer(o)
		}
	}
	return true
}

// forgetBalancer lets the cloud controller create a new load balancer. The edge keeps the ID of its lost address until
// up writes the new one, so that no other address is bought meanwhile.
//
// The controller also finds a load balancer by its name, which is the Service's UID. So that changes too: git may
// bring the old zone back, and a key may have rights in both projects.
func (r relocation) forgetBalancer(s *core.Service) {
	s.UID = types.UID(uuid.NewSHA1(uuid.Nil, []byte(r.newPlace+string(s.UID))).String())

	for _, name := range []string{"id", "zone", "pn-ids", "private-ip-ids"} {
		delete(s.Annotations, balancerAnnotation+name)
	}
	if s.Namespace != estate.EdgeNamespace {
		delete(s.Annotations, balancerAnnotation+"ip-ids")
	}

	s.Spec.LoadBalancerIP = ""
	s.Status = core.ServiceStatus{}
}

// stayingNodes reports for each node in an etcd snapshot whether it is kept. It is not if its provider ID names an
// Instance that no longer exists.
func stayingNodes(etcd *Data, keys snapshot.Keys, inv *scaleway.Inventory) (map[string]bool, error) {
	nodes, _, err := snapshot.Objects(etcd.file, keys, isNodeKey)
	// After an error there are no nodes, so the result is empty.
	staying := map[string]bool{}
	for _, n := range nodes {
		id, _, _ := unstructured.NestedString(n.Object, "spec", "providerID")
		server, _ := inv.Node(n.GetName())
		staying[n.GetName()] = !strings.HasPrefix(id, instancePrefix) || path.Base(id) == server
	}
	return staying, err
}
