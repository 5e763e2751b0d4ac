//go:build cluster || soak

package addons

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/addons/object"
)

// claim creates a bound claim in the namespace default, and a volume of the same name with the policy Delete.
func (b *bench) claim(name, ownerURI string) {
	const claims = "/api/v1/namespaces/default/persistentvolumeclaims"
	succeed(b.t, b.api.Post(b.t.Context(), claims, json.RawMessage(fmt.Sprintf(`{"metadata": {"name": %q}, "spec": {"volumeName": %[1]q,
		"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}`, name))))
	succeed(b.t, b.api.Post(b.t.Context(), "/api/v1/persistentvolumes", json.RawMessage(fmt.Sprintf(`{"metadata": {"name": %q}, "spec": {
		"claimRef": {"namespace": "default", "name": %[1]q, "uid": %q}, "persistentVolumeReclaimPolicy": "Delete",
		"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "csi": {"driver": "example.org", "volumeHandle": %[1]q}}}`,
		name, b.find(claims+"/"+name).GetUID()))))
	if ownerURI != "" {
		b.own(claims+"/"+name, ownerURI)
	}
}

func (b *bench) own(uri, ownerURI string) {
	owner := b.find(ownerURI)
	b.edit("operator", uri, fmt.Sprintf(`{"metadata": {"ownerReferences": [{"apiVersion": %q, "kind": %q, "name": %q, "uid": %q}]}}`,
		owner.GetAPIVersion(), owner.GetKind(), owner.GetName(), owner.GetUID()))
}

// removeClaims keeps the claims and volumes of one test from the next, which shares the server.
func (b *bench) removeClaims(names ...string) {
	for _, name := range names {
		for _, uri := range []string{"/api/v1/namespaces/default/persistentvolumeclaims/" + name, "/api/v1/persistentvolumes/" + name} {
			b.edit("test", uri, `{"metadata": {"finalizers": null}}`)
			succeed(b.t, b.api.Delete(b.t.Context(), uri))
		}
	}
}

func retainsThroughOwners(b *bench) {
	const configMaps = "/api/v1/namespaces/default/configmaps"
	b.manifest("database", "{apiVersion: v1, kind: ConfigMap, metadata: {name: cluster}}")
	b.up()
	for _, name := range []string{"instance", "cycle"} {
		succeed(b.t, b.api.Post(b.t.Context(), configMaps, json.RawMessage(`{"metadata": {"name": "`+name+`"}}`)))
	}
	b.own(configMaps+"/instance", configMaps+"/cluster")
	b.own(configMaps+"/cycle", configMaps+"/cycle")
	b.claim("owned", configMaps+"/instance")
	b.claim("unrelated", configMaps+"/cycle")
	defer b.removeClaims("owned", "unrelated")

	b.drop("database")
	b.says(b.plan(), "default/owned: goes with its owner ConfigMap default/cluster; its volume owned is retained", "!unrelated")
	b.did(b.up(), ".", "apply persistentvolumes/owned", "delete configmaps/cluster")
	b.says(object.Text(b.find("/api/v1/persistentvolumes/owned"), "spec", "persistentVolumeReclaimPolicy"), "Retain")
}

func retainsBeforeARestart(b *bench) {
	b.manifest("site", deployment("holder"))
	b.up()
	b.claim("deleted", "")
	defer b.removeClaims("deleted")
	succeed(b.t, b.api.Delete(b.t.Context(), "/api/v1/namespaces/default/persistentvolumeclaims/deleted"))

	b.manifest("site", strings.Replace(deployment("holder"), "image: c", "image: d", 1))
	b.says(b.plan(), "default/deleted: was deleted, and goes if its pods end; its volume deleted is retained")
	b.did(b.up(), ".", "apply persistentvolumes/deleted", "apply deployments/holder")
}

func retainsBeforeScalingDown(b *bench) {
	const set = "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: shard}, spec: {replicas: %d, updateStrategy: {type: OnDelete}, " +
		"persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}, selector: {matchLabels: {a: b}}, " +
		"template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: c}]}}, " +
		"volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}"
	b.manifest("shards", fmt.Sprintf(set, 2))
	b.up()
	b.claim("data-shard-0", "")
	b.claim("data-shard-1", "")
	defer b.removeClaims("data-shard-0", "data-shard-1")

	b.manifest("shards", fmt.Sprintf(set, 1))
	b.applyAsRestore("shards") // which leaves the replicas alone
	b.says(b.plan(), "default/data-shard-1: goes with its replica", "!data-shard-0")
	b.did(b.up(), ".", "apply persistentvolumes/data-shard-1", "apply statefulsets/shard")

	// A person has set the replicas too, and then they leave the file.
	b.claim("data-shard-2", "")
	defer b.removeClaims("data-shard-2")
	b.manifest("shards", fmt.Sprintf(set, 3))
	b.up()
	b.applyAs("kubectl", "default", fmt.Sprintf(set, 3))
	b.manifest("shards", strings.Replace(set, "replicas: %d, ", "", 1))
	b.says(b.plan(), "default/data-shard-2: goes with its replica")
	b.did(slices.Compact(b.up()), "shard-2|statefulsets", "apply persistentvolumes/data-shard-2", "apply statefulsets/shard")

	withoutClaims, _, _ := strings.Cut(fmt.Sprintf(set, 1), ", volumeClaimTemplates")
	b.manifest("shards", withoutClaims+"}}")
	b.says(b.plan(), "refuse shards", "without its claim template data, the pods would start without their data")
}

func sparedObjectsGoWithTheNextUp(b *bench) {
	const configMap = "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}"
	b.manifest("spared", fmt.Sprintf(configMap, "newer"))
	b.up()

	b.manifest("spared", fmt.Sprintf(configMap, "older"))
	b.applyAsRestore("spared")

	b.did(b.up(), "create|delete", "delete configmaps/newer")
}

func (b *bench) applyAsRestore(addOn string) {
	l, p, live := b.survey(b.t.Context())
	l.Prunes = func(string) bool { return false }
	must(l.Apply(b.t.Context(), addOnsIn(p)[addOn], live))(b.t)
}
