package argocd

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
)

const (
	// pausedMark is the annotation with the pauseNote of an Application that a restore has paused.
	pausedMark = "bastide/paused"
	// AllClaims stands for each claim of the cluster.
	AllClaims = "*"
	// createOnly is the policy of an ApplicationSet that neither changes nor deletes its Applications.
	createOnly = "create-only"
)

// pauseNote is what a resume has to know.
type pauseNote struct {
	Claims []string `json:"claims,omitempty"` // that were restored, as NAMESPACE/NAME

	Automated        *Automation `json:"automated,omitempty"`        // before the pause
	ApplicationsSync *string     `json:"applicationsSync,omitempty"` // likewise, of an ApplicationSet
}

func (a Application) note() (n pauseNote) {
	if a.PausedByRestore() && json.Unmarshal([]byte(a.Annotations[pausedMark]), &n) != nil {
		n.Claims = []string{AllClaims}
	}
	return n
}

// PausedByRestore says that it waits for gitops resume. It is false once somebody else has set the switch.
func (a Application) PausedByRestore() bool {
	return a.Annotations[pausedMark] != "" && !a.Automated() && !slices.ContainsFunc(a.ManagedFields, pausedByHand)
}

func pausedByHand(entry metav1.ManagedFieldsEntry) bool {
	var fields struct {
		Spec struct {
			Policy struct {
				Automated map[string]json.RawMessage `json:"f:automated"`
			} `json:"f:syncPolicy"`
		} `json:"f:spec"`
	}
	return entry.FieldsV1 != nil && json.Unmarshal(entry.FieldsV1.Raw, &fields) == nil &&
		fields.Spec.Policy.Automated["f:enabled"] != nil && !bytes.Contains(entry.FieldsV1.Raw, []byte(pausedMark))
}

// patch is a JSON merge patch, in which nil removes a field.
type patch map[string]any

func annotation(key string, value *string) patch { return patch{"annotations": patch{key: value}} }

// pause switches the automatic sync off. Argo CD has the switch since 3.1; without it, the whole section has to go.
func (a Application) pause(claims []string, hasSwitch bool) patch {
	if !a.active() {
		return patch{}
	}
	note := a.note()
	if !a.PausedByRestore() {
		note = pauseNote{Automated: a.Spec.SyncPolicy.Automated, ApplicationsSync: a.Spec.SyncPolicy.ApplicationsSync}
	}
	note.Claims = slices.Compact(slices.Sorted(slices.Values(slices.Concat(note.Claims, claims))))
	text, _ := json.Marshal(note) // it has only plain values
	policy := patch{"automated": nil}
	if a.Kind == setKind {
		policy = patch{"applicationsSync": createOnly}
	} else if hasSwitch && a.Spec.SyncPolicy.Automated != nil {
		policy = patch{"automated": patch{"enabled": false}}
	}
	return patch{"metadata": annotation(pausedMark, new(string(text))), "spec": patch{"syncPolicy": policy}}
}

// resume also forgets a failed sync, because Argo CD never tries that commit again by itself.
func (a Application) resume() patch {
	note := a.note()
	policy := patch{"automated": patch{"enabled": nil}}
	switch {
	case a.Kind == setKind:
		policy = patch{"applicationsSync": note.ApplicationsSync}
	case a.Spec.SyncPolicy.Automated == nil:
		policy = patch{"automated": note.Automated}
	case note.Automated != nil:
		policy = patch{"automated": patch{"enabled": note.Automated.Enabled}}
	}
	change := patch{"metadata": annotation(pausedMark, nil), "spec": patch{"syncPolicy": policy}}
	if phase := a.Status.OperationState.Phase; !a.Syncing() && (phase == "Failed" || phase == "Error") {
		change["status"] = patch{"operationState": nil}
	}
	return change
}

// resumesWith says that a parent would end the pause of its child, because git may set the switch.
func (a Application) resumesWith(parent Application) bool {
	before := a.note().Automated
	if a.Kind == setKind {
		return a.note().ApplicationsSync != nil
	}
	return parent.Kind == setKind || a.Spec.SyncPolicy.Automated == nil || (before != nil && before.Enabled != nil) ||
		slices.Contains(parent.Spec.SyncPolicy.SyncOptions, "Replace=true") ||
		strings.Contains(a.Annotations[SyncOptions], "Replace=true")
}

// KeepingPause is a wanted object in the form that does not end the pause of the one in the cluster.
func KeepingPause(want, have *kube.Object) *kube.Object {
	if have == nil || have.GetAnnotations()[pausedMark] == "" {
		return want
	}
	want = want.DeepCopy()
	path := []string{"spec", "syncPolicy", "automated"}
	if automated, has, _ := unstructured.NestedMap(have.Object, path...); !has {
		unstructured.RemoveNestedField(want.Object, path...)
	} else if automated["enabled"] == false {
		unstructured.RemoveNestedField(want.Object, append(path, "enabled")...)
	}
	return want
}
