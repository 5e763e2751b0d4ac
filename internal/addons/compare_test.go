package addons

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// changedFields returns the lines of a plan without the object's name.
func changedFields(have, want *kube.Object) (lines []string) {
	for _, line := range linesOf(object.RefOf(want), compare(have, want)).Texts() {
		lines = append(lines, strings.TrimPrefix(line, object.RefOf(want).String()+" "))
	}
	return lines
}

func TestListsAreComparedByTheirKeys(t *testing.T) {
	gateway := func(names ...string) *kube.Object {
		var listeners []string
		for _, name := range names {
			listeners = append(listeners, "{name: "+name+", hostname: "+name+".example.org}")
		}
		return decodeOne(t, "{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: a}, spec: {listeners: ["+
			strings.Join(listeners, ", ")+"]}}")
	}
	for want, names := range map[string][]string{
		`spec.listeners[globex]: none -> {"hostname":"globex.example.org","name":"globex"}`: {"globex", "acme", "web"},
		`spec.listeners[acme]: {"hostname":"acme.example.org","name":"acme"} -> none`:       {"web"},
		`spec.listeners (order): ["acme","web"] -> ["web","acme"]`:                          {"web", "acme"},
	} {
		if got := changedFields(gateway("acme", "web"), gateway(names...)); !slices.Equal(got, []string{want}) {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

func TestOnlyKnownChangesAreHarmless(t *testing.T) {
	for _, c := range []struct {
		version, kind, have, want string
		effects                   plan.Effects
	}{
		{"apps/v1", "Deployment", "metadata: {name: a, labels: {a: b}}", "metadata: {name: a, labels: {a: c}}", 0},
		{"apps/v1", "Deployment", "spec: {replicas: 1}", "spec: {replicas: 4}", 0},
		{"apps/v1", "Deployment", "spec: {replicas: 4}", "spec: {replicas: 1}", plan.Stops},
		{"apps/v1", "Deployment", "spec: {paused: true}", "spec: {}", plan.Restarts},
		{"apps/v1", "Deployment", "spec: {template: {spec: {priority: 1}}}", "spec: {template: {spec: {}}}", plan.Restarts},
		{"apps/v1", "StatefulSet", "spec: {}", "spec: {aLaterField: 1}", plan.Unforeseen},
		{"autoscaling/v2", "HorizontalPodAutoscaler", "spec: {maxReplicas: 9}", "spec: {maxReplicas: 2}", plan.ByAutoscaler},
		{"postgresql.cnpg.io/v1", "Cluster", "spec: {imageName: a}", "spec: {imageName: b}", plan.ByOperator},
		{"postgresql.cnpg.io/v1", "Cluster", "metadata: {name: a, labels: {a: b}}", "metadata: {name: a}", 0},
		{"bitnami.com/v1alpha1", "SealedSecret", "spec: {template: {a: b}}", "spec: {template: {a: c}}", plan.ByOperator},
		{"serving.knative.dev/v1", "Service", "spec: {a: b}", "spec: {a: c}", plan.ByOperator},
		{"gateway.networking.k8s.io/v1", "HTTPRoute", "spec: {hostnames: [a]}", "spec: {hostnames: [b]}", 0},
		{"v1", "Service", "spec: {type: LoadBalancer}", "spec: {type: ClusterIP}", plan.Readdresses},
		{"batch/v1", "CronJob", "spec: {schedule: a}", "spec: {schedule: b}", plan.Runs},
		{"batch/v1", "CronJob", "spec: {suspend: false}", "spec: {suspend: true}", 0},
		{"v1", "Node", "spec: {}", "spec: {taints: [{effect: NoExecute}]}", plan.Unforeseen},
	} {
		decoded := func(fields string) *kube.Object {
			if !strings.HasPrefix(fields, "metadata") {
				fields += ", metadata: {name: a}"
			}
			return decodeOne(t, "{apiVersion: "+c.version+", kind: "+c.kind+", "+fields+"}")
		}
		lines := linesOf(object.RefOf(decoded(c.want)), compare(decoded(c.have), decoded(c.want)))
		if len(lines) != 1 || lines[0].Effects != c.effects {
			t.Errorf("%s with %s: %#v, want the effects %b", c.kind, c.want, lines, c.effects)
		}
	}
}

// A plan does not show the address that stands for one that Scaleway has yet to assign.
func TestAddressesOfNewNodes(t *testing.T) {
	policy := func(ingress ...any) *kube.Object {
		return &kube.Object{Object: map[string]any{"kind": "CiliumClusterwideNetworkPolicy", "spec": map[string]any{"ingress": ingress}}}
	}
	rule := func(from ...any) any { return map[string]any{"fromCIDR": from} }
	got := changedFields(policy(rule("203.0.113.1/32")), policy(rule("192.0.2.1/32", "203.0.113.1/32"), rule("192.0.2.1/32")))
	want := []string{
		`spec.ingress[0].fromCIDR[0]: none -> address of a new node`,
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
	got := changedFields(deployment(1, "one", "hush", ""), deployment(2, "two", "quiet", ", {name: B, value: silent}"))
	want := []string{
		`metadata.annotations.checksum: "******" (changed)`,
		`spec.replicas: 1 -> 2`,
		`spec.template.spec.containers[0].env[A].value: "******" (changed)`,
		`spec.template.spec.containers[0].env[B]: none -> {"name":"B","value":"******"}`,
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
