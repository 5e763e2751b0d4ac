package cnpg

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// restartPhase is the operator's own way to suspend failovers. It leaves this phase when all instances are ready.
const restartPhase = "Primary instance is being restarted without a switchover"

// StoredAt is the folder of the databases in etcd.
const StoredAt = Group + "/clusters"

// ResumeWithoutFailover keeps the operator from promoting a standby while the restored primary replays its log. That
// would discard the rows that only the primary has.
func (d Database) ResumeWithoutFailover(ctx context.Context) error {
	change := map[string]map[string]string{"status": {"phase": restartPhase}}
	if err := d.api.PatchAs(ctx, d.manager, d.uri()+"/status", change); err != nil {
		return err
	}
	return d.Resume(ctx)
}

// Restored is the set of claims that a whole restore rolls back, as NAMESPACE/NAME.
type Restored map[string]bool

// Fences reports whether an object of the etcd snapshot is a database that comes back fenced.
func (r Restored) Fences(o *kube.Object) bool {
	for claim := range r {
		namespace, name, _ := strings.Cut(claim, "/")
		if namespace == o.GetNamespace() && Names(o.GetName(), name) {
			return Archives(o)
		}
	}
	return false
}

// PrepareStored edits a database in an etcd snapshot. It fences the database if that is needed, and suspends its
// failover if it was running and its primary's claim is restored.
func (r Restored) PrepareStored(stored []byte, warn func(string)) ([]byte, error) {
	var o kube.Object
	if err := o.UnmarshalJSON(stored); err != nil {
		return nil, err
	}

	if r.Fences(&o) {
		MarkFenced(&o)
		warn(FenceNotice(&o))
	}

	current, _, _ := unstructured.NestedString(o.Object, "status", "currentPrimary")
	target, _, _ := unstructured.NestedString(o.Object, "status", "targetPrimary")
	ready, _, _ := unstructured.NestedInt64(o.Object, "status", "readyInstances")
	if current != target || ready == 0 || !r[o.GetNamespace()+"/"+current] {
		return o.MarshalJSON()
	}

	if err := unstructured.SetNestedField(o.Object, restartPhase, "status", "phase"); err != nil {
		return nil, err
	}
	if err := delayForPlugins(&o, warn); err != nil {
		return nil, err
	}
	return o.MarshalJSON()
}

// delayForPlugins protects a database in another way, because the operator leaves restartPhase if it starts before
// one of the plugins.
func delayForPlugins(o *kube.Object, warn func(string)) error {
	const startDelay = 3600 // the seconds that the operator gives an instance to start, by default

	plugins, _, _ := unstructured.NestedSlice(o.Object, "status", "pluginStatus")
	instances, _, _ := unstructured.NestedInt64(o.Object, "spec", "instances")
	delay, _, _ := unstructured.NestedInt64(o.Object, "spec", "failoverDelay")
	if len(plugins) == 0 || instances < 2 || delay >= startDelay {
		return nil
	}

	reset := advice.Kubectl("patch", "--namespace", o.GetNamespace(), "clusters."+Group+"/"+o.GetName(),
		"--type=merge", "--patch", fmt.Sprintf(`{"spec":{"failoverDelay":%d}}`, delay))
	warn(advice.Sayf("warning: the database %s gets a failoverDelay of one hour, so that its primary can start; "+
		"when it is ready, run `%s`", o.GetName(), reset).Text)
	return unstructured.SetNestedField(o.Object, int64(startDelay), "spec", "failoverDelay")
}
