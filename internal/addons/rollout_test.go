//go:build cluster || soak

package addons

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func definition(kind, scope string) string {
	return fmt.Sprintf(
		"{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %ss.example.org}, spec: {group: example.org, scope: %s, "+
			"names: {kind: %s, plural: %[1]ss}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, "+
			"x-kubernetes-preserve-unknown-fields: true}}}]}}",
		strings.ToLower(kind), scope, kind)
}

func resource(kind, metadata string) string {
	return "{apiVersion: example.org/v1, kind: " + kind + ", metadata: {" + metadata + "}}"
}

func deployment(name string) string {
	return "{apiVersion: apps/v1, kind: Deployment, metadata: {name: " + name + "}, spec: {replicas: 1, selector: {matchLabels: {a: b}}, " +
		"template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: c}]}}}}"
}

// webhook names a Service that does not exist, so nothing is called.
func webhook(name, group, resource, policy string) string {
	return fmt.Sprintf(
		"{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: %s}, webhooks: [{name: a.example.org, "+
			`clientConfig: {caBundle: "", service: {namespace: default, name: missing}}, sideEffects: None, admissionReviewVersions: [v1], failurePolicy: %s, `+
			"rules: [{operations: [CREATE, UPDATE], apiGroups: [%q], apiVersions: [v1], resources: [%s]}]}]}", name, policy, group, resource)
}

func oneIdentity(b *bench) {
	b.manifest("kinds", definition("Thing", "Cluster"))
	b.chart("things", "one", resource("Thing", "name: one"))
	b.up()
	uid := b.find("/apis/example.org/v1/things/one").GetUID()
	moved := func(how string) {
		b.t.Helper()
		b.says(b.plan(), "!is deleted", "!Thing two/")
		b.did(b.up(), "delete")
		if o := b.find("/apis/example.org/v1/things/one"); o == nil || o.GetUID() != uid {
			b.t.Errorf("%s, the object is %v", how, o)
		}
	}
	b.drop("kinds") // from here on, only the cluster knows the scope
	b.edit(kube.Manager, "/api/v1/namespaces/kube-system/configmaps/bastide-addon-things",
		`{"data":{"objects":"[{\"apiVersion\":\"example.org/v1\",\"kind\":\"Thing\",\"namespace\":\"one\",\"name\":\"one\"}]"}}`)
	b.chart("things", "two", resource("Thing", "name: one"))
	moved("in another namespace")
	b.drop("things")
	b.manifest("plain", resource("Thing", "name: one"))
	moved("in a manifest")
	b.chart("things", "two", resource("Thing", "name: one"))
	b.says(b.plan(), "refuse things: the add-on things has Thing one, and so does the add-on plain")
	b.drop("plain")
	moved("in a chart again")
}

func keepPolicy(b *bench) {
	b.chart("shop", "keep", configMap("plain", "1"), configMap("by-hand", "1"), annotated(configMap("key", "1"), `helm.sh/resource-policy: " Keep"`))
	b.up()
	b.edit("kubectl-annotate", "/api/v1/namespaces/keep/configmaps/by-hand", `{"metadata":{"annotations":{"helm.sh/resource-policy":"keep"}}}`)
	b.drop("shop")
	b.says(b.plan(), "ConfigMap keep/key: stays, because it has the annotation helm.sh/resource-policy: keep")
	b.did(b.up(), "delete", "delete configmaps/plain")
}

func inOrder(b *bench) {
	// The operator needs the Secret of the add-on that needs the operator.
	b.manifest("settings", resource("Issuer", "name: main, namespace: operator"),
		"{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: operator}}")
	b.chart("operator", "operator", definition("Issuer", "Namespaced"), deployment("operator"), webhook("operator", "example.org", "issuers", "Ignore"))
	b.stalls = "operator"
	waits := map[bool]bool{}
	b.said = func(text string) {
		b.mu.Lock()
		defer b.mu.Unlock()
		if strings.Contains(text, "waiting for the add-on operator") || strings.Contains(text, "Deployment operator/operator") {
			waits[strings.HasPrefix(text, "waiting")] = true
		}
		if len(waits) == 2 && b.stalls != "" {
			b.changes = append(b.changes, "ready")
			b.stalls = ""
			b.finish("/apis/apps/v1/namespaces/operator/deployments/operator")
		}
	}
	b.did(b.up(), "secrets|ready|issuers/", "create secrets/key", "ready", "create issuers/main")

	// Two add-ons bring kinds for each other, and do not wait.
	b.said = func(text string) { b.says(text, "!waiting for the add-on") }
	b.manifest("hen", definition("Egg", "Cluster"), resource("Hen", "name: a"))
	b.manifest("egg", definition("Hen", "Cluster"), resource("Egg", "name: a"))
	b.up()

	// An add-on that comes before the nodes gets its kind from one that comes after them.
	b.manifest("early", resource("Monitor", "name: a, namespace: late"))
	b.chart("late", "late", definition("Monitor", "Namespaced"), configMap("late", "1"))
	l, _, _ := b.survey(b.t.Context())
	all := must(l.read(b.t.Context(), plan.Live{}))(b.t)
	r := rollout{Layer: l, api: b.api, all: all, addOn: addOn{name: "early"}}
	succeed(b.t, r.run(b.t.Context()))
	if b.find("/apis/example.org/v1/namespaces/late/monitors/a") == nil {
		b.t.Error("the early add-on lacks its object")
	}
	b.up()

	// A failure ends the wait.
	b.said = func(string) {}
	b.manifest("user", resource("Broken", "name: a"))
	b.chart("broken", "broken", definition("Broken", "Cluster"), hook(job("check"), "pre-install", 0, ""))
	b.fails = "check"
	changes, err := b.try(b.t.Context())
	b.says(fmt.Sprint(err), "hook Job broken/check failed")
	b.did(changes, "brokens/")
}

func newField(b *bench) {
	release := func(field string) {
		b.chart("queue", "default",
			strings.Replace(definition("Queue", "Namespaced"), "x-kubernetes-preserve-unknown-fields: true", "properties: {"+field+": {type: string}}", 1),
			"{apiVersion: example.org/v1, kind: Queue, metadata: {name: a}, "+field+": a}")
	}
	release("size")
	b.up()
	release("length")
	b.says(b.plan(), "update queue", "Queue default/a is applied without a comparison")
	b.up()
}

func removalInOrder(b *bench) {
	const database = "/apis/example.org/v1/databases/main"
	b.chart("operator", "removal", definition("Database", "Cluster"), deployment("operator"), webhook("removal", "example.org", "databases", "Ignore"))
	b.manifest("data", resource("Database", "name: main, finalizers: [example.org/cleanup]"))
	b.up()
	b.drop("operator")
	b.drop("data")
	b.said = func(text string) {
		b.mu.Lock()
		defer b.mu.Unlock()
		if strings.Contains(text, "finalizer example.org/cleanup") {
			b.changes = append(b.changes, "cleaned up")
			b.edit("operator", database, `{"metadata":{"finalizers":null}}`)
		}
	}
	l, _, live := b.survey(b.t.Context())
	b.changes = nil
	must(l.Apply(b.t.Context(), plan.Action{Step: blueprint.Step{Name: "operator"}}, live))(b.t) // its step happens to be the first
	b.did(b.changes, "databases|clean|removal|deployments", "delete databases/main", "cleaned up", "delete validatingwebhookconfigurations/removal",
		"delete deployments/operator")
	b.up()
}

func controllersFields(b *bench) {
	const (
		web    = "/apis/apps/v1/namespaces/fields/deployments/web"
		hooks  = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/fields"
		secret = "/api/v1/namespaces/fields/secrets/tls"
		role   = "/apis/rbac.authorization.k8s.io/v1/clusterroles/sum"
		kind   = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/olds.example.org"
	)
	scaler := "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, spec: {maxReplicas: 9, scaleTargetRef: {apiVersion: " +
		"apps/v1, kind: Deployment, name: web}}}"
	objects := []string{deployment("web"), webhook("fields", "example.org", "none", "Ignore"),
		"{apiVersion: v1, kind: Secret, metadata: {name: tls}, stringData: {cert: '', token: first, own: mine}}",
		"{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: sum}, rules: [], aggregationRule: {clusterRoleSelectors: " +
			"[{matchLabels: {a: b}}]}}",
		strings.Replace(definition("Old", "Cluster"), "spec: {", "spec: {conversion: {strategy: None}, ", 1)}
	b.chart("app", "fields", append(objects, scaler)...)
	b.up()
	b.edit(horizontalScaler, web+"/scale", `{"spec":{"replicas":4}}`)
	b.finish(web)
	o := b.find(hooks)
	o.Object["webhooks"].([]any)[0].(map[string]any)["clientConfig"].(map[string]any)["caBundle"] = "Y2E="
	b.edit("kube-webhook-certgen", hooks, text(map[string]any{"webhooks": o.Object["webhooks"]}))
	b.edit("rotator", secret, `{"data":{"cert":"Y2E=","token":"Y2E="}}`)
	b.edit("clusterrole-aggregation-controller", role, `{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["get"]}]}`)
	b.edit("olds", kind,
		`{"spec":{"conversion":{"strategy":"Webhook","webhook":{"conversionReviewVersions":["v1"],"clientConfig":{"service":{"namespace":"default","name":"missing"}}}}}}`)
	if text := b.plan(); text != "" {
		b.t.Errorf("the plan fights controllers:\n%s", text)
	}
	_, _, live := b.survey(b.t.Context())
	want := "the add-on app: the controller rotator has changed data.token of Secret fields/tls, so the file's value is not applied"
	if !slices.Equal(live.Warnings, []string{want}) {
		b.t.Errorf("the warnings are %q", live.Warnings)
	}

	b.edit("kubectl-edit", secret, `{"data":{"own":"Y2E=","token":"eA=="}}`)
	b.edit("kubectl-patch", web, `{"spec":{"template":{"spec":{"containers":[{"name":"c","image":"by-hand"}]}}}}`)
	b.says(b.plan(), "data.own", "data.token", "image", "!replicas", "!data.cert")
	b.up()
	b.says(text(b.find(web).Object["spec"]), `"replicas":4`, `"image":"c"`)
	b.says(text(b.find(secret).Object["data"]), `"cert":"Y2E="`, `"own":"bWluZQ=="`, `"token":"Zmlyc3Q="`)
	b.says(text(b.find(hooks).Object["webhooks"]), `"caBundle":"Y2E="`)
	b.says(text(b.find(role).Object["rules"]), "pods")
	b.says(text(b.find(kind).Object["spec"]), `"strategy":"Webhook"`)

	// A program of another name may be a person's, until it insists.
	const image = `{"spec":{"template":{"spec":{"containers":[{"name":"c","image":"newer"}]}}}}`
	b.edit("updater", web, image)
	b.says(b.plan(), "image", "!"+putBack)
	b.up()
	b.says(text(b.find(web).Object["spec"]), `"image":"c"`)
	b.edit("updater", web, image)
	b.finish(web)
	b.did(b.up(), "")

	b.chart("app", "fields", objects...)
	b.up() // without the autoscaler, the file counts again
	b.says(text(b.find(web).Object["spec"]), `"replicas":1`)
}

func secretAnswers(b *bench) {
	ctx := b.t.Context()
	answer := func(metadata, rest string) string {
		o := must(kube.Decode([]byte("{apiVersion: v1, kind: Secret, metadata: {" + metadata + "}, stringData: {a: hunter2-hunter2}" + rest + "}")))(b.t)[0]
		if _, err := b.api.Apply(ctx, o, kube.Applying{}); err != nil {
			return why(o, err)
		}
		return ""
	}
	b.says(answer("name: a, namespace: nowhere", ""), `namespaces "nowhere" not found`)
	b.says(answer("name: a, labels: {a: hunter2-hunter2!}", ", type: kubernetes.io/tls"), "data[tls.crt]: Required value",
		"metadata.labels: Invalid value", "!hunter2")
	b.says(answer("name: a", ", immutable: hunter2-hunter2"), "does not accept it", "!hunter2")

	b.manifest("secret", "{apiVersion: v1, kind: Secret, metadata: {name: guarded}, stringData: {a: one}}")
	b.up()
	b.applyAs("test", "", webhook("secrets", "", "secrets", "Fail"))
	var said string
	for said == "" { // the server needs a moment
		said = answer("name: b", "")
	}
	b.says(said, `failed calling webhook "a.example.org"`, `"missing" not found`)
	b.manifest("secret", "{apiVersion: v1, kind: Secret, metadata: {name: guarded}, stringData: {a: two}}")
	b.says(b.plan(), "update secret", "when its webhook answers")
	succeed(b.t, b.api.Delete(ctx, "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/secrets"))
}
