package addons

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan/price"
)

func TestThePriceSaysWhatItLacks(t *testing.T) {
	const balancer = "{apiVersion: v1, kind: Service, spec: {type: LoadBalancer}}"

	for _, c := range []struct{ addOn, object, ending string }{
		{"app", balancer, ", not counting the add-ons' load balancers"},
		{"app", "{apiVersion: v1, kind: PersistentVolumeClaim}", ", not counting the add-ons' volumes"},
		{"app", "{apiVersion: apps/v1, kind: StatefulSet, spec: {volumeClaimTemplates: [{}]}}",
			", not counting the add-ons' volumes"},
		{"app", "{apiVersion: v1, kind: Service}", "an hour)"},
		{estate.EdgeName, balancer, "an hour)"},
	} {
		o := &kube.Object{}
		if err := yaml.Unmarshal([]byte(c.object), o); err != nil {
			t.Fatal(err)
		}

		bill := price.Bill{Without: Wanted{all: []addOn{{name: c.addOn, objects: []*kube.Object{o}}}}.Unpriced()}
		if !strings.HasSuffix(bill.Sentence(), c.ending) {
			t.Errorf("%s in %s gives %q", c.object, c.addOn, bill.Sentence())
		}
	}
}
