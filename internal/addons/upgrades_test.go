//go:build cluster || soak

package addons

import (
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"regexp"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/sim/program"
)

func newStrategy(b *bench) {
	with := func(fields string) string { return strings.Replace(deployment("app"), "replicas: 1", fields, 1) }
	b.chart("app", "strategy", deployment("app"))
	b.up()
	b.chart("app", "strategy", with("strategy: {type: Recreate, rollingUpdate: {maxSurge: 1}}"))
	b.says(b.plan(), "refuse app", "correct the values of app")
	b.chart("app", "strategy", with("replicas: 2, strategy: {type: Recreate}"))
	b.says(b.plan(), "update app", `"RollingUpdate" -> "Recreate"`, "spec.replicas: 1 -> 2")
	b.did(b.up(), "delete|create")
	b.chart("app", "strategy", deployment("app"))
	b.says(b.plan(), `"Recreate" -> "RollingUpdate"`)
	b.up()

	for _, fields := range []string{"replicas: 1", "updateStrategy: {type: OnDelete}"} {
		set := must(kube.Decode([]byte(strings.Replace(with(fields), "Deployment", "StatefulSet", 1))))(b.t)[0]
		set.SetNamespace("strategy")
		must(applyWhole(b.t.Context(), b.api, set, kube.Applying{}))(b.t)
	}
}

func droppedVersion(b *bench) {
	release := func(versions ...string) {
		b.chart("crates", "crates", strings.Replace(definition("Crate", "Cluster"), "name: v1, served: true, storage: true",
			strings.Join(versions, ", schema: {openAPIV3Schema: {type: object}}}, {"), 1))
	}
	const newest = "name: v1, served: true, storage: true"
	release("name: v1beta1, served: true, storage: true")
	b.up()
	b.applyAs("user", "", "{apiVersion: example.org/v1beta1, kind: Crate, metadata: {name: a}}")
	release(newest)
	b.says(b.plan(), "first install a release that still has v1beta1", "!correct the values")
	release("name: v1beta1, served: true, storage: false", newest)
	b.up()
	release(newest)
	b.follow(b.plan())
	b.up()
	b.says(b.find("/apis/example.org/v1/crates/a").GetAnnotations()["bastide/stored-as"], "v1")
}

func portOfTwoManagers(b *bench) {
	const service = "{apiVersion: v1, kind: Service, metadata: {name: web, namespace: ports}, spec: {ports: [{name: http, port: 80}]}}"
	b.chart("web", "ports", service)
	b.up()
	b.applyAs("terraform", "ports", service)
	b.chart("web", "ports", strings.Replace(service, "80", "8080", 1))
	b.says(b.plan(), "Duplicate value", "kubectl ENV edit --namespace ports service web", "!correct the values")
	b.edit("kubectl-edit", "/api/v1/namespaces/ports/services/web", `{"spec":{"ports":[{"name":"http","port":8080}]}}`)
	b.up()

	succeed(b.t, b.api.Delete(b.t.Context(), "/api/v1/namespaces/ports"))
	late := object.NewRef("v1", "ConfigMap", "ports", "late").Object()
	var err error
	for err == nil { // until admission has seen the deletion
		_, err = b.api.Apply(b.t.Context(), late, kube.Applying{Try: true})
	}
	o, _ := describe(addOn{objects: []*kube.Object{late}}, []seen{{refused: withRemedy(late, nil, err)}})
	b.says(o.Remedy.Text, "when the namespace is gone")
}

func staleWorkloads(b *bench) {
	reading := func(name, how string) string {
		return strings.Replace(deployment(name), "image: c", "image: c, "+how, 1)
	}
	variable := func(key string) string {
		return "env: [{name: A, valueFrom: {secretKeyRef: {name: db, key: " + key + "}}}]"
	}
	const whole = "envFrom: [{secretRef: {name: db}}]"
	b.manifest("site", `{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: "${PASSWORD}", host: "${HOST}"}}`,
		reading("by-key", variable("password")), reading("other-key", variable("host")),
		reading("restarts", whole+`, args: ["${PASSWORD}"]`),
		strings.Replace(deployment("by-file"), "containers:", "volumes: [{name: v, secret: {secretName: db}}], containers:", 1))
	values := map[string]string{"PASSWORD": "canary", "HOST": "database"}
	b.estate.Secrets.Values = map[string]estate.SecretValue{"PASSWORD": {}, "HOST": {}}
	b.estate = b.estate.Reading(func(name string) (string, bool) { return values[name], true })
	b.up()
	b.applyAs("kubectl", "default", reading("by-hand", whole))
	l, p, _ := b.survey(b.t.Context())
	b.did(p.Stale(), ".")

	want := []string{"Deployment default/by-key", "by-file", "by-hand", "!other-key", "!restarts", "!canary", "!parrot"}
	b.says(strings.Join(l.changesBy([]string{"PASSWORD"}).stale(b.t.Context(), b.api), "\n"), want...)
	values["PASSWORD"] = "parrot"
	_, p, _ = b.survey(b.t.Context())
	b.says(strings.Join(p.Stale(), "\n"), want...)
	b.up()
	b.follow(p.Stale()[1])
	b.says(text(b.find("/apis/apps/v1/namespaces/default/deployments/by-hand").Object), "restartedAt")
}

// follow runs the kubectl commands of some advice.
func (b *bench) follow(advice string) {
	b.t.Helper()
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(b.address))(b.t))
	proxy.Transport = b.transport
	door := httptest.NewServer(proxy)
	defer door.Close()
	for _, found := range regexp.MustCompile("bastide kubectl ENV ([^`]*)`").FindAllStringSubmatch(advice, -1) {
		cmd := exec.Command("sh", "-c", `"$0" --server "$1" `+found[1], program.Need(b.t, "kubectl"), door.URL)
		cmd.Env = []string{"HOME=" + b.t.TempDir()}
		if said, err := cmd.CombinedOutput(); err != nil {
			b.t.Fatalf("kubectl %s: %v: %s", found[1], err, said)
		}
	}
}
