package compat

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"
	"github.com/google/cel-go/common/types/ref"
	admission "k8s.io/api/admissionregistration/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// policy is an admission policy for PersistentVolumes.
type policy admission.ValidatingAdmissionPolicy

// policies returns a policy as a release applied it, and as today's code renders it for the same file. Both versions
// meet both binaries: during an update, and after the restore of an older etcd snapshot.
func (r release) policies(t *testing.T, name string) map[string]policy {
	e, _ := r.team(t)
	objects, err := profile.Objects(e, estate.StorageName, profile.Facts{})
	check(t, err)

	i := slices.IndexFunc(objects, func(o *kube.Object) bool { return o.GetKind() == "ValidatingAdmissionPolicy" && o.GetName() == name })
	if i < 0 {
		t.Fatalf("the storage add-on no longer includes the policy %s", name)
	}

	var today policy
	check(t, runtime.DefaultUnstructuredConverter.FromUnstructured(objects[i].Object, &today))
	return map[string]policy{"released": stored[policy](t, r, "cluster/"+name+".json"), "current": today}
}

// admits evaluates the policy's expressions for an update by the maintenance pod.
func (p policy) admits(t *testing.T, before, after core.PersistentVolume) bool {
	env, err := cel.NewEnv(cel.OptionalTypes())
	check(t, err)

	variables := map[string]ref.Val{}
	request := map[string]map[string]string{"userInfo": {"username": "system:serviceaccount:kube-system:bastide-maintain"}}
	input := map[string]any{"request": request}
	for name, v := range map[string]*core.PersistentVolume{"oldObject": &before, "object": &after} {
		input[name], err = runtime.DefaultUnstructuredConverter.ToUnstructured(v)
		check(t, err)
	}

	input["variables"] = variables
	evaluate := func(expression string) ref.Val {
		parsed, issues := env.Parse(expression)
		check(t, issues.Err())
		program, err := env.Program(parsed)
		check(t, err)
		value, _, err := program.Eval(input)
		check(t, err)
		return value
	}

	for _, c := range p.Spec.MatchConditions {
		if evaluate(c.Expression) == types.False {
			return true
		}
	}
	for _, v := range p.Spec.Variables {
		variables[v.Name] = evaluate(v.Expression)
	}
	return !slices.ContainsFunc(p.Spec.Validations, func(v admission.Validation) bool { return evaluate(v.Expression) != types.True })
}

// changed returns a volume with the patches that today's code sends for it.
func changed(t *testing.T, v core.PersistentVolume, change func(reclaim.Waiting, context.Context, *kube.Client) error) core.PersistentVolume {
	after := v.DeepCopy()
	api := serveKubernetes(t, http.HandlerFunc(func(w http.ResponseWriter, call *http.Request) {
		if err := json.NewDecoder(call.Body).Decode(after); err != nil {
			t.Errorf("%s %s is no merge patch: %v", call.Method, call.URL, err)
		}
		_, _ = io.WriteString(w, "{}")
	}))

	check(t, change(reclaim.Waiting{PersistentVolume: v}, t.Context(), api))
	return *after
}

func TestStoredPolicyHoldsAVolumeUntilItIsDiscarded(t *testing.T) {
	forEach(t, withKeptVolumes, func(t *testing.T, r release) {
		held := stored[core.PersistentVolume](t, r, "volumes/held.json")
		volumes := map[string]core.PersistentVolume{
			"held":                      held,
			"discarded by the release":  stored[core.PersistentVolume](t, r, "volumes/discarded.json"),
			"discarded by today's code": changed(t, held, reclaim.Waiting.Discard),
		}

		for version, p := range r.policies(t, "bastide-keep-deleted") {
			for stage, before := range volumes {
				before.Status.Phase = core.VolumeBound
				after := before
				after.Status = core.PersistentVolumeStatus{Phase: core.VolumeReleased, LastPhaseTransitionTime: new(metav1.NewTime(r.at))}

				if got := p.admits(t, before, after); got != (stage != "held") {
					t.Errorf("the %s policy releases a volume that is %s: %t", version, stage, got)
				}
			}
		}
	})
}

func TestStoredPolicyLetsThePodMarkVolumes(t *testing.T) {
	forEach(t, withKeptVolumes, func(t *testing.T, r release) {
		held := stored[core.PersistentVolume](t, r, "volumes/held.json")
		dated := stored[core.PersistentVolume](t, r, "volumes/dated.json")
		forever := stored[core.PersistentVolume](t, r, "volumes/forever.json")
		date := func(w reclaim.Waiting, ctx context.Context, api *kube.Client) error {
			return w.Date(ctx, api, r.at, reclaim.Settings{Period: time.Hour})
		}

		datedByRelease := held // dated.json also has what Kubernetes changed afterwards
		datedByRelease.Annotations = dated.Annotations
		datedByRelease.Spec = dated.Spec

		updates := map[string]struct {
			before, after core.PersistentVolume
			want          bool
		}{
			"the release dates a volume":             {held, datedByRelease, true},
			"today's code marks a volume":            {held, changed(t, held, reclaim.Waiting.Mark), true},
			"today's code dates a volume":            {held, changed(t, held, date), true},
			"today's code discards a dated volume":   {dated, changed(t, dated, reclaim.Waiting.Discard), true},
			"the pod discards a volume kept forever": {forever, changed(t, forever, reclaim.Waiting.Discard), false},
		}

		for version, p := range r.policies(t, "bastide-maintain-volumes") {
			for name, u := range updates {
				if got := p.admits(t, u.before, u.after); got != u.want {
					t.Errorf("%s: the %s policy admits that: %t, want %t", name, version, got, u.want)
				}
			}
		}
	})
}
