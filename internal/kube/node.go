package kube

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Node is what bastide needs of a Node object.
type Node struct {
	Name           string
	Ready          bool
	Silent         bool   // Kubernetes has stopped hearing from its kubelet
	Why            string // why it is not Ready, in the kubelet's words
	Pressure       string // what it lacks, such as disk; it then takes no new pods
	InternalIPs    []string
	KubeletVersion string
	Schedulable    bool
	CordonedBy     string // who made it unschedulable, such as kubectl

	Object core.Node // as the API server sent it
}

// CordonedHere says that bastide cordoned the node, to remove it.
func (n Node) CordonedHere() bool { return n.CordonedBy == Manager }

// CordonedByTalos says that Talos cordoned the node when it shut down. Talos undoes that at the next boot.
func (n Node) CordonedByTalos() bool {
	_, marked := n.Object.Annotations["talos.dev/cordoned"]
	return marked && !n.Schedulable
}

// NodeOf reads a Node object.
func NodeOf(item core.Node) Node {
	n := Node{
		Name: item.Name, KubeletVersion: item.Status.NodeInfo.KubeletVersion,
		Schedulable: !item.Spec.Unschedulable, Why: "its kubelet has not reported", Object: item,
	}
	for _, cond := range item.Status.Conditions {
		switch {
		case cond.Type == core.NodeReady:
			n.Ready = cond.Status == core.ConditionTrue
			n.Silent = cond.Status == core.ConditionUnknown
			n.Why = strings.TrimSpace(cond.Reason + ": " + cond.Message)
		case strings.HasSuffix(string(cond.Type), "Pressure") && cond.Status == core.ConditionTrue:
			n.Pressure = string(cond.Type)
		}
	}
	if n.Ready {
		n.Why = ""
	}
	for _, f := range item.ManagedFields {
		var set struct {
			Spec map[string]any `json:"f:spec"`
		}
		if f.FieldsV1 != nil && json.Unmarshal(f.FieldsV1.Raw, &set) == nil && set.Spec["f:unschedulable"] != nil &&
			!n.Schedulable {
			n.CordonedBy = f.Manager
		}
	}
	for _, a := range item.Status.Addresses {
		if a.Type == core.NodeInternalIP {
			n.InternalIPs = append(n.InternalIPs, a.Address)
		}
	}
	return n
}

// ReadNode gets one node, and says whether Kubernetes has it.
func ReadNode(ctx context.Context, k *Client, name string) (Node, bool, error) {
	var item core.Node
	err := k.Get(ctx, Nodes.Named(name), &item)
	if apierrors.IsNotFound(err) {
		return Node{}, false, nil
	}
	return NodeOf(item), err == nil, err
}

// OutOfService reports whether a node has the taint with which Kubernetes takes its pods and volumes away by force.
func OutOfService(n *core.Node) bool {
	return slices.ContainsFunc(n.Spec.Taints, func(t core.Taint) bool { return t.Key == core.TaintNodeOutOfService })
}
