package workload

import (
	"context"
	"errors"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"

	"bastide/internal/kube/reclaim"
	core "k8s.io/api/core/v1"
)

// Impact is how much a step takes from a node. Each includes the one before it.
type Impact int

const (
	Drained   Impact = iota + 1 // its pods leave, and it reboots
	Wiped                       // it loses its partitions for data, and keeps its user volumes
	Rewritten                   // it loses its disk
	Deleted                     // it loses its Kubernetes node too
)

// ImpactOf is the impact of an action on its node; 0 if it has none. renewed are the steps that write a disk again.
func ImpactOf(a plan.Action, renewed []string) Impact {
	n, removed := a.Step.Spec.(blueprint.RemovedNode)
	switch {
	case removed && a.Op == plan.Delete && (n.Runs() || n.Has(blueprint.KindVolume)):
		return Deleted
	case slices.Contains(renewed, a.Step.ID):
		return Rewritten
	case a.Drains():
		return Drained
	}
	return 0
}

// Contents are what a node has to lose. ReadContents finds what Kubernetes knows, and the caller adds Disks and
// Labelling. Each error says why a part could not be read.
type Contents struct {
	Impact Impact
	Evicts bool // a drain comes first
	Node   kube.Node

	Disks     Disks
	Labelling Labelling
	Scope     Scope // of the whole plan, if it deletes nodes

	PodsErr, VolumesErr, FoldersErr, DisksErr error
	// MayHaveUserVolumes says that nothing rules out user volumes that the impact takes. It counts with DisksErr.
	MayHaveUserVolumes bool

	pods    []pod
	evicted []pod // see evictedFrom
	all     []pod // of the cluster; only if the last workers are deleted
	held    heldClaims
	others  []kube.Node
	tenants Tenants
	volumes []core.PersistentVolume
	folders []Folder // see Traces; only if the impact takes them
	nodeErr error
	heldErr error
}

// Disks names the volumes in which a node's configuration keeps data.
type Disks struct {
	System      []string // partitions that a reset deletes
	Directories []string // user volumes that are folders of such a partition
	Partitions  []string // the other user volumes; a reset keeps them
	External    []string // volumes that outlast the node's system disk
	MountPoint  string   // the folder in which each user volume has a folder of its name
}

// Labelling says which labels and taints a new node would get from its configuration.
type Labelling struct {
	Labels, Taints           map[string]string // those of the file
	OwnedLabels, OwnedTaints string            // annotations in which the node lists further keys, as JSON
	Prefixes                 []string          // of keys that the node's system sets by itself
}

var errNoAPI = errors.New("the Kubernetes API does not answer")

// ReadContents reads the pods and the local data of a node. known are all nodes of Kubernetes, and are empty if its
// API does not answer.
func (dr *Drainer) ReadContents(ctx context.Context, api *kube.Client, known []kube.Node, name string,
	impact Impact) Contents {
	contents := Contents{Impact: impact}
	if i := slices.IndexFunc(known, func(k kube.Node) bool { return k.Name == name }); i >= 0 {
		contents.Node = known[i]
	}
	contents.others = slices.DeleteFunc(slices.Clone(known), func(k kube.Node) bool { return k.Name == name })
	contents.Evicts = impact == Deleted || (impact != Rewritten && contents.Node.Ready && len(dr.Nodes) > 1)
	if len(known) == 0 {
		contents.PodsErr = errNoAPI
		contents.VolumesErr = errNoAPI
		contents.nodeErr = errNoAPI
		return contents
	}
	// A node that Kubernetes has deleted can still have volumes, which name it.
	contents.Node.Name = name
	contents.Node.Object.Name = name
	contents.tenants, contents.PodsErr = dr.ReadTenants(ctx, api)
	if contents.PodsErr == nil {
		contents.pods, contents.PodsErr = podsOn(ctx, api, name)
	}
	if contents.PodsErr == nil && impact == Deleted && !contents.Node.Schedulable {
		contents.evicted, contents.PodsErr = evictedFrom(ctx, api, name)
	}
	workerStays := slices.ContainsFunc(dr.Candidates, func(n estate.Node) bool { return !n.IsControlPlane() })
	if contents.PodsErr == nil && impact == Deleted && !workerStays {
		contents.all, contents.PodsErr = api.ListAs[pod](ctx, kube.Pods)
	}
	contents.held, contents.heldErr = claimsHeldBy(ctx, api, contents.pods)
	contents.volumes, contents.VolumesErr = localVolumes(ctx, api, contents.Node.Object, contents.pods)
	if impact > Drained {
		contents.folders, contents.FoldersErr = contents.readFolders(ctx, api)
	}
	return contents
}

// Abandoned names the pods for which a drain would refuse, because no controller would start them again. why is empty
// if there is none.
func (c Contents) Abandoned() (why string, remedy advice.Advice) {
	why, remedy = abandoned(c.pods, c.tenants)
	switch {
	case why == "":
		return why, remedy
	case c.heldErr != nil:
		return why, advice.Say("delete no pod yet, because the claims could not be read, and a deleted claim can " +
			"lose its volume with its pod; run the command again")
	}
	return why, reclaim.SaveFirst(c.held).And(remedy)
}
