//go:build cluster || soak

package addons

import (
	"context"
	"encoding/json"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func readerOf(kind, name, settings string) string {
	pod := "{metadata: {labels: {app: a}}, spec: {restartPolicy: " + map[string]string{"Job": "Never", "Deployment": "Always"}[kind] +
		", containers: [{name: a, image: a, envFrom: [{configMapRef: {name: " + settings + "}}]}]}}"
	if kind == "Job" {
		return "{apiVersion: batch/v1, kind: Job, metadata: {name: " + name + "}, spec: {template: " + pod + "}}"
	}
	return "{apiVersion: apps/v1, kind: Deployment, metadata: {name: " + name + "}, spec: {selector: {matchLabels: {app: a}}, template: " + pod + "}}"
}

// startPodOf gives a Job a pod whose program runs, and returns the function that ends it.
func (b *bench) startPodOf(namespace, job string) (end func()) {
	uid := string(b.find("/apis/batch/v1/namespaces/" + namespace + "/jobs/" + job).GetUID())
	b.applyAs("kubelet", namespace, "{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}",
		"{apiVersion: v1, kind: Pod, metadata: {name: "+job+", labels: {batch.kubernetes.io/controller-uid: "+uid+"}, "+
			"ownerReferences: [{apiVersion: batch/v1, kind: Job, name: "+job+", uid: "+uid+", controller: true}]}, "+
			"spec: {restartPolicy: Never, containers: [{name: a, image: a, envFrom: [{configMapRef: {name: one}}]}]}}")
	uri := "/api/v1/namespaces/" + namespace + "/pods/" + job
	b.edit("kubelet", uri+"/status", `{"status":{"phase":"Running","containerStatuses":[{"name":"a","state":{"running":{}}}]}}`)
	return func() { succeed(b.t, b.api.Delete(b.t.Context(), uri+"?gracePeriodSeconds=0")) }
}

func (b *bench) pending() string {
	_, _, live := b.survey(b.t.Context())
	return strings.Join(live.Pending, "\n")
}

func whatIsInUseLeavesLater(b *bench) {
	b.chart("app", "in-use", configMap("one", "1"), configMap("shared", "1"), readerOf("Deployment", "site", "one"))
	b.up()
	b.applyAs("kubectl", "in-use", readerOf("Deployment", "other", "shared"))

	b.chart("app", "in-use", configMap("two", "2"), readerOf("Deployment", "site", "two"))
	b.says(b.plan(), "in-use/one: is deleted", "!shared")
	b.did(b.up(), "delete", "delete configmaps/one")
	b.says(b.pending(), "ConfigMap in-use/shared has left", "Deployment in-use/other still uses it")

	b.drop("app")
	b.did(b.up(), "shared")
	succeed(b.t, b.api.Delete(b.t.Context(), "/apis/apps/v1/namespaces/in-use/deployments/other"))
	b.did(b.up(), "delete", "delete configmaps/shared")
}

func aJobThatWorksIsNeitherDeletedNorReplaced(b *bench) {
	b.stalls = "import"
	ctx, kill := context.WithCancel(b.t.Context())
	defer kill()
	b.said = func(string) { kill() }
	b.chart("app", "working", configMap("one", "1"), readerOf("Job", "import", "one"))
	_, _ = b.try(ctx) // it is cancelled while it waits
	end := b.startPodOf("working", "import")

	b.chart("app", "working", configMap("one", "1"), readerOf("Job", "import", "two"))
	ctx, kill = context.WithCancel(b.t.Context())
	defer kill()
	var waits string
	b.said = func(text string) {
		waits = text
		kill()
	}
	changes, _ := b.try(ctx)
	b.did(changes, "delete")
	b.says(waits, "has not ended", "kubectl ENV delete --namespace working job import")

	b.said = func(string) {}
	b.chart("app", "working", configMap("other", "1"))
	b.did(b.up(), "delete")
	b.says(b.pending(), "Job working/import has left", "it still runs", "ConfigMap working/one has left")
	end()
	b.did(b.up(), "delete (jobs|configmaps)", "delete jobs/import", "delete configmaps/one")
}

func aJobBetweenTwoPodsStays(b *bench) {
	const uri = "/apis/batch/v1/namespaces/between/jobs/import"
	b.stalls = "import"
	ctx, kill := context.WithCancel(b.t.Context())
	defer kill()
	b.said = func(string) { kill() }
	b.chart("app", "between", strings.Replace(readerOf("Job", "import", "one"), "spec: {", "spec: {completions: 3, ", 1))
	_, _ = b.try(ctx) // it is cancelled while it waits
	b.edit(horizontalScaler, uri+"/status", `{"status":{"succeeded":1}}`)

	b.chart("app", "between", configMap("other", "1"))
	b.did(b.up(), "delete")
	b.says(b.pending(), "Job between/import has left", "it still runs")
}

func otherObjectsUseSecretsToo(b *bench) {
	secret := func(name string) string { return "{apiVersion: v1, kind: Secret, metadata: {name: " + name + "}}" }
	const account = "{apiVersion: v1, kind: ServiceAccount, metadata: {name: site}, imagePullSecrets: [{name: pull}]}"
	const ingress = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: site}, " +
		"spec: {tls: [{secretName: tls}], defaultBackend: {service: {name: site, port: {number: 80}}}}}"
	site := strings.Replace(readerOf("Deployment", "site", "one"), "restartPolicy", "serviceAccountName: site, restartPolicy", 1)
	b.chart("app", "named", secret("pull"), secret("tls"), account, site)
	b.up()
	b.applyAs("kubectl", "named", ingress)

	b.chart("app", "named", account, site)
	b.did(b.up(), "delete")
	b.says(b.pending(), "ServiceAccount named/site still uses it", "Ingress named/site still uses it")

	b.chart("app", "named", site)
	b.says(b.plan(), "Deployment named/site still uses ServiceAccount named/site")
	b.did(b.up(), "delete", "delete secrets/pull", "delete serviceaccounts/site")
}

func aFileDoesNotEndEveryUse(b *bench) {
	const kept = "metadata: {annotations: {helm.sh/resource-policy: keep}, name"
	const byHand = `{"spec":{"template":{"spec":{"volumes":[{"name":"a","configMap":{"name":"two"}}]}}}}`
	site := readerOf("Deployment", "site", "three")
	b.chart("app", "unended", configMap("one", "1"), configMap("two", "2"), site,
		strings.Replace(readerOf("Deployment", "kept", "one"), "metadata: {name", kept, 1))
	b.up()
	b.edit("kubectl-patch", "/apis/apps/v1/namespaces/unended/deployments/site", byHand)
	b.finish("/apis/apps/v1/namespaces/unended/deployments/site")

	b.chart("app", "unended", site)
	b.did(b.up(), "delete")
	b.says(b.pending(), "Deployment unended/kept still uses it", "Deployment unended/site still uses it")
}

func anotherAddOnMayFailToLetGo(b *bench) {
	b.chart("settings", "two-add-ons", configMap("one", "1"))
	b.chart("app", "two-add-ons", readerOf("Deployment", "site", "one"))
	b.up()

	b.chart("settings", "two-add-ons", configMap("two", "2"))
	b.chart("app", "two-add-ons", readerOf("Deployment", "site", "two"))
	l, _, _ := b.survey(b.t.Context())
	step := blueprint.Step{ID: blueprint.ID(blueprint.KindAddOn, "settings"), Name: "settings"}
	must(l.Apply(b.t.Context(), plan.Action{Step: step}, nil))(b.t)
	if b.find("/api/v1/namespaces/two-add-ons/configmaps/one") == nil {
		b.t.Fatal("the ConfigMap is gone, and the Deployment still names it")
	}
	must(b.try(b.t.Context()))(b.t) // the add-ons are applied at the same time, so the ConfigMap may need another run
	b.up()
	if b.find("/api/v1/namespaces/two-add-ons/configmaps/one") != nil {
		b.t.Error("the ConfigMap stays, although nothing uses it")
	}
}

func aCronJobLeavesItsRuns(b *bench) {
	const jobs = "/apis/batch/v1/namespaces/runs/jobs/"
	const pod = "template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}"
	b.chart("app", "runs", "{apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: '@daily', jobTemplate: {spec: {"+pod+"}}}}")
	b.up()
	uid := string(b.find("/apis/batch/v1/namespaces/runs/cronjobs/a").GetUID())
	b.applyAs("cronjob-controller", "runs", "{apiVersion: batch/v1, kind: Job, metadata: {name: retries, ownerReferences: "+
		"[{apiVersion: batch/v1, kind: CronJob, name: a, uid: "+uid+", controller: true}]}, spec: {"+pod+"}}")

	b.chart("app", "runs", configMap("other", "1"))
	b.up()
	if owners := b.find(jobs + "retries").GetOwnerReferences(); len(owners) > 0 {
		b.t.Errorf("a Job that has no pod at the moment goes with %v", owners)
	}
}

func aCustomResourceKeepsItsSecret(b *bench) {
	const secret = "{apiVersion: v1, kind: Secret, metadata: {name: tls}}"
	const door = "{apiVersion: example.org/v1, kind: Door, metadata: {name: site}, spec: {certificateRefs: [{name: tls}]}}"
	b.applyAs("operator", "", definition("Door", "Namespaced"))
	b.chart("app", "doors", secret, door)
	b.up()

	b.chart("app", "doors", door)
	b.did(b.up(), "delete")
	b.says(b.pending(), "Secret doors/tls has left", "Door doors/site still uses it")

	b.chart("app", "doors", resource("Door", "name: site"))
	b.did(b.up(), "delete", "delete secrets/tls")
}

func aTokenLeavesAtOnce(b *bench) {
	const token = "{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token, " +
		"metadata: {name: token, annotations: {kubernetes.io/service-account.name: robot}}}"
	const account = "{apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}, secrets: [{name: token}]}"
	b.chart("app", "tokens", token, account)
	b.up()

	b.chart("app", "tokens", account)
	b.did(b.up(), "delete", "delete secrets/token")
}

func thePlanSaysWhatPodsKeep(b *bench) {
	store := func(image string) string {
		return "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: store}, spec: {updateStrategy: {type: OnDelete}, " +
			"selector: {matchLabels: {app: b}}, template: {metadata: {labels: {app: b}}, spec: {containers: [{name: b, image: " + image + "}]}}}}"
	}
	site := readerOf("Deployment", "site", "one")
	b.chart("app", "keeps", configMap("one", "1"), site, store("old"))
	b.up()

	succeed(b.t, b.api.Delete(b.t.Context(), "/api/v1/namespaces/keeps/configmaps/one"))
	b.chart("app", "keeps", configMap("one", "2"), site, store("new"),
		hook(job("migrate"), "pre-upgrade", 0, ""), hook(configMap("lasting", "1"), "pre-upgrade", 0, ""))
	b.says(b.plan(), "StatefulSet keeps/store updates on delete", "hook ConfigMap keeps/lasting")
	_, p, _ := b.survey(b.t.Context())
	b.says(strings.Join(p.Stale(), "\n"), "Deployment keeps/site has read the old ConfigMap one")
}

func anAutoscalerGetsThePodsThatThereAre(b *bench) {
	const uri = "/apis/apps/v1/namespaces/scaled/deployments/site"
	replicas := func() int64 { n, _, _ := unstructured.NestedInt64(b.find(uri).Object, "spec", "replicas"); return n }
	site := readerOf("Deployment", "site", "one")
	b.chart("app", "scaled", strings.Replace(site, "spec: {selector", "spec: {replicas: 4, selector", 1))
	b.up()

	const scaler = "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: site}, " +
		"spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: site}, minReplicas: 3, maxReplicas: 8}}"
	b.chart("app", "scaled", site, scaler)
	b.says(b.plan(), "!replicas")
	b.up()
	if replicas() != 4 {
		b.t.Errorf("%d of 4 pods are left", replicas())
	}

	b.chart("app", "scaled", site)
	b.up()
	if replicas() != 4 {
		b.t.Errorf("%d of 4 pods are left without the autoscaler", replicas())
	}

	b.chart("app", "scaled", site, scaler)
	b.up()
	succeed(b.t, b.api.PatchAs(b.t.Context(), horizontalScaler, uri+"/scale", json.RawMessage(`{"spec":{"replicas":6}}`)))
	b.finish(uri)
	b.up()
	if replicas() != 6 {
		b.t.Errorf("the autoscaler has asked for 6 pods, and there are %d", replicas())
	}

	b.chart("app", "scaled", strings.Replace(site, "spec: {selector", "spec: {replicas: 0, selector", 1))
	b.up()
	b.chart("app", "scaled", site, scaler)
	b.up()
	if replicas() == 0 {
		b.t.Error("an autoscaler does not start a workload without pods")
	}
}

func anOverwrittenObjectStaysWithItsOwner(b *bench) {
	const uri = "/api/v1/namespaces/owners/configmaps/"
	b.applyAs("talos", "owners", namespace("owners"), configMap("of-talos", "theirs"))
	b.applyAs("operator", "owners", configMap("of-program", "theirs"), strings.Replace(configMap("of-operator", "theirs"),
		"metadata: {", "metadata: {ownerReferences: [{apiVersion: a/v1, kind: Cluster, name: db, uid: a, controller: true}], ", 1))
	b.chart("app", "owners", configMap("of-talos", "mine"), configMap("of-operator", "mine"), configMap("of-program", "mine"))
	b.says(b.plan(), object.Managed+"="+object.OnlyFields)
	for name, value := range map[string]string{"of-talos": "yes", "of-operator": "yes", "of-program": object.OnlyFields} {
		b.edit("kubectl-annotate", uri+name, `{"metadata":{"annotations":{"`+object.Managed+`":"`+value+`","`+kube.InventoryAnnotation+
			`":"`+map[string]string{"of-talos": "talos-bootstrap-manifests-inventory"}[name]+`"}}}`)
	}
	b.up()

	b.drop("app")
	b.says(b.plan(), "of-talos: stays, because it is Talos's", "of-operator: stays, because it belongs to Cluster db", "of-program: stays")
	b.did(b.up(), "delete")
	if appliedBefore(b.find(uri + "of-operator")) {
		b.t.Error("the operator would meet a conflict")
	}
}

func thePlanFindsMissingPrerequisites(b *bench) {
	b.manifest("app", strings.Replace(configMap("one", "1"), "metadata: {", "metadata: {namespace: nowhere, ", 1))
	b.says(b.plan(), "refuse app", "the namespace of ConfigMap nowhere/one does not exist")
	b.estate.Addons.Manifests[0].Namespace = "nowhere"
	b.did(b.up(), "create", "create namespaces/nowhere", "create configmaps/one")

	b.manifest("app", "{apiVersion: traefik.io/v1alpha1, kind: Middleware, metadata: {name: office, namespace: nowhere}}")
	_, _, live := b.survey(b.t.Context())
	b.says(strings.Join(live.Warnings, "\n"), "nothing defines the kind of Middleware nowhere/office", "does not support")
}
