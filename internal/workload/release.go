package workload

import (
	"context"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// Stranded is the data that waits on a dead node.
type Stranded struct {
	Claims  []string // those whose volumes are attached to the node, and that its pods use
	Movable []string // those of Claims whose pods could run on another node
	Local   []string // data of its pods that cannot move
}

// ReadStranded finds out what it would achieve to mark a dead node as out of service.
func ReadStranded(ctx context.Context, api *kube.Client, name string) (Stranded, error) {
	nodes, err := api.List[core.Node](ctx)
	if err != nil {
		return Stranded{}, err
	}

	pods, err := podsOn(ctx, api, name)
	if err != nil {
		return Stranded{}, err
	}

	volumes, err := api.List[core.PersistentVolume](ctx)
	if err != nil {
		return Stranded{}, err
	}

	attached, err := attachedTo(ctx, api, name)
	if err != nil {
		return Stranded{}, err
	}

	dead := deadNode{pods: slices.DeleteFunc(pods, pod.finished), volumes: volumes, attached: attached}
	for _, n := range nodes {
		if n.Name == name {
			dead.node = n
		} else {
			dead.others = append(dead.others, kube.NodeOf(n))
		}
	}
	return dead.stranded(), nil
}

// attachedTo names the PersistentVolumes that are attached to a node, or on their way to it or from it.
func attachedTo(ctx context.Context, api *kube.Client, node string) (volumes []string, _ error) {
	all, err := api.List[storage.VolumeAttachment](ctx)
	if err != nil {
		return nil, err
	}

	for _, a := range all {
		if name := a.Spec.Source.PersistentVolumeName; name != nil && a.Spec.NodeName == node {
			volumes = append(volumes, *name)
		}
	}
	return volumes, nil
}

// deadNode is what Kubernetes knows of a dead node and its surroundings.
type deadNode struct {
	node     core.Node
	others   []kube.Node
	pods     []pod                   // of the node
	volumes  []core.PersistentVolume // of the cluster
	attached []string                // the names of those that are attached to the node
}

func (d deadNode) stranded() (h Stranded) {
	for _, v := range d.volumes {
		users := slices.DeleteFunc(slices.Clone(d.pods), func(p pod) bool { return !p.uses(v) })
		if len(users) == 0 {
			continue
		}

		claim := v.Spec.ClaimRef.Namespace + "/" + v.Spec.ClaimRef.Name
		switch {
		case isLocal(v, d.node, d.pods):
			h.Local = append(h.Local, "the local volume of "+claim)
		case slices.Contains(d.attached, v.Name):
			h.Claims = append(h.Claims, claim)
			if !slices.ContainsFunc(users, d.cannotMove) {
				h.Movable = append(h.Movable, claim)
			}
		}
	}

	// A StatefulSet would start such a pod elsewhere, with an empty folder.
	for _, name := range namesOf(d.pods, pod.keepsStateOnNode) {
		h.Local = append(h.Local, "the hostPath of "+name)
	}

	slices.Sort(h.Claims)
	slices.Sort(h.Movable)
	return h
}

// cannotMove reports whether the taint would leave a pod on its node, or whether no other node could take its successor
// with its volumes.
func (d deadNode) cannotMove(p pod) bool {
	evicted := p.DeletionTimestamp != nil || !p.tolerates(kube.ReleaseTaint)
	if !evicted || p.stays() || p.controller() == "" || p.namesNode() {
		return true
	}

	return !slices.ContainsFunc(d.others, func(n kube.Node) bool {
		outOfReach := func(v core.PersistentVolume) bool {
			return p.uses(v) && v.Spec.NodeAffinity != nil && !selects(v.Spec.NodeAffinity.Required, n.Object)
		}
		return n.Schedulable && p.fits(n) && !slices.ContainsFunc(d.volumes, outOfReach)
	})
}

// uses reports whether a pod mounts the claim of a volume.
func (p pod) uses(v core.PersistentVolume) bool {
	claim := v.Spec.ClaimRef
	return claim != nil && claim.Namespace == p.Namespace && p.claims(claim.Name)
}

// keepsStateOnNode reports whether the pod of a StatefulSet writes to a folder of its node.
func (p pod) keepsStateOnNode() bool {
	written := func(v core.Volume) bool { return Contents{}.writtenFolder(p, v) != "" }
	return p.controller() == "StatefulSet" && slices.ContainsFunc(p.Spec.Volumes, written)
}

// forDetachment is how long the volumes of a node that is out of service may take to leave it.
const forDetachment = 3 * time.Minute

// awaitDetached waits until no volume is attached to a node, and reports whether that has happened. A pod that
// tolerates every taint keeps its volume, so the end of the wait is no error.
func (dr *Drainer) awaitDetached(ctx context.Context, api *kube.Client, node string) (detached bool, _ error) {
	err := dr.Limits.Until(ctx, forDetachment, func(ctx context.Context) (bool, error) {
		volumes, err := attachedTo(ctx, api, node)
		if detached = err == nil && len(volumes) == 0; detached {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return nil })
	return detached, err
}

// PrepareStart prepares a node that is out of service for the start of its server. With that taint, Kubernetes would
// take a volume away from a kubelet that writes to it. So the volumes leave first, or else maintain's taint is removed.
// Otherwise the taint stays until the kubelet reports, so that a failed start changes nothing for later repairs.
func (dr *Drainer) PrepareStart(ctx context.Context, node string, say func(text string)) error {
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()

	say("waiting until its volumes are detached")
	if detached, err := dr.awaitDetached(ctx, api, node); err != nil || detached {
		return err
	}

	if err := kube.RemoveReleaseTaint(ctx, api, node); err != nil {
		return outcome.Fail(node+" was not started, because its out-of-service taint could not be removed", "",
			dr.again()).Because(err)
	}
	return nil
}
