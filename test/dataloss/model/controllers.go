package model

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const driver = "csi.scaleway.com"

// controllers play the kubelets, the controller manager and the storage driver. What Scaleway refuses, they try again
// when time has passed.
type controllers struct {
	*Cluster
	*etcd
}

func (c controllers) settle(ctx context.Context) {
	for c.settled != c.revision || !c.settledAt.Equal(time.Now()) {
		c.settled = c.revision
		c.settledAt = time.Now()
		c.registerNodes()
		c.mirrorAPIServer()
		c.markLostNodes()
		c.releaseVolumes()
		if c.FailsOver {
			c.failOver(ctx)
		}
		if c.RunsPinnedPods {
			c.collectPods()
			c.runPinnedPods()
		}
		c.runWorkloads()
		c.noteFirstRound()
		for _, claim := range c.list("persistentvolumeclaims") {
			c.bind(ctx, claim)
		}
		for _, volume := range c.list("persistentvolumes") {
			c.tend(ctx, volume)
		}
	}
}

func (c controllers) patch(o item, format string, args ...any) {
	changed, err := merged(o, fmt.Appendf(nil, format, args...))
	if err != nil {
		panic(err)
	}
	c.put(changed)
}

func (m machineState) kubernetes() string {
	image := m.config.K8sAPIServerConfig().Image()
	return image[strings.LastIndex(image, ":")+1:]
}

func (m machineState) bootID() string { return fmt.Sprint(m.boots, m.on) }

func (c controllers) registerNodes() {
	for _, m := range c.machines() {
		if c.objects["nodes/"+m.Name] == nil {
			if !m.on {
				continue
			}
			c.put(object(`{"apiVersion": "v1", "kind": "Node", "metadata": {"name": %q}}`, m.Name))
		}
		node := c.objects["nodes/"+m.Name]
		if boot := m.bootID(); field(node, "status", "nodeInfo", "bootID") != boot {
			c.patch(node, `{"status": {"nodeInfo": {"bootID": %q, "kubeletVersion": %q},
				"addresses": [{"type": "InternalIP", "address": %q}],
				"conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": %q}]}}`, boot, c.running(true).kubernetes(),
				m.address(), map[bool]string{false: "Unknown", true: "True"}[m.on], m.since.UTC().Format(time.RFC3339))
		}
		c.annotate(m)
	}
}

// annotate copies the annotations of a running machine's configuration to its Node. Unlike Talos, it removes none.
func (c controllers) annotate(m machineState) {
	if !m.on || m.config == nil {
		return
	}
	for key, value := range m.config.K8sNodeConfig().Annotations() {
		if node := c.objects["nodes/"+m.Name]; node.GetAnnotations()[key] != value {
			c.patch(node, `{"metadata": {"annotations": {%q: %q}}}`, key, value)
		}
	}
}

// mirrorAPIServer shows the static pod in Kubernetes, where bastide looks for it after a change of the node.
func (c controllers) mirrorAPIServer() {
	for _, m := range c.machines() {
		pod := object(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "kube-apiserver-%s",
			"namespace": "kube-system", "annotations": {%q: "1", "kubernetes.io/config.mirror": "1"}},
			"spec": {"nodeName": %q}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}`,
			m.Name, constants.AnnotationStaticPodConfigVersion, m.Name)
		if m.on && m.apiCertificate != nil && c.objects[keyOf(pod)] == nil {
			c.put(pod)
		}
	}
}

// markLostNodes plays the node lifecycle controller for a Node without a machine, as a restore can bring back.
func (c controllers) markLostNodes() {
	for _, node := range c.list("nodes") {
		exists := slices.ContainsFunc(c.machines(), func(m machineState) bool { return m.Name == node.GetName() })
		if !exists && field(node, "status", "nodeInfo", "bootID") != "" {
			c.patch(node, `{"status": {"nodeInfo": null, "conditions": [{"type": "Ready", "status": "Unknown"}]}}`)
		}
	}
}

func (c controllers) runWorkloads() {
	for _, o := range c.objects {
		replicas, given, _ := unstructured.NestedInt64(o.Object, "spec", "replicas")
		if !given {
			replicas = 1
		}
		running, _, _ := unstructured.NestedInt64(o.Object, "status", "replicas")
		settled := o.GetGeneration() > 0 && running == replicas
		if o.GetAPIVersion() != "apps/v1" || settled {
			continue
		}
		c.patch(o, `{"metadata": {"generation": 1}, "status": {"observedGeneration": 1, "replicas": %[1]d,
			"currentReplicas": %[1]d,
			"updatedReplicas": %[1]d, "readyReplicas": %[1]d, "availableReplicas": %[1]d, "desiredNumberScheduled": 1,
			"currentNumberScheduled": 1, "updatedNumberScheduled": 1, "numberAvailable": 1, "numberReady": 1, "conditions": [
			{"type": "Available", "status": "True"},
			{"type": "Progressing", "status": "True", "reason": "NewReplicaSetAvailable"}]}}`, replicas)
	}
	for _, set := range c.list("statefulsets") {
		claim := object(`{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"namespace": %q, "name": %q},
			"spec": {"storageClassName": "scw-bssd", "accessModes": ["ReadWriteOnce"],
			"resources": {"requests": {"storage": "1Gi"}}}}`, set.GetNamespace(), "data-"+set.GetName()+"-0")
		if field(set, "spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted") == "Delete" {
			claim.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(set, set.GroupVersionKind())})
		}
		replicas, _, _ := unstructured.NestedInt64(set.Object, "spec", "replicas")
		deletes := field(set, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled") == "Delete"
		switch have := c.objects[keyOf(claim)]; {
		case have == nil && replicas > 0:
			c.put(claim)
		case have != nil && replicas == 0 && deletes:
			c.remove(have)
		case have != nil && len(have.GetOwnerReferences()) < len(claim.GetOwnerReferences()):
			have = have.DeepCopy()
			have.SetOwnerReferences(claim.GetOwnerReferences())
			c.put(have)
		}
	}
}

// claimOf is nil if the claim that a volume names is gone, or was created anew since.
func (c controllers) claimOf(volume item) item {
	ref, _, _ := unstructured.NestedStringMap(volume.Object, "spec", "claimRef")
	claim := c.objects[path.Join("persistentvolumeclaims", ref["namespace"], ref["name"])]
	if claim == nil || (ref["uid"] != "" && ref["uid"] != string(claim.GetUID())) {
		return nil
	}
	return claim
}

func (c controllers) bind(ctx context.Context, claim item) {
	if field(claim, "status", "phase") == "Bound" {
		return
	}
	named := field(claim, "spec", "volumeName")
	for _, volume := range c.list("persistentvolumes") {
		if c.claimOf(volume) == claim && (named == "" || named == volume.GetName()) {
			c.patch(volume, `{"spec": {"claimRef": {"uid": %q}}, "status": {"phase": "Bound"}}`, claim.GetUID())
			c.patch(claim, `{"metadata": {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}},
				"spec": {"volumeName": %q}, "status": {"phase": "Bound"}}`, volume.GetName())
			return
		}
	}
	if worker := c.workerFor(nil); named == "" && worker.on {
		c.provision(ctx, claim, worker)
	}
}

func (c controllers) provision(ctx context.Context, claim item, worker machineState) {
	name := "pvc-" + string(claim.GetUID())
	estate, _, _ := strings.Cut(worker.Name, "-")
	_, answer := c.Region(ctx, http.MethodPost, "/block/v1/zones/"+worker.Zone+"/volumes", fmt.Sprintf(
		`{"name": %q, "project_id": %q, "perf_iops": 5000, "from_empty": {"size": %d}}`,
		estate+"-"+name, worker.Project, 1<<30))
	var created struct{ ID string }
	if json.Unmarshal(answer, &created) != nil || created.ID == "" {
		return
	}
	c.put(object(`{"apiVersion": "v1", "kind": "PersistentVolume",
		"metadata": {"name": %q, "annotations": {"pv.kubernetes.io/provisioned-by": %[2]q}},
		"spec": {"csi": {"driver": %[2]q, "volumeHandle": %q}, "claimRef": {"namespace": %q, "name": %q, "uid": %q},
		"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "scw-bssd",
		"persistentVolumeReclaimPolicy": "Delete"}}`,
		name, driver, worker.Zone+"/"+created.ID, claim.GetNamespace(), claim.GetName(), claim.GetUID()))
}

// releaseVolumes plays the kubelets, which correct what a restore has marked as in use. No pod of the model mounts any.
func (c controllers) releaseVolumes() {
	for _, node := range c.list("nodes") {
		if inUse, _, _ := unstructured.NestedSlice(node.Object, "status", "volumesInUse"); len(inUse) > 0 {
			c.patch(node, `{"status": {"volumesInUse": null}}`)
		}
	}
}

// refusesRelease plays the admission policy of addons.storage.keepDeleted.
func (c controllers) refusesRelease(volume item) bool {
	return c.objects["validatingadmissionpolicybindings/bastide-keep-deleted"] != nil &&
		field(volume, "status", "phase") != "Released" &&
		field(volume, "spec", "persistentVolumeReclaimPolicy") == "Delete" &&
		volume.GetAnnotations()["bastide/discard"] != field(volume, "spec", "claimRef", "uid")
}

// tend attaches a bound volume to the worker, and detaches or deletes one whose claim is gone.
func (c controllers) tend(ctx context.Context, volume item) {
	phase := "Bound"
	if field(volume, "spec", "claimRef", "uid") == "" {
		phase = "Available"
	} else if c.claimOf(volume) == nil {
		phase = "Released"
	}
	held := phase == "Released" && c.refusesRelease(volume)
	attachment := c.objects["volumeattachments/"+volume.GetName()]
	worker := c.workerFor(attachment)
	id := path.Base(field(volume, "spec", "csi", "volumeHandle"))
	call := func(method, uri string) int {
		status, _ := c.Region(ctx, method, uri, `{"volume_id": "`+id+`", "volume_type": "sbs_volume"}`)
		return status
	}
	server := worker.serverPath()
	switch {
	case field(volume, "status", "phase") != phase && !held:
		c.patch(volume, `{"status": {"phase": %q}}`, phase)
	case !worker.on:
	case phase == "Bound" && attachment == nil && call(http.MethodPost, server+"/attach-volume")/100 == 2:
		c.put(object(`{"apiVersion": "storage.k8s.io/v1", "kind": "VolumeAttachment", "metadata": {"name": %[1]q},
			"spec": {"source": {"persistentVolumeName": %[1]q}, "attacher": %q, "nodeName": %q}, "status": {"attached": true}}`,
			volume.GetName(), driver, worker.Name))
		c.noteAttached(volume.GetName(), worker.Name)
	case phase != "Bound" && attachment != nil && call(http.MethodPost, server+"/detach-volume") != http.StatusForbidden:
		c.remove(attachment)
	case phase == "Released" && !held && field(volume, "spec", "persistentVolumeReclaimPolicy") == "Delete":
		status := call(http.MethodDelete, "/block/v1/zones/"+worker.Zone+"/volumes/"+id)
		if status/100 == 2 || status == http.StatusNotFound {
			c.remove(volume)
		}
	}
}
