package restore

import (
	"context"
	"fmt"
	"maps"
	"path"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
	"bastide/internal/vault"
)

const cloudObjects = `
{apiVersion: v1, kind: Service, spec: {type: LoadBalancer}, metadata: {namespace: shop, name: web, uid: old-name,
  annotations: {service.beta.kubernetes.io/scw-loadbalancer-id: fr-par-1/old-balancer}}}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: data},
  spec: {persistentVolumeReclaimPolicy: Delete, csi: {driver: csi.scaleway.com, volumeHandle: volume}}}
---
{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: old-attachment}, spec: {attacher: csi.scaleway.com}}`

// The key "old" in base64.
const oldKey = "b2xk"

func factsOf(word string, nodes ...string) profile.Facts {
	key := profile.Key{Access: vault.NewSecret(word), Secret: vault.NewSecret(word)}
	f := profile.Facts{Network: word + "-network", SnapshotKey: word + "-recipient",
		Keys: map[string]profile.Key{estate.CloudControllerName: key, estate.StorageName: key, estate.BackupName: key}}
	for _, node := range nodes {
		f.Servers = append(f.Servers, profile.Server{Node: node, ID: word + "-server"})
	}
	return f
}

// storedValues are objects by their keys in etcd.
func storedValues(t *testing.T, text string, more ...*kube.Object) map[string][]byte {
	objects, err := kube.Decode([]byte(text))
	must(t, err)
	values := map[string][]byte{}
	for _, o := range append(objects, more...) {
		folder := strings.ToLower(o.GetKind()) + "s"
		if folder == "services" {
			folder += "/specs"
		}
		values[path.Join(folder, o.GetNamespace(), o.GetName())], err = o.MarshalJSON()
		must(t, err)
	}
	return values
}

// asApplied is an object as a cluster has it, with what Kubernetes makes from it.
func asApplied(o *kube.Object) []*kube.Object {
	o.SetManagedFields([]metav1.ManagedFieldsEntry{
		{Manager: kube.Manager, Operation: metav1.ManagedFieldsOperationApply, FieldsV1: metav1.NewFieldsV1("{}")}})
	child := func(version, kind string, fields ...string) []*kube.Object {
		content, _, _ := unstructured.NestedMap(o.Object, fields...)
		c := &kube.Object{Object: content}
		c.SetAPIVersion(version)
		c.SetKind(kind)
		c.SetNamespace(o.GetNamespace())
		c.SetName(o.GetName() + "-1")
		return append(asApplied(c), o)
	}
	switch o.GetKind() {
	case "Secret":
		delete(o.Object, "stringData")
		o.Object["data"] = map[string]string{"SCW_ACCESS_KEY": oldKey, "SCW_SECRET_KEY": oldKey}
	case "Deployment":
		return child("apps/v1", "ReplicaSet")
	case "CronJob":
		return child("batch/v1", "Job", "spec", "jobTemplate")
	case "ReplicaSet", "Job":
		return child("v1", "Pod", "spec", "template")
	}
	return []*kube.Object{o}
}

// fromParis prepares a snapshot with the add-ons that have old keys, for an estate in some region.
func fromParis(t *testing.T, region string, old profile.Facts, more map[string][]byte) (cluster, *Data) {
	s, _ := openStored(t, format1)
	e := s.Estate
	e.Addons.CloudController.Enabled = new(true)
	e.Addons.Storage.Enabled = new(true)
	e.Backup = &estate.Backup{}
	moveTo := func(region string) {
		e.Scaleway.Region = region
		e.Scaleway.Zones = []string{region + "-1"}
		e.Store.Bucket = "in-" + region
	}
	moveTo("fr-par")
	var applied []*kube.Object
	for name := range old.Keys {
		objects, err := profile.Objects(e, name, old)
		must(t, err)
		for _, o := range objects {
			if !strings.HasPrefix(o.GetAPIVersion(), "talos.dev") {
				applied = append(applied, asApplied(o)...)
			}
		}
	}
	values := storedValues(t, cloudObjects, applied...)
	maps.Copy(values, more)
	d := databaseWith(t, values)
	moveTo(region)
	c := cluster{Snapshots{operation.Env{Session: s}}}
	must(t, c.Prepare(d, "token"))
	return c, d
}

// refreshed returns all objects of such a snapshot as JSON, before and after its correction for a later day.
func refreshed(t *testing.T, region string, today profile.Facts, damaged ...string) (before, after string, err error) {
	values := map[string][]byte{}
	for _, key := range damaged {
		values[key] = []byte("noise")
	}
	c, d := fromParis(t, region, factsOf("old", "web-1"), values)
	before = objectsBelow(t, d, "")
	v := &operation.Survey{Survey: &session.Survey{Estate: c.Estate,
		AddOns: &addons.Layer{Facts: func(context.Context, plan.Known) (profile.Facts, error) { return today, nil }}}}
	err = c.Refresh(t.Context(), v, d)
	return before, objectsBelow(t, d, ""), err
}

func TestControllersThatAreUpToDateStayAsTheyAre(t *testing.T) {
	withoutKeys := factsOf("old", "web-1")
	withoutKeys.Keys = nil
	for _, today := range []profile.Facts{factsOf("old", "web-1"), withoutKeys} {
		if before, after, err := refreshed(t, "fr-par", today); err != nil || before != after {
			t.Errorf("%v:\n%s\n%s", err, before, after)
		}
	}
}

func TestControllersStartWithTodaysKeysAndServers(t *testing.T) {
	before, after, err := refreshed(t, "fr-par", factsOf("new", "web-1", "web-2"))
	must(t, err)
	for _, word := range []string{oldKey, "old-network", "old-server", "old-recipient", `"ReplicaSet"`, `"Job"`, `"Pod"`} {
		wantWords(t, before, word)
		wantWords(t, after, "!"+word)
	}
	wantWords(t, after, "bmV3", "new-network", "new-server", "new-recipient", `"web-2":`, `"f:web-2"`, "old-balancer", "old-name", "old-attachment")
}

func TestASnapshotFromAnotherRegionNamesNothingOfItsEstate(t *testing.T) {
	today := factsOf("new", "web-1")
	delete(today.Keys, estate.BackupName)
	_, after, err := refreshed(t, "nl-ams", today)
	must(t, err)
	wantWords(t, after, "!fr-par", `!"old-`, "!"+oldKey, "in-nl-ams", "nl-ams-1", oldEstateLabel, `"persistentVolumeReclaimPolicy":"Retain"`)
}

func TestTheJobForSnapshotsAloneShowsAnotherPlace(t *testing.T) {
	for region, elsewhere := range map[string]bool{"fr-par": false, "nl-ams": true} {
		if _, d := fromParis(t, region, profile.Facts{Keys: map[string]profile.Key{estate.BackupName: {}}}, nil); d.old.elsewhere != elsewhere {
			t.Errorf("%s: %+v", region, d.old)
		}
	}
}

const pinnedService = `{apiVersion: v1, kind: Service, metadata: {namespace: shop, name: pinned,
  annotations: {service.beta.kubernetes.io/scw-loadbalancer-id: fr-par-1/pinned},
  managedFields: [{fieldsV1: {"f:spec": {}, "f:metadata": {"f:annotations": {"f:service.beta.kubernetes.io/scw-loadbalancer-id": {}}}}}]}}`

func TestNoManifestTakesALoadBalancerFromTheOldEstate(t *testing.T) {
	addOn, err := kube.Decode([]byte(pinnedService))
	must(t, err)
	_, d := fromParis(t, "fr-par", factsOf("old"), storedValues(t, pinnedService))
	must(t, d.old.checkAddOns(addOn))
	_, d = fromParis(t, "nl-ams", factsOf("old"), storedValues(t, pinnedService))
	wantWords(t, fmt.Sprint(d.old.warnings()), "shop/pinned", "!shop/web")
	wantWords(t, fmt.Sprint(d.old.checkAddOns(addOn)), "would take the load balancer fr-par-1/pinned")
	addOn[0].SetAnnotations(nil)
	must(t, d.old.checkAddOns(addOn))
}

func TestAnUnreadableObjectStopsOnlyARestoreInAnotherPlace(t *testing.T) {
	for region, fails := range map[string]bool{"fr-par": false, "nl-ams": true} {
		if _, _, err := refreshed(t, region, factsOf("new"), "secrets/kube-system/scaleway-storage"); (err != nil) != fails {
			t.Errorf("%s: %v", region, err)
		}
	}
}

const podsWithClaims = `
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: bare, uid: old-bare}, status: {phase: Running},
  spec: {nodeName: web-1, volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: cache, uid: old-cache}, spec: {volumes: [{name: v, ephemeral: {}}]}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: shop, name: cache-v, ownerReferences: [{uid: old-cache}]}}
---
{apiVersion: v1, kind: Service, metadata: {namespace: shop, name: bare, ownerReferences: [{uid: old-bare}]}}
---
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: once}, status: {phase: Running},
  spec: {restartPolicy: Never, volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: done, uid: old-done}, status: {phase: Succeeded},
  spec: {volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: other, uid: old-other},
  spec: {volumes: [{name: v, persistentVolumeClaim: {claimName: other}}]}}`

func TestNoPodKeepsTheMountPathOfASwappedVolume(t *testing.T) {
	d := databaseWith(t, storedValues(t, podsWithClaims))
	s := &pointStores{etcd: d}
	s.point.Volumes = []store.PointVolume{{Namespace: "shop", Claim: "data"}, {Namespace: "shop", Claim: "cache-v"}}
	stored, _ := openStored(t, format1)
	must(t, s.swap(&operation.Survey{Survey: &session.Survey{Estate: stored.Estate}}, relocation{staying: map[string]bool{"web-1": true}}))
	wantWords(t, objectsBelow(t, d, ""), "!old-bare", "!old-cache", "!Running", "old-done", "old-other", `"nodeName":"web-1"`)
	wantWords(t, objectsBelow(t, d, "pods/shop/once"), `"Failed"`)
	pods, _, err := snapshot.Objects(d.file, snapshot.Keys{}, func(key string) bool { return key == "pods/shop/cache" })
	must(t, err)
	wantWords(t, objectsBelow(t, d, "persistentvolumeclaims/"), `"uid":"`+string(pods[0].GetUID())+`"`)
}
