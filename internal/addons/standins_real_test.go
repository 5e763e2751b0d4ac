//go:build soak

package addons

import (
	"encoding/json"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/tier"
)

// fixed is what Kubernetes lets nobody change in a workload, a binding or a kind.
type fixed struct {
	RoleRef struct{ Kind, Name string }
	Spec    struct {
		Selector                    *metav1.LabelSelector
		ServiceName, ControllerName string
		Scope                       string
		Names                       struct{ Kind, Plural string }
		Versions                    []version
	}
}

type version struct {
	Name            string
	Served, Storage bool
}

// A kept rehearsal gets the real charts after their stand-ins. So each object of a stand-in must be in the
// real chart, and agree with it in what cannot change.
func TestStandInsFitTheRealCharts(t *testing.T) {
	e := withAllCharts(t)
	a := &e.Addons
	var file string
	file, a.Cilium.Version = tier.Chart(t, "cilium")
	_, a.MetricsServer.Version = tier.Chart(t, "metrics-server")
	_, a.CertManager.Version = tier.Chart(t, "cert-manager")
	_, e.GitOps.Version = tier.Chart(t, "argo-cd")
	a.Gateway.Version = tier.GatewayAPI(t)
	published := objectsFromRegion(t, e, filepath.Dir(file))
	standIns := objectsFromRegion(t, e, t.TempDir())
	if len(published) <= len(standIns) {
		t.Fatalf("the real charts have %d objects, and the stand-ins %d", len(published), len(standIns))
	}
	for name, o := range published {
		if o.GetKind() == "CustomResourceDefinition" && standIns[name] == nil {
			t.Errorf("the stand-ins have no %s", name)
		}
	}
	for name, o := range standIns {
		if published[name] == nil {
			t.Errorf("the real charts have no %s", name)
			continue
		}
		got := fixedOf(t, o)
		want := fixedOf(t, published[name])
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s has\n%+v, and the real one\n%+v", name, got, want)
		}
	}
}

func fixedOf(t *testing.T, o *kube.Object) fixed {
	t.Helper()
	var out fixed
	text, err := o.MarshalJSON()
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		t.Fatal(err)
	}
	out.Spec.Versions = slices.DeleteFunc(out.Spec.Versions, func(v version) bool { return !v.Served })
	slices.SortFunc(out.Spec.Versions, func(a, b version) int { return strings.Compare(a.Name, b.Name) })
	return out
}
