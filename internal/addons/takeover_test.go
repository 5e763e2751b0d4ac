//go:build cluster || soak

package addons

import (
	"context"
	"fmt"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/vault"
)

func onlyWholeObjectsBecomeDeletable(b *bench) {
	objects := []string{configMap("whole", "1"), configMap("part", "1"), configMap("of-program", "1"),
		configMap("of-release", "1"), configMap("owned", "1")}
	b.applyAs("kubectl", "adopt", namespace("adopt"), objects[0],
		strings.Replace(objects[1], "{value:", "{other: kept, value:", 1),
		annotated(objects[3], hooks.ReleaseAnnotation+": app, "+helmNamespace+": other"),
		strings.Replace(objects[4], "metadata: {", "metadata: {ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: a}], ", 1))
	b.applyAs("talos", "adopt", objects[2])

	b.chart("app", "adopt", objects...)
	planned := b.plan()
	const adopted = "ConfigMap adopt/whole: exists, and becomes part of the add-on, which deletes it when it leaves the file"
	b.says(planned, "adopt/part: exists, and becomes part of the add-on\n")
	b.did(strings.Split(planned, "\n"), "which deletes", adopted)
	b.did(b.asReader()["app"].Detail.Texts(), "which deletes", adopted)
	_, _, live := b.survey(b.t.Context())
	b.says(strings.Join(live.Warnings, "\n"), "kubectl has set data.other of ConfigMap adopt/part, which the file does not have")

	// A run that is killed after it has written the inventory has marked the object.
	ctx, kill := context.WithCancel(b.t.Context())
	defer kill()
	b.after = func(change string) {
		if strings.Contains(change, inventoryPrefix) {
			kill()
		}
	}
	if _, err := b.try(ctx); err == nil {
		b.t.Fatal("the run was not killed")
	}
	b.after = func(string) {}
	b.up()

	b.drop("app")
	b.did(b.up(), "delete", "delete configmaps/whole")
	b.says(text(b.find("/api/v1/namespaces/adopt/configmaps/part").Object["data"]), "kept")
}

func passwordOfKubectlNeedsConsent(b *bench) {
	const login = "{apiVersion: v1, kind: Secret, metadata: {name: login}, data: {password: %s}}"
	const live, inFile = "bGl2ZQ==", "ZmlsZQ=="
	password := func() string { return text(b.find("/api/v1/namespaces/logins/secrets/login").Object["data"]) }
	b.applyAs("kubectl", "logins", namespace("logins"), fmt.Sprintf(login, live))

	b.chart("app", "logins", fmt.Sprintf(login, inFile))
	planned := b.plan()
	b.says(planned, "the cluster refuses Secret logins/login")
	b.says(password(), live)

	b.follow(planned)
	b.up()
	b.says(password(), inFile)
}

func earlierTakeoversNeedConsent(b *bench) {
	objects := []string{configMap("first", "1"), configMap("second", "1")}
	b.applyAs("kubectl", "earlier", namespace("earlier"), objects[0], objects[1])
	b.applyAs(kube.Manager, "earlier", objects...)
	b.chart("app", "earlier", objects...)
	b.says(b.plan(), "!which deletes")
	b.up()

	b.chart("app", "earlier", objects[0])
	b.did(b.up(), "delete")

	b.drop("app")
	b.follow(b.plan())
	b.did(b.up(), "delete", "delete configmaps/first")
}

func withdrawnTokenLeavesNoCopy(b *bench) {
	const uri = "/api/v1/namespaces/tokens/secrets/tokens"
	secret := func(data string) string {
		return "{apiVersion: v1, kind: Secret, metadata: {name: tokens}" + data + "}"
	}
	b.chart("app", "tokens", secret(", data: {guest: Z3Vlc3Q=}"))
	b.up()
	b.edit("kubectl-client-side-apply", uri,
		`{"metadata":{"annotations":{"`+core.LastAppliedConfigAnnotation+`":"Z3Vlc3Q="}},"data":{"guest":"bmV3","own":"b3du"}}`)

	b.chart("app", "tokens", secret(""))
	b.says(b.plan(), "data.guest: (secret) -> none", "!data.own")
	b.up()
	b.says(text(b.find(uri).Object), `"data":{"own":"b3du"}`, "!Z3Vlc3Q=")

	// The release that has brought the token has failed.
	b.fails = "migrate"
	b.chart("app", "tokens", secret(", data: {guest: Z3Vlc3Q=}"), hook(job("migrate"), "post-upgrade", 0, ""))
	if _, err := b.try(b.t.Context()); err == nil {
		b.t.Fatal("the release has succeeded")
	}
	b.edit("kubectl-edit", uri, `{"data":{"guest":"bmV3"}}`)
	b.chart("app", "tokens", secret(""))
	b.up()
	b.says(text(b.find(uri).Object), `"data":{"own":"b3du"}`)
}

func staleConfigMaps(b *bench) {
	mounting := func(name, mount string) string {
		with := strings.Replace(deployment(name), "image: c", "image: c, volumeMounts: [{name: v, mountPath: /a"+mount+"}]", 1)
		return strings.Replace(with, "containers:", "volumes: [{name: v, configMap: {name: settings}}], containers:", 1)
	}
	readers := []string{mounting("mounted", ""), mounting("one-file", ", subPath: value"), mounting("other-file", ", subPath: a"),
		strings.Replace(deployment("variables"), "image: c", "image: c, envFrom: [{configMapRef: {name: settings}}]", 1)}
	b.chart("app", "stale", append(readers, configMap("settings", "1"))...)
	b.up()

	b.chart("app", "stale", append(readers, configMap("settings", "2"))...)
	_, p, _ := b.survey(b.t.Context())
	b.says(strings.Join(p.Stale(), "\n"), "stale/one-file has read the old ConfigMap settings", "stale/variables",
		"!mounted", "!other-file")
}

// stuckPodIsReplaced plays the controller of a StatefulSet, which waits for each pod to be ready.
func stuckPodIsReplaced(b *bench) {
	const uri = "/apis/apps/v1/namespaces/stuck/statefulsets/db"
	set := func(image string) string {
		return strings.NewReplacer("Deployment", "StatefulSet", "image: c", "image: "+image, "replicas: 1",
			"replicas: 4, updateStrategy: {rollingUpdate: {partition: 1}}").Replace(deployment("db"))
	}
	b.chart("db", "stuck", set("bad"))
	b.up()

	crashing := core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	replaying := core.ContainerState{Running: &core.ContainerStateRunning{}}
	owner := b.find(uri)
	for i, state := range []core.ContainerState{crashing, replaying, crashing, crashing} {
		p := core.Pod{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("db-", i),
			Labels:          map[string]string{"a": "b", "controller-revision-hash": "bad"},
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())}},
			Spec: core.PodSpec{Containers: []core.Container{{Name: "c", Image: "bad"}}}}
		if i == 2 {
			p.Spec.NodeName = "silent"
		}
		succeed(b.t, b.api.Post(b.t.Context(), "/api/v1/namespaces/stuck/pods", p))
		b.edit("kubelet", "/api/v1/namespaces/stuck/pods/"+p.Name+"/status",
			text(map[string]core.PodStatus{"status": {ContainerStatuses: []core.ContainerStatus{{Name: "c", State: state}}}}))
	}
	b.edit(horizontalScaler, uri+"/status", `{"status":{"readyReplicas":0,"updateRevision":"bad"}}`)
	b.says(b.plan(), "!is replaced")

	b.chart("db", "stuck", set("good"))
	b.did(strings.Split(b.plan(), "\n"), "^Pod", "Pod stuck/db-3: is replaced, because it cannot start with its earlier version")
	b.stalls = "db"
	b.after = func(change string) {
		if change == "apply statefulsets/db" {
			b.edit(horizontalScaler, uri+"/status", `{"status":{"observedGeneration":2,"updateRevision":"good"}}`)
		}
	}
	waits := 0
	b.said = func(text string) {
		if strings.Contains(text, "replace it with") {
			b.says(text, "delete --namespace stuck pod db-1")
			waits++
			b.finish(uri)
		}
	}
	b.did(b.up(), "pods", "delete pods/db-3")
	if waits == 0 {
		b.t.Error("up did not advise on the pod that it left alone")
	}
}

const uploads = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: uploads}, spec: {" + claimSize + "}}"

// bind gives a claim a volume.
func (b *bench) bind(namespace, claim string) {
	b.applyAs("provisioner", "", fmt.Sprintf("{apiVersion: v1, kind: PersistentVolume, metadata: {name: %[1]s-%[2]s}, spec: "+
		"{accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /a}, claimRef: {namespace: %[1]s, name: %[2]s}}}",
		namespace, claim))
	b.edit(horizontalScaler, "/api/v1/namespaces/"+namespace+"/persistentvolumeclaims/"+claim,
		`{"spec":{"volumeName":"`+namespace+"-"+claim+`"}}`)
}

func claimWithEmptyClass(b *bench) {
	const uri = "/api/v1/namespaces/open/persistentvolumeclaims/uploads"
	b.applyAs("user", "", storageClass("standard", "true"))
	defer func() {
		succeed(b.t, b.api.Delete(b.t.Context(), classKinds["StorageClass"].resource.Path()+"/standard"))
	}()
	var probe core.PersistentVolumeClaim
	for probe.Spec.StorageClassName == nil { // until admission has seen the class
		claim := must(kube.Decode([]byte(uploads)))(b.t)[0]
		succeed(b.t, b.api.Create(b.t.Context(), "/api/v1/namespaces/default/persistentvolumeclaims", true, claim.Object, &probe))
	}

	b.chart("app", "open", strings.Replace(uploads, "spec: {", "spec: {storageClassName: null, ", 1))
	b.up()
	b.says(object.Text(b.find(uri), "spec", "storageClassName"), "standard")
	b.bind("open", "uploads")
	b.did(b.up(), "")
	if a := b.asReader()["app"]; len(a.Detail)+len(a.Uncompared) > 0 {
		b.t.Errorf("a reader sees %q, and does not compare %q", a.Detail, a.Uncompared)
	}

	b.chart("app", "open", uploads, configMap("new", "1"))
	b.up()
}

func storageClass(name, isDefault string) string {
	return fmt.Sprintf("{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s, annotations: {%s: %q}}, provisioner: a}",
		name, classKinds["StorageClass"].annotation, isDefault)
}

func defaultClassYields(b *bench) {
	kind := classKinds["StorageClass"]
	defaults := func(want ...string) {
		b.t.Helper()
		b.up()
		var names []string
		for _, c := range slices.DeleteFunc(must(kind.list(b.t.Context(), b.api))(b.t), func(c *kube.Object) bool { return !kind.isDefault(c) }) {
			names = append(names, c.GetName())
		}
		b.did(names, "", want...)
	}
	b.manifest("built-in", storageClass(kind.builtIn, "true"))
	defaults(kind.builtIn)

	b.applyAs("kubectl", "", storageClass("fast", "true"))
	defaults("fast")
	succeed(b.t, b.api.Delete(b.t.Context(), kind.resource.Path()+"/fast"))
	defaults(kind.builtIn)

	b.applyAs("kubectl", "", storageClass(kind.builtIn, "false"))
	defaults()
	succeed(b.t, b.api.Delete(b.t.Context(), kind.resource.Path()+"/"+kind.builtIn))
}

func keptDataKeepsItsPassword(b *bench) {
	const generated = "{apiVersion: v1, kind: Secret, metadata: {name: login}, data: {password: {{ randAlphaNum 24 | b64enc | quote }} }}"
	const given = "{apiVersion: v1, kind: Secret, metadata: {name: token}, stringData: {token: a}}"
	using := func(name, volume string) string {
		return strings.Replace(deployment(name), "containers: [{",
			"volumes: [{name: v, "+volume+"}], containers: [{volumeMounts: [{name: v, mountPath: /a}], ", 1)
	}
	const claim = "persistentVolumeClaim: {claimName: uploads}"
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) {
		return profile.Facts{Derived: vault.NewSecret}, nil
	}
	b.chart("app", "data", generated, given, uploads, using("web", claim))
	b.up()
	b.bind("data", "uploads")

	const separated = "PersistentVolumeClaim data/uploads: keeps the data of Deployment data/web, but no workload of the file uses it"
	b.chart("app", "data", generated, given, uploads, using("web", "emptyDir: {}"))
	b.says(b.plan(), separated)
	b.chart("app", "data", generated, given, uploads, using("renamed", claim))
	b.says(b.plan(), "!keeps the data")

	b.drop("app")
	b.says(b.plan(), separated, "Secret data/login: stays, because a volume of its namespace may need the password")
	b.did(b.up(), "delete secrets", "delete secrets/token")

	b.chart("app", "no-data", generated)
	b.up()
	b.drop("app")
	b.did(b.up(), "delete", "delete secrets/login")
}

func claimsOfAStatefulSetAreSeparated(b *bench) {
	set := func(template, fields string) string {
		return strings.NewReplacer("Deployment", "StatefulSet", "image: c", "image: c, volumeMounts: [{name: "+template+", mountPath: /a}]",
			"replicas: 1", fields+"volumeClaimTemplates: [{metadata: {name: "+template+"}, spec: {"+claimSize+"}}]").Replace(deployment("db"))
	}
	b.chart("db", "separated", set("data", ""))
	b.up()
	b.applyAs("controller", "separated", strings.Replace(uploads, "uploads", "data-db-0", 1))
	b.bind("separated", "data-db-0")

	const separated = "separated/data-db-0: keeps the data of StatefulSet separated/db"
	b.chart("db", "separated", set("data", "ordinals: {start: 5}, "))
	b.says(b.plan(), separated)
	b.chart("db", "separated", set("data", "replicas: 2, "))
	b.says(b.plan(), "!"+separated)

	b.chart("db", "separated", set("store", ""))
	b.says(b.plan(), "would start without their data")
	succeed(b.t, b.api.Delete(b.t.Context(), "/apis/apps/v1/namespaces/separated/statefulsets/db"))
	b.says(b.plan(), separated)
}

// blocksOfAnotherToolLeave withdraws blocks of which the other tool still manages only the empty shell.
func defaultsOfAnotherToolLeave(b *bench) {
	with := func(value string) string {
		return strings.Replace(deployment("web"), "containers: [{name: c, image: c", "volumes: [{name: v, configMap: {name: m"+value+"}}], "+
			"containers: [{name: c, image: c, livenessProbe: {httpGet: {port: "+value+"}}", 1)
	}
	const uri = "/apis/apps/v1/namespaces/defaults/deployments"
	b.applyAs("user", "", namespace("defaults"))
	succeed(b.t, b.api.Post(b.t.Context(), uri+"?fieldManager=kubectl-create", must(kube.Decode([]byte(with("81"))))(b.t)[0].Object))
	for _, value := range []string{"81", "82"} {
		b.chart("app", "defaults", with(value))
		b.up()
	}

	b.chart("app", "defaults", strings.Replace(deployment("web"), "containers:", "volumes: [{name: v, emptyDir: {}}], containers:", 1))
	b.up()
	b.says(text(b.find(uri + "/web").Object["spec"]), "!livenessProbe", "!configMap")
}

func blocksOfAnotherToolLeave(b *bench) {
	const secret = "{apiVersion: v1, kind: Secret, metadata: {name: tokens}%s}"
	withHook := func(seconds string) string {
		return strings.Replace(deployment("web"), "image: c", "image: c, lifecycle: {preStop: {exec: {command: ['"+seconds+"']}}}", 1)
	}
	b.applyAs("user", "", namespace("shells"))
	for kind, object := range map[string]string{
		"/apis/apps/v1/namespaces/shells/deployments": withHook("1"),
		"/api/v1/namespaces/shells/secrets":           fmt.Sprintf(secret, ", data: {guest: YQ==}"),
	} {
		succeed(b.t, b.api.Post(b.t.Context(), kind+"?fieldManager=kubectl-create", must(kube.Decode([]byte(object)))(b.t)[0].Object))
	}
	b.chart("app", "shells", withHook("2"), fmt.Sprintf(secret, ", data: {guest: Yg==}"))
	b.follow(b.plan()) // the file replaces the Secret's value
	b.up()
	b.edit("kubectl-edit", "/api/v1/namespaces/shells/secrets/tokens", `{"data":{"guest":"Yw==","own":"ZA=="}}`)

	b.chart("app", "shells", deployment("web"), fmt.Sprintf(secret, ""))
	b.up()
	b.says(text(b.find("/apis/apps/v1/namespaces/shells/deployments/web").Object["spec"]), "!lifecycle")
	b.says(text(b.find("/api/v1/namespaces/shells/secrets/tokens").Object), `"data":{"own":"ZA=="}`)
}
