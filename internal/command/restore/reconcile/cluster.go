package reconcile

import (
	"context"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
)

// driverIDs is the annotation in which a Node names its server to the storage drivers.
const driverIDs = "csi.volume.kubernetes.io/nodeid"

// clusterState is what Kubernetes records about volumes.
type clusterState struct {
	persistent  []core.PersistentVolume
	attachments []storage.VolumeAttachment
	nodes       map[string]core.Node
	podNodes    map[string][]string // by NAMESPACE/CLAIM
}

func readCluster(ctx context.Context, api *kube.Client) (s clusterState, err error) {
	if s.persistent, _, err = reclaim.List(ctx, api); err != nil {
		return s, err
	}
	if s.attachments, err = api.List[storage.VolumeAttachment](ctx); err != nil {
		return s, err
	}

	nodes, err := api.List[core.Node](ctx)
	if err != nil {
		return s, err
	}
	s.nodes = map[string]core.Node{}
	for _, n := range nodes {
		s.nodes[n.Name] = n
	}

	pods, err := api.List[core.Pod](ctx)
	if err != nil {
		return s, err
	}
	s.podNodes = map[string][]string{}
	for _, p := range pods {
		for _, claim := range neededClaims(p) {
			s.podNodes[claim] = append(s.podNodes[claim], p.Spec.NodeName)
		}
	}
	return s, nil
}

// neededClaims lists the claims of a pod that is to run on its node.
func neededClaims(p core.Pod) (all []string) {
	if p.Spec.NodeName == "" || p.DeletionTimestamp != nil || kube.Finished(p) {
		return nil
	}

	for _, name := range kube.ClaimsOf(&p) {
		all = append(all, p.Namespace+"/"+name)
	}
	return all
}

// volumes returns the volumes at Scaleway that the cluster refers to, or that its storage driver has created.
func (s clusterState) volumes(atScaleway map[string]scaleway.BlockVolume, dead talos.DeadWorkers) (all []volume) {
	for _, id := range slices.Sorted(maps.Keys(atScaleway)) {
		v := volume{BlockVolume: atScaleway[id], handle: reclaim.NewHandle(atScaleway[id].Zone, id)}
		for _, o := range s.persistent {
			if reclaim.HandleOf(&o).ID() != id {
				continue
			}

			v.handle = reclaim.HandleOf(&o)
			v.objects = append(v.objects, o.Name)
			if o.Spec.ClaimRef != nil && o.Status.Phase == core.VolumeBound {
				v.bound = o.Name
				v.claim = o.Spec.ClaimRef.Namespace + "/" + o.Spec.ClaimRef.Name
				v.podNodes = append(v.podNodes, s.podNodes[v.claim]...)
			}
		}

		for _, node := range v.podNodes {
			// The survey might be older than the volume's server, so the annotation decides which node that is.
			attachedHere := v.Server != "" && strings.Contains(s.nodes[node].Annotations[driverIDs], v.Server)
			if attachedHere {
				v.Node = node
			}
		}

		v.awaited = slices.ContainsFunc(v.podNodes, func(node string) bool {
			return kube.NodeOf(s.nodes[node]).Ready && !dead.Has(node) // the snapshot may still call a dead worker ready
		})
		v.inUse = slices.Contains(s.nodes[v.Node].Status.VolumesInUse, uniqueName(v.handle))
		if v.OfDriver || len(v.objects) > 0 {
			all = append(all, v)
		}
	}
	return all
}
