package addons

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

const (
	claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {}}"
	class = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: a, " +
		`metadata: {name: a, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}`
)

func TestClaimsWithoutStorageGetAWarning(t *testing.T) {
	const field = "`addons.storage.enabled: true`"
	for name, c := range map[string]struct {
		own, other, want string
		change           func(*estate.Estate)
	}{
		"a claim": {own: claim, want: field},
		"a StatefulSet": {own: "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {volumeClaimTemplates: [{spec: {}}]}}",
			want: "StatefulSet db"},
		"an operator's claim": {own: "{apiVersion: example.org/v1, kind: Store, metadata: {name: a}, spec: {storage: {volumeClaimTemplate: {spec: {}}}}}",
			want: field},
		"no templates": {own: "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {volumeClaimTemplates: []}}"},
		"a public estate": {own: claim, want: field, change: func(e *estate.Estate) {
			e.Network.Mode = estate.ModePublic
		}},
		"only Elastic Metal": {own: claim, want: "metal.volumes", change: func(e *estate.Estate) {
			e.Addons.Storage.Enabled = new(true)
			e.Scaleway.Zones = []string{"fr-par-1"}
			e.Pools = []estate.Pool{{Name: "metal", Count: 1, Metal: &estate.Metal{}}}
		}},
		"the storage driver": {own: claim, change: func(e *estate.Estate) {
			e.Addons.Storage.Enabled = new(true)
			e.Scaleway.Zones = []string{"fr-par-1"}
		}},
		"a class":              {own: claim, other: class},
		"a volume":             {own: claim, other: "{apiVersion: v1, kind: PersistentVolume, metadata: {name: a}}"},
		"a class in a setting": {own: claim, other: `{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {class.yaml: "kind: StorageClass\n"}}`},
	} {
		e := estateWith(t, map[string]string{"a.yaml": c.own, "b.yaml": c.other})
		e.Addons.Manifests = []estate.Manifests{{Name: "shop", Files: []string{"a.yaml"}}}
		if c.other != "" {
			e.Addons.Manifests = append(e.Addons.Manifests, estate.Manifests{Name: "disks", Files: []string{"b.yaml"}})
		}
		if c.change != nil {
			c.change(e)
		}
		warnings, err := Check(e)
		got := strings.Join(warnings, "\n")
		if err != nil || (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %v, %q; want %q", name, err, got, c.want)
		}
	}
}

// waitFor is the end of a wait for a StatefulSet that has one pod.
func waitFor(t *testing.T, pod, classes string) error {
	t.Helper()
	const set = `{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"shop2-db","namespace":"shop-eu","generation":1},
		"spec":{"replicas":1,"selector":{"matchLabels":{"a":"b"}},"template":{"spec":{"containers":[{"name":"db-main","env":[{"name":"A","value":"shop2"},
		{"name":"B","value":"shop2-db-0"},{"name":"C","value":"shop-eu"},{"name":"D","value":"db-main"},{"name":"E","value":"prod-eu"},
		{"name":"F","value":"shop2-db-Zr8"},{"name":"G","value":"db-Zr8-q1Lk"}]}]}}},"status":{"observedGeneration":1}}`
	api, err := kube.New("https://172.16.0.3:6443", answers{
		"/apis/apps/v1": `{"resources":[{"name":"statefulsets","kind":"StatefulSet","namespaced":true}]}`,
		"/apis/apps/v1/namespaces/shop-eu/statefulsets/shop2-db": set,
		"/api/v1/namespaces/shop-eu/pods":                        `{"items":[{"metadata":{"name":"shop2-db-0","namespace":"shop-eu"},` + pod + `}]}`,
		"/apis/storage.k8s.io/v1/storageclasses":                 `{"items":[` + classes + `]}`,
	}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	objects, err := kube.Decode([]byte(set))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r := rollout{Layer: &Layer{Estate: &estate.Estate{Name: "prod-eu"}, Step: func(_, _ string) { cancel() }}, api: api,
		addOn: addOn{name: "shop2", objects: objects}}
	return r.Insist(timedOut{ctx}, objects[0], "is not ready", forReady, func(ctx context.Context) error { return r.ready(ctx, objects[0]) })
}

func TestAWaitNamesTheMissingStorageClass(t *testing.T) {
	const pod = `"status":{"conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"pod has unbound immediate PersistentVolumeClaims"}]}`
	err := waitFor(t, pod, "")
	told, is := errors.AsType[*outcome.Error](err)
	if !is || !strings.Contains(told.Why, "addons.storage.enabled") || !strings.Contains(told.Do.Text, "StorageClass") {
		t.Errorf("without a class: %v", err)
	}
	if err := waitFor(t, pod, `{"metadata":{"name":"by-hand"}}`); !errors.Is(err, context.DeadlineExceeded) ||
		strings.Contains(err.Error(), "StorageClass") {
		t.Errorf("with a class: %v", err)
	}
}

func TestAWaitShowsNamesThatAreValuesToo(t *testing.T) {
	got := fmt.Sprint(
		waitFor(t, `"spec":{"nodeName":"prod-eu-web-1"},"status":{"containerStatuses":[{"name":"db-main","state":{"waiting":{"reason":"CrashLoopBackOff"}},
		"lastState":{"terminated":{"message":"shop2-db-Zr8 and shop2-db-Zr8-q1Lk"}}}]}`, ""))
	if !strings.Contains(got, "`bastide kubectl ENV --namespace shop-eu logs shop2-db-0 --container db-main --previous`") ||
		!strings.Contains(got, "on prod-eu-web-1") || strings.Contains(got, "Zr8") {
		t.Error(got)
	}
}

func TestACustomKindIsNotTakenForKubernetesOwn(t *testing.T) {
	for r, want := range map[object.Ref]string{
		object.NewRef("serving.knative.dev/v1", "Service", "a", "b"): "Service.serving.knative.dev a/b",
		object.NewRef("v1", "Service", "a", "b"):                     "Service a/b",
		object.NewRef("example.org/v1", "Thing", "", "b"):            "Thing b",
	} {
		if got := distinct(r).String(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
