package model

import (
	"bytes"
	"net/url"
	"path"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// collectPods deletes the applications' pods on a node that is gone, or silent and out of service.
func (c controllers) collectPods() {
	for _, pod := range c.list("pods/default") {
		name := field(pod, "spec", "nodeName")
		node := c.objects["nodes/"+name]
		if holder, _ := c.machine(name); node == nil || (isOutOfService(node) && !holder.on) {
			c.remove(pod)
		}
	}
}

// runPinnedPods starts the missing pod of each Deployment whose node takes pods.
func (c controllers) runPinnedPods() {
	for _, node := range c.list("nodes") {
		if node.GetLabels()[core.LabelHostname] == "" {
			c.patch(node, `{"metadata": {"labels": {%q: %q}}}`, core.LabelHostname, node.GetName())
		}
	}
	for _, deployment := range c.list("deployments/default") {
		spec, _, _ := unstructured.NestedMap(deployment.Object, "spec", "template", "spec")
		name, _, _ := unstructured.NestedString(spec, "nodeSelector", core.LabelHostname)
		node := c.objects["nodes/"+name]
		if holder, _ := c.machine(name); node == nil || !holder.on || isOutOfService(node) {
			continue
		}

		pod := object(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "default", "name": "%[1]s-1-a",
			"labels": {"app": %[1]q, "pod-template-hash": "1"},
			"ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "%[1]s-1",
			"controller": true}]},
			"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}`, deployment.GetName())
		spec["nodeName"] = name
		pod.Object["spec"] = spec
		cordoned, _, _ := unstructured.NestedBool(node.Object, "spec", "unschedulable")
		if !cordoned && c.objects[keyOf(pod)] == nil {
			c.put(pod)
		}
	}
}

// evict deletes the pod with a path at once.
func (e *etcd) evict(uri string, query url.Values, eviction []byte) ([]byte, error) {
	at := route.FindStringSubmatch(uri)
	pod := e.objects[path.Join(at[4], at[3], at[5])]
	if pod == nil {
		return nil, apierrors.NewNotFound(schema.GroupResource{}, uri)
	}
	if !query.Has("dryRun") && !bytes.Contains(eviction, []byte("dryRun")) {
		e.remove(pod)
	}
	return pod.MarshalJSON()
}
