//go:build cluster || soak

package addons

import (
	"context"
	"fmt"
	"strings"

	"bastide/internal/kube"
)

const (
	ordinaryClaim = "storageClassName: block, accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}"
	blockClass    = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: csi.scaleway.com}"
)

func waitForClaim(b *bench) {
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: c, image: c}], " +
		"volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}}"
	firstWait := func() (said string) {
		ctx, cancel := context.WithCancel(b.t.Context())
		defer cancel()
		b.said = func(text string) {
			if strings.HasPrefix(text, "Pod ") && said == "" {
				said = text
				cancel()
			}
		}
		_, _ = b.try(ctx) // it is cancelled
		return said
	}
	defer func() { succeed(b.t, b.api.Delete(b.t.Context(), "/apis/storage.k8s.io/v1/storageclasses/block")) }()

	b.chart("web", "shared-claim", blockClass, pod, dataClaim(strings.Replace(ordinaryClaim, "Once", "Many", 1)))
	_, _, live := b.survey(b.t.Context())
	b.says(strings.Join(live.Warnings, "\n"), "shared-claim/data asks for ReadWriteMany")
	b.says(firstWait(), "the claim data asks for ReadWriteMany")

	b.chart("web", "no-class", blockClass, pod, dataClaim(strings.Replace(ordinaryClaim, "block", "gp2", 1)))
	b.says(firstWait(), "the claim data asks for the unknown StorageClass gp2")

	b.chart("web", "no-quota", blockClass, pod, dataClaim(ordinaryClaim))
	b.says(firstWait(), "is not ready", "!the claim")
	uid := b.find("/api/v1/namespaces/no-quota/persistentvolumeclaims/data").GetUID()
	b.applyAs("driver", "no-quota", fmt.Sprintf("{apiVersion: v1, kind: Event, metadata: {name: a}, type: Warning, "+
		"reason: ProvisioningFailed, message: quota exceeded, involvedObject: {namespace: no-quota, uid: %s}}", uid))
	b.says(firstWait(), "the claim data has no volume: ProvisioningFailed: quota exceeded")

	b.edit("kubectl", "/api/v1/namespaces/no-quota/pods/web", `{"metadata":{"labels":{"app":"web"}}}`)
	for app, want := range map[string]string{"web": "quota exceeded", "other": "!the claim"} {
		selects := "{kind: Deployment, metadata: {name: a, namespace: no-quota, uid: a}, spec: {selector: {matchLabels: {app: " + app + "}}}}"
		b.says(causeOfWait(b.t.Context(), b.api, must(kube.Decode([]byte(selects)))(b.t)[0]), want)
	}
}

func unboundClaimChanges(b *bench) {
	change := func(from, to string) string {
		b.chart("data", "unbound", dataClaim(strings.Replace(ordinaryClaim, from, to, 1)))
		return b.plan()
	}
	change("", "")
	b.up()
	for to, from := range map[string]string{"Many": "Once", "other": "block", "1Gi": "2Gi", "3Gi": "2Gi"} {
		b.says(change(from, to), "holds no data", "!would delete its data", "!cannot shrink")
	}

	const uri = "/api/v1/namespaces/unbound/persistentvolumeclaims/data"
	b.edit("controller", uri, `{"metadata":{"finalizers":null}}`)
	b.follow(change("Once", "Many"))
	b.up()

	b.applyAs("restore", "", "{apiVersion: v1, kind: PersistentVolume, metadata: {name: promised}, spec: {accessModes: [ReadWriteOnce], "+
		"capacity: {storage: 2Gi}, hostPath: {path: /a}, claimRef: {namespace: unbound, name: data}}}")
	b.says(change("", ""), "would delete its data", "!kubectl ENV delete")

	b.edit("controller", "/api/v1/persistentvolumes/promised", `{"metadata":{"finalizers":null}}`)
	succeed(b.t, b.api.Delete(b.t.Context(), "/api/v1/persistentvolumes/promised"))
	b.edit("controller", uri, `{"spec":{"volumeName":"lost"}}`)
	b.says(b.plan(), "would delete its data", "!kubectl ENV delete")
}

func unboundTemplateChanges(b *bench) {
	set := strings.NewReplacer("Deployment", "StatefulSet",
		"replicas: 1", "volumeClaimTemplates: [{metadata: {name: data}, spec: {"+ordinaryClaim+"}}]").Replace(deployment("db"))
	b.applyAs(kube.Manager, "", "{apiVersion: v1, kind: Namespace, metadata: {name: templates}}")
	b.applyAs(kube.Manager, "templates", strings.Replace(set, "Once", "Many", 1))
	for _, name := range []string{"data-db-0", "data-db-1", "data-db-other-0"} {
		b.applyAs("controller", "templates", strings.Replace(dataClaim(ordinaryClaim), "name: data", "name: "+name, 1))
	}

	b.chart("db", "templates", set)
	b.says(b.plan(), "hold no data", "statefulset db --cascade=orphan`", "found pod/db-0 pod/db-1 pvc/data-db-0 pvc/data-db-1`")

	b.edit("controller", "/api/v1/namespaces/templates/persistentvolumeclaims/data-db-0", `{"spec":{"volumeName":"a"}}`)
	b.says(b.plan(), "!hold no data", "statefulset db --cascade=orphan`", "found pod/db-1 pvc/data-db-1`")
}
