package profile

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	node "k8s.io/api/node/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/vault"
)

func objects(t *testing.T, name string, f Facts) []*kube.Object {
	t.Helper()
	e, err := estate.Load("../../estate/testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	all, err := Objects(e, name, f)
	if err != nil || len(all) == 0 {
		t.Fatalf("%d objects, %v", len(all), err)
	}
	return all
}

func podOf(t *testing.T, all []*kube.Object, kind, name string) core.PodTemplateSpec {
	t.Helper()
	i := slices.IndexFunc(all, func(o *kube.Object) bool { return o.GetKind() == kind && o.GetName() == name })
	if i < 0 {
		t.Fatalf("there is no %s %s", kind, name)
	}
	template, _, err := unstructured.NestedMap(all[i].Object, "spec", "template")
	var pod core.PodTemplateSpec
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(template, &pod, true)
	}
	if err != nil {
		t.Fatal(err)
	}
	return pod
}

// The cloud controller must not wait for what waits for it: the network of pods,
// the cluster's DNS, kube-proxy, or a node that takes pods.
func TestFieldReport51CloudControllerWaitsForNothing(t *testing.T) {
	pod := podOf(t, objects(t, estate.CloudControllerName, Facts{}), "Deployment", "scaleway-cloud-controller").Spec
	if !pod.HostNetwork || pod.DNSPolicy != core.DNSDefault {
		t.Errorf("host network: %t, DNS: %s", pod.HostNetwork, pod.DNSPolicy)
	}
	for _, taint := range []string{"node.cloudprovider.kubernetes.io/uninitialized", "node-role.kubernetes.io/control-plane", "node.kubernetes.io/not-ready"} {
		if !slices.ContainsFunc(pod.Tolerations, func(x core.Toleration) bool { return x.Key == taint }) {
			t.Errorf("it does not tolerate %s", taint)
		}
	}
	if !slices.Contains(pod.Containers[0].Env, core.EnvVar{Name: "KUBERNETES_SERVICE_HOST", Value: "localhost"}) {
		t.Errorf("it finds the Kubernetes API by its Service: %v", pod.Containers[0].Env)
	}
}

// Another key restarts a program, because it reads its environment only at the start.
func TestAnotherKeyRestartsThePrograms(t *testing.T) {
	with := func(secret string) Facts {
		k := Key{vault.NewSecret("SCWAAAAAAAAAAAAAAAAA"), vault.NewSecret(secret)}
		return Facts{Keys: map[string]Key{estate.CloudControllerName: k, estate.StorageName: k}}
	}
	for name, deployment := range map[string]string{estate.CloudControllerName: "scaleway-cloud-controller", estate.StorageName: "scaleway-storage-controller"} {
		one, two := podOf(t, objects(t, name, with("one")), "Deployment", deployment), podOf(t, objects(t, name, with("two")), "Deployment", deployment)
		if a, b := one.Annotations["bastide/key"], two.Annotations["bastide/key"]; a == "" || a == b || strings.Contains(a, "one") {
			t.Errorf("%s: %q and %q", name, a, b)
		}
		i := slices.IndexFunc(objects(t, name, with("one")), func(o *kube.Object) bool { return o.GetKind() == "Secret" })
		if o := objects(t, name, with("one"))[i]; o.GetName() != KeyObject(&estate.Estate{}, name).GetName() ||
			o.GetNamespace() != KeyObject(&estate.Estate{}, name).GetNamespace() {
			t.Errorf("the key of %s is in %s", name, o.GetName())
		}
	}
}

// A node without a public address does not reach the metadata service, so the storage driver
// reads a file instead.
func TestStorageDriverKnowsItsServer(t *testing.T) {
	all := objects(t, estate.StorageName,
		Facts{Servers: []Server{{"staging-cp-1", "1f0c", "fr-par-1", false}, {"staging-web-1", "2e1d", "fr-par-1", true}}})
	i := slices.IndexFunc(all, func(o *kube.Object) bool { return o.GetKind() == "ConfigMap" })
	const want = `{"ds":{"meta_data":{"id":"1f0c","location":{"zone_id":"fr-par-1"}}}}`
	if got := all[i].Object["data"].(map[string]any)["staging-cp-1"]; got != want {
		t.Errorf("%v, want %s", got, want)
	}
	// The driver offers one volume less for each of the type scratch.
	const second = `{"ds":{"meta_data":{"id":"2e1d","location":{"zone_id":"fr-par-1"},"volumes":{"1":{"volume_type":"scratch"}}}}}`
	if got := all[i].Object["data"].(map[string]any)["staging-web-1"]; got != second {
		t.Errorf("%v, want %s", got, second)
	}
	mounts := podOf(t, all, "DaemonSet", "scaleway-storage-node").Spec.Containers[0].VolumeMounts
	if !slices.ContainsFunc(mounts, func(m core.VolumeMount) bool {
		return m.MountPath == "/run/cloud-init/instance-data.json" && m.SubPathExpr == "$(NODE)"
	}) {
		t.Errorf("%+v", mounts)
	}
}

// A run that cannot read Secret Manager compares with the key that is in the cluster.
func TestKeyOfArgoCDIsFoundAgain(t *testing.T) {
	for _, want := range []Key{{Secret: vault.NewSecret("-----BEGIN KEY")}, {vault.NewSecret("me"), vault.NewSecret("password")}} {
		all := objects(t, estate.ArgoCDName, Facts{Keys: map[string]Key{estate.ArgoCDName: want}})
		place := KeyObject(&estate.Estate{}, estate.ArgoCDName)
		i := slices.IndexFunc(all, func(o *kube.Object) bool {
			return o.GetKind() == "Secret" && o.GetNamespace() == place.GetNamespace() && o.GetName() == place.GetName()
		})
		data := map[string]any{} // as the API server keeps it
		for name, text := range all[i].Object["stringData"].(map[string]any) {
			data[name] = base64.StdEncoding.EncodeToString([]byte(text.(string)))
		}
		all[i].Object["data"] = data
		if got := KeyOf(all[i]); got != want {
			t.Errorf("%q, %q", got.Access.Reveal(), got.Secret.Reveal())
		}
	}
}

// Only some servers can run virtual machines, so pods of Kata wait for a node that says so.
func TestKataNeedsItsExtensionAndAWillingNode(t *testing.T) {
	e, err := estate.Load("../../estate/testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, extensions := range [][]string{{"siderolabs/gvisor"}, {"siderolabs/gvisor", "siderolabs/kata-containers"}} {
		e.Talos.Extensions = extensions
		all, err := Objects(e, estate.SandboxName, Facts{})
		if err != nil {
			t.Fatal(err)
		}
		var classes []node.RuntimeClass
		for _, o := range all {
			var class node.RuntimeClass
			if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(o.Object, &class, true); err != nil {
				t.Fatal(err)
			}
			classes = append(classes, class)
		}
		if len(classes) != len(extensions) {
			t.Errorf("%s: %d classes", extensions, len(classes))
		}
		if last := classes[len(classes)-1]; last.Name == "kata" && (last.Scheduling == nil || last.Scheduling.NodeSelector["bastide/kvm"] != "yes") {
			t.Errorf("pods of Kata can start on any node: %+v", last)
		}
	}
}
