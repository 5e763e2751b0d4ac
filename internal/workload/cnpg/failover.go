package cnpg

import (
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

// Restored is the set of claims that a whole restore rolls back, as NAMESPACE/NAME.
type Restored map[string]bool

// SequenceOf returns the sequence for a database in the etcd snapshot.
func (r Restored) SequenceOf(o *kube.Object) Sequence {
	s := Sequence{Database: Database{Object: o}}
	for claim := range r {
		namespace, name, _ := strings.Cut(claim, "/")
		if namespace == o.GetNamespace() && Names(o.GetName(), name) {
			s.FromPoint = append(s.FromPoint, name)
		}
	}
	return s
}

// PrepareStored returns a database of the etcd snapshot with the steps of its sequence written into it.
func (r Restored) PrepareStored(stored []byte, warn func(string)) ([]byte, error) {
	var o kube.Object
	if err := o.UnmarshalJSON(stored); err != nil {
		return nil, err
	}

	if err := r.SequenceOf(&o).prepareStored(r, warn); err != nil {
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
