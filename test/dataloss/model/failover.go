package model

import (
	"context"
	"encoding/json"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/test/dataloss/ledger"
)

// BreakHost stops a machine without the knowledge of Scaleway. It does not boot again before RepairHosts.
func (c *Cluster) BreakHost(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[id].broken = true
	c.nodes[id].halt()
}

// RepairHosts lets all machines boot again, and boots those whose servers run. It reports whether one was broken.
func (c *Cluster) RepairHosts() (repaired bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		repaired = repaired || n.broken
		if n.broken && n.wanted {
			n.boot()
		}
		n.broken = false
	}
	return repaired
}

// Moves returns the volumes that the out-of-service taint has moved to another node since the last call.
func (c *Cluster) Moves() []ledger.Move {
	c.etcdMu.Lock()
	defer c.etcdMu.Unlock()
	moves := c.moves
	c.moves = nil
	return moves
}

// failOver plays what Kubernetes does about the pods and volumes of a dead node.
func (c controllers) failOver(ctx context.Context) {
	c.renewLeases()
	for _, attachment := range c.list("volumeattachments") {
		c.tendAttachment(ctx, attachment)
	}

	for _, pod := range c.list("pods") {
		if volume := pod.GetLabels()[volumeLabel]; volume != "" && !c.isStranded(volume) {
			c.remove(pod)
		}
	}
}

// renewLeases plays the kubelets, whose Leases are the clock of a repair.
func (c controllers) renewLeases() {
	now := time.Now().Truncate(10 * time.Second).UTC().Format(metav1.RFC3339Micro)
	for _, m := range c.machines() {
		lease := object(`{"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
			"metadata": {"namespace": %q, "name": %q}, "spec": {"renewTime": %q}}`, core.NamespaceNodeLease, m.Name, now)
		have := c.objects[keyOf(lease)]
		if m.on && (have == nil || field(have, "spec", "renewTime") != now) {
			c.put(lease)
		}
	}
}

// tendAttachment takes a volume away from a node that is gone, or silent and out of service. Like Kubernetes, it does
// not ask whether the server has stopped.
func (c controllers) tendAttachment(ctx context.Context, attachment item) {
	name := field(attachment, "spec", "nodeName")
	node := c.objects["nodes/"+name]
	volume := c.objects["persistentvolumes/"+attachment.GetName()]
	holder, exists := c.machine(name)

	switch {
	case volume == nil || !exists:
		c.remove(attachment)
	case node == nil || (isOutOfService(node) && !holder.on):
		c.forceDetach(ctx, attachment, volume, holder)
	case !holder.on:
		c.strandPod(volume, name)
	}
}

func (c controllers) forceDetach(ctx context.Context, attachment, volume item, from machineState) {
	_, answer := c.Region(ctx, http.MethodGet, from.serverPath(), "")
	var read struct{ Server struct{ State string } }
	_ = json.Unmarshal(answer, &read) // a deleted server has no state

	id := path.Base(field(volume, "spec", "csi", "volumeHandle"))
	status, _ := c.Region(ctx, http.MethodPost, from.serverPath()+"/detach-volume", `{"volume_id": "`+id+`"}`)
	if status == http.StatusForbidden {
		return
	}

	c.remove(attachment)
	if status/100 == 2 {
		c.taken[volume.GetName()] = ledger.Move{Volume: id, From: from.Name, State: read.Server.State}
	}
}

// noteAttached ends the move of a volume that was taken from another node.
func (c controllers) noteAttached(volume, node string) {
	if move, taken := c.taken[volume]; taken && move.From != node {
		move.To = node
		c.moves = append(c.moves, move)
	}
	delete(c.taken, volume)
}

// volumeLabel names the volume of a stranded pod.
const volumeLabel = "model/volume"

// strandPod shows the pod that waits with its volume on a dead node. The model has no pods on nodes that work.
func (c controllers) strandPod(volume item, node string) {
	claim := c.claimOf(volume)
	if claim == nil {
		return
	}

	name := strings.TrimPrefix(claim.GetName(), "data-")
	pod := object(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": %q, "name": %q, "labels": {%q: %q},
		"ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": %q, "controller": true}]},
		"spec": {"nodeName": %q, "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": %q}}]},
		"status": {"phase": "Running"}}`,
		claim.GetNamespace(), name, volumeLabel, volume.GetName(), strings.TrimSuffix(name, "-0"), node, claim.GetName())
	if c.objects[keyOf(pod)] == nil {
		c.put(pod)
	}
}

// isStranded reports whether a volume is attached to a dead node.
func (c controllers) isStranded(volume string) bool {
	attachment := c.objects["volumeattachments/"+volume]
	if attachment == nil {
		return false
	}

	holder, _ := c.machine(field(attachment, "spec", "nodeName"))
	return !holder.on
}

// workerFor returns the node that has an attachment, or without one the node that would get a new pod. It is off if
// there is none.
func (c controllers) workerFor(attachment item) (worker machineState) {
	if !c.FailsOver {
		return c.running(false)
	}
	if attachment != nil {
		worker, _ = c.machine(field(attachment, "spec", "nodeName"))
		return worker
	}

	for _, m := range c.machines() {
		node := c.objects["nodes/"+m.Name]
		isWorker := m.config != nil && !m.config.Machine().Type().IsControlPlane()
		takesPods := m.on && isWorker && node != nil && !isOutOfService(node)
		if takesPods && (!worker.on || m.Name < worker.Name) {
			worker = m
		}
	}
	return worker
}

func (c *Cluster) machine(name string) (_ machineState, exists bool) {
	for _, m := range c.machines() {
		if m.Name == name {
			return m, true
		}
	}
	return machineState{}, false
}

func (m machineState) serverPath() string {
	return "/instance/v1/zones/" + m.Zone + "/servers/" + m.ServerID
}

func isOutOfService(node item) bool {
	taints, _, _ := unstructured.NestedSlice(node.Object, "spec", "taints")
	return slices.ContainsFunc(taints, func(taint any) bool {
		fields, _ := taint.(map[string]any)
		return fields["key"] == core.TaintNodeOutOfService
	})
}
