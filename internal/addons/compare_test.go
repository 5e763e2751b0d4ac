package addons

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"bastide/internal/kube"
)

// A plan does not show the address that stands for one that Scaleway has yet to assign.
func TestAddressesOfNewNodes(t *testing.T) {
	policy := func(ingress ...any) *kube.Object {
		return &kube.Object{Object: map[string]any{"kind": "CiliumClusterwideNetworkPolicy", "spec": map[string]any{"ingress": ingress}}}
	}
	rule := func(from ...any) any { return map[string]any{"fromCIDR": from} }
	got := compare(policy(rule("203.0.113.1/32")), policy(rule("192.0.2.1/32", "203.0.113.1/32"), rule("192.0.2.1/32")))
	want := []string{
		`spec.ingress[0].fromCIDR[0]: "203.0.113.1/32" -> address of a new node`,
		`spec.ingress[0].fromCIDR[1]: none -> "203.0.113.1/32"`,
		`spec.ingress[1]: none -> {"fromCIDR":[address of a new node]}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestPlansShowOnlyHarmlessValues(t *testing.T) {
	deployment := func(replicas int, image, password, more string) *kube.Object {
		objects, err := kube.Decode(fmt.Appendf(nil, `{apiVersion: apps/v1, kind: Deployment, metadata: {name: a, annotations: {checksum: %[3]s}},
  spec: {replicas: %[1]d, template: {spec: {containers: [{image: %[2]s, env: [{name: A, value: %[3]s}%[4]s]}]}}}}`, replicas, image, password, more))
		if err != nil {
			t.Fatal(err)
		}
		return objects[0]
	}
	got := compare(deployment(1, "one", "hush", ""), deployment(2, "two", "quiet", ", {name: B, value: silent}"))
	want := []string{
		`metadata.annotations.checksum: "******" (changed)`,
		`spec.replicas: 1 -> 2`,
		`spec.template.spec.containers[0].env[0].value: "******" (changed)`,
		`spec.template.spec.containers[0].env[1]: none -> {"name":"B","value":"******"}`,
		`spec.template.spec.containers[0].image: "one" -> "two"`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	refused := apierrors.NewInvalid(schema.GroupKind{Kind: "Deployment"}, "a",
		field.ErrorList{field.Invalid(field.NewPath("value"), "hush", "is too short")})
	if err := withoutSecrets(refused, deployment(1, "one", "hush", ""), nil); !kube.Refused(err) ||
		!strings.HasSuffix(err.Error(), `"******": is too short`) {
		t.Error(err)
	}
}
