package namespace

import (
	"cmp"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/kube"
)

// stage is a position in the order in which objects are created. Each stage waits for those before it.
type stage int

const (
	claimStage    stage = iota
	accountStage        // Kubernetes deletes the token of a ServiceAccount that does not exist
	settingStage        // what pods read, and what confines them; operators must find their Secrets, not generate others
	electionStage       // its pods need the pull secrets, and must end before a database starts
	quotaStage          // any earlier, a lowered quota could refuse the claims or the pods of an election
	inForceStage        // a new quota admits everything until Kubernetes has counted
	otherStage          // kinds that own nothing, such as a mesh's policies; pods and operators may need them
	workloadStage
	ownerStage // the first of several; an operator recreates what it does not find

	lastStage = ownerStage + ownerLevels
)

// ownerLevels ends the search if kinds own each other.
const ownerLevels = 8

// stageOf returns the earliest stage for an object's kind.
func stageOf(o *kube.Object) stage {
	switch kindOf(o) {
	case "PersistentVolumeClaim":
		return claimStage
	case "ServiceAccount":
		return accountStage
	case "Secret", "ConfigMap", "Service", "LimitRange", "Role.rbac.authorization.k8s.io", roleBinding,
		"NetworkPolicy.networking.k8s.io", "CiliumNetworkPolicy.cilium.io":
		return settingStage
	case "Pod", "ReplicationController", "ReplicaSet.apps", "Deployment.apps", "StatefulSet.apps", "DaemonSet.apps",
		"Job.batch", "CronJob.batch":
		return workloadStage
	case "ResourceQuota":
		return quotaStage
	}
	return otherStage
}

// order maps each kind that owns objects to a stage after those of the kinds that it owns.
type order map[string]stage

func orderOf(objects []*kube.Object) order {
	type ownership struct{ owner, dependent string }
	pairs := map[ownership]bool{}
	for _, o := range objects {
		for _, ref := range o.GetOwnerReferences() {
			owner := schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind().String()
			if owner != kindOf(o) {
				pairs[ownership{owner, kindOf(o)}] = true
			}
		}
	}

	var stages order
	for range ownerLevels {
		next := order{}
		for p := range pairs {
			next[p.owner] = max(next[p.owner], ownerStage, stages[p.dependent]+1)
		}
		stages = next
	}
	return stages
}

func (r order) stage(o *kube.Object) stage {
	if fixed := stageOf(o); fixed != otherStage {
		return fixed
	}
	return max(otherStage, r[kindOf(o)])
}

func (r order) compare(a, b *kube.Object) int {
	return cmp.Or(cmp.Compare(r.stage(a), r.stage(b)), cmp.Compare(kindOf(a), kindOf(b)))
}
