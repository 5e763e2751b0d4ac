package restore

import (
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube/reclaim"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/snapshot"
)

// instancePrefix begins the provider ID of a node that runs on an Instance.
const instancePrefix = "scaleway://instance/"

// isNodeKey reports whether an etcd key is that of a Node, which Kubernetes stores under its former name.
func isNodeKey(key string) bool { return strings.HasPrefix(key, "minions/") }

// newServers are the Instances that have replaced the servers in an etcd snapshot, by node.
type newServers map[string]newServer

type newServer struct {
	oldID string
	plan.Observed
}

// nameNewServers writes the new servers into the etcd snapshot, because a running Kubernetes changes neither a provider
// ID nor what a storage driver has registered. Such a node keeps its labels, its pods and their address range. A node
// that is now in another zone is deleted instead, and registers again.
func nameNewServers(d *Data, keys snapshot.Keys, live plan.Known) error {
	nodes, _, err := snapshot.Objects(d.file, keys, isNodeKey)
	if err != nil {
		return err
	}

	servers := newServers{}
	move := relocation{staying: map[string]bool{"": true}} // pods without a node are left alone
	for _, n := range nodes {
		id, _, _ := unstructured.NestedString(n.Object, "spec", "providerID")
		server, exists := live.Get(blueprint.ID(blueprint.KindServer, n.GetName()))
		replaced := exists && strings.HasPrefix(id, instancePrefix) && path.Base(id) != server.CloudID
		if replaced {
			servers[n.GetName()] = newServer{path.Base(id), server}
		}
		move.staying[n.GetName()] = !replaced || strings.HasPrefix(id, instancePrefix+server.Zone+"/")
	}
	if len(servers) == 0 {
		return nil
	}

	return keys.Rewrite(d.file, append(move.folders(), "volumeattachments"), func(o runtime.Object) bool {
		servers.edit(o)
		return move.edit(o)
	})
}

func (all newServers) edit(object runtime.Object) {
	switch o := object.(type) {
	case *core.Node:
		if s, replaced := all[o.Name]; replaced {
			s.editNode(o)
		}
	case *storage.CSINode:
		i := slices.IndexFunc(o.Spec.Drivers, func(d storage.CSINodeDriver) bool { return d.Name == reclaim.Driver })
		if s, replaced := all[o.Name]; replaced && i >= 0 {
			o.Spec.Drivers[i].NodeID = s.Zone + "/" + s.CloudID
		}
	case *storage.VolumeAttachment:
		if _, replaced := all[o.Spec.NodeName]; replaced && o.Spec.Attacher == reclaim.Driver {
			o.Status.Attached = false // the driver attaches it again, unless it is there already
		}
	}
}

func (s newServer) editNode(n *core.Node) {
	n.Spec.ProviderID = instancePrefix + s.Zone + "/" + s.CloudID
	for name, value := range n.Annotations {
		n.Annotations[name] = strings.ReplaceAll(value, s.oldID, s.CloudID)
	}

	for _, label := range []string{core.LabelInstanceType, core.LabelInstanceTypeStable} {
		if spec, known := s.Spec.(blueprint.Server); known && n.Labels[label] != "" {
			n.Labels[label] = spec.Type
		}
	}
}
