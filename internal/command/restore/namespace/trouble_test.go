//go:build cluster || soak

package namespace

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/store"
)

// troubles each get a deleted namespace of their own, and follow the advice that they get.
func troubles() map[string]func(*bench) {
	return map[string]func(*bench){
		"a tenant":                      (*bench).confinesTenantFirst,
		"no point":                      (*bench).namesLostData,
		"a claim that opted out":        (*bench).acceptsOptOut,
		"a point and a retained volume": (*bench).prefersANamedPoint,
		"a partial point":               (*bench).refusesPartialPoint,
		"a damaged point":               (*bench).refusesDamagedPoint,
		"no room for volumes":           (*bench).refusesWithoutRoom,
		"no cluster":                    (*bench).needsACluster,
		"a kind that is not served":     (*bench).refusesUnservedKind,
		"objects that exist":            (*bench).overwritesNothing,
		"up has been there":             (*bench).leavesItsOwnToUp,
		"a claim on its way out":        (*bench).waitsForDeletion,
		"a refused setting":             func(b *bench) { b.meetsQuota("configmaps", "ConfigMap orders, so no workload") },
		"a refused claim":               func(b *bench) { b.meetsQuota("persistentvolumeclaims", "refuses PersistentVolumeClaim") },
		"a refused workload":            func(b *bench) { b.meetsQuota("count/ledgers.example.org", "the others were restored") },
		"a claim deleted again":         (*bench).countsWhatIsThere,
		"a claim made meanwhile":        (*bench).noticesAnotherClaim,
		"a volume taken meanwhile":      (*bench).takesNoVolumeFromOthers,
		"another point after a kill":    (*bench).keepsWhatAnotherPointGave,
	}
}

func (b *bench) stored(name string) *kube.Object {
	return b.Content.objects[slices.IndexFunc(b.Content.objects, func(o *kube.Object) bool { return nameOf(o) == nameOf(b.object(name)) })]
}

func (b *bench) namesLostData() {
	b.point = store.Point{}
	b.says(b.plan(), "data: begins empty; no restore point up to that time contains it (1 lost)")
	b.restore("Volumes:1 Empty:[data]")
	b.says(b.json(dataClaim), "Pending", `!"volumeName"`, `!"pv.kubernetes.io/bind-completed"`)
	b.says(b.volumeOf(keptClaim), "old-kept")
	b.says(b.plan(), "are not changed: PersistentVolumeClaim data", "!--claim")
}

func (b *bench) acceptsOptOut() {
	b.point.Volumes, b.point.LeftOut = nil, []store.LeftOut{{Namespace: b.name, Claim: "data", Why: "it opted out"}}
	b.says(b.plan(), "it opted out (1 lost)")
	b.restore("Empty:[data]")
}

func (b *bench) refusesPartialPoint() {
	b.point.Volumes, b.point.LeftOut = nil, []store.LeftOut{{Namespace: b.name, Claim: "data", Why: "its snapshot failed", Failed: true}}
	b.ends(b.try(), outcome.Refused, "monday lacks the data of data", "its snapshot failed", "--partial")
	b.Partial = true
	b.restore("Objects:5 Volumes:1 Empty:[data]")
}

func (b *bench) refusesDamagedPoint() {
	b.unusable = "its snapshot was deleted"
	b.ends(b.try(), outcome.Refused, "data of data: its snapshot was deleted", "!data of kept", "--snapshot")
	b.point.ID, b.unusable = "sunday", ""
	b.restore("Point:sunday")
	b.isWhole()
}

func (b *bench) refusesWithoutRoom() {
	b.full = outcome.Refuse("the quota is used up", "", "ask for more")
	b.Partial = true
	b.ends(b.try(), outcome.Refused, "ask for more")
	b.full = nil
	b.restore("Volumes:2")
}

func (b *bench) needsACluster() {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer other.Close()
	lost := *b.cluster
	lost.address = other.URL
	b.cluster = &lost
	b.ends(b.try(), outcome.Unknown, "could not read the namespace", "bastide status")
}

func (b *bench) refusesUnservedKind() {
	b.stored(ledger).SetAPIVersion("example.net/v1")
	b.ends(b.try(), outcome.Refused, "serves no Ledger of example.net/v1; install its definition")
	b.Partial = true
	b.restore("Objects:4 Volumes:2")
	b.says(b.json(dataClaim), `!"ownerReferences"`)
	b.Partial = false
	b.define("example.net")
	b.restore("Objects:1 ")
	b.says(b.json("example.net/v1 Ledger orders"), "1 2 3")
}

func (b *bench) overwritesNothing() {
	b.apply("script", bareNamespace)
	b.apply("script", "{apiVersion: v1, kind: ConfigMap, metadata: {name: orders}, data: {records: newer}}")
	b.apply("script", "{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, automountServiceAccountToken: false}")
	b.claim("data", "Delete")
	all := func() string { return b.json(orders) + b.json(dataClaim) + b.json("v1 ServiceAccount default") }
	before := all()
	b.says(b.plan(), "are not changed: ConfigMap orders", "--claim data --point monday", "labels back: team=red")
	b.restore("Objects:2 Volumes:1")
	b.says(all(), before)
	b.remove(dataClaim)
	b.awaitRelease()
	b.restore("Objects:1 Volumes:1")
	b.says(b.volumeOf(dataClaim), "copy-of-data")
}

func (b *bench) leavesItsOwnToUp() {
	b.apply(kube.Manager, "{apiVersion: v1, kind: Namespace, metadata: {name: NAME, labels: {team: red}}}")
	for _, name := range []string{orders, dataClaim} {
		managers := b.stored(name).GetManagedFields()
		managers[slices.IndexFunc(managers, func(m metav1.ManagedFieldsEntry) bool { return m.Manager == "helm" })].Manager = kube.Manager
		b.stored(name).SetManagedFields(managers)
	}
	b.says(b.plan(), "current file: ConfigMap orders\n")
	b.restore("Volumes:2")
	b.lacks(orders)
	b.says(b.json("v1 ServiceAccount default"), "registry")
}

func (b *bench) waitsForDeletion() {
	b.restore()
	b.edit(keptClaim, "metadata: {finalizers: [example.org/hold]}")
	b.remove(keptClaim)
	b.ends(b.try(), outcome.Refused, "PersistentVolumeClaim kept is still being deleted")
	b.edit(keptClaim, "metadata: {finalizers: null}")
	b.await("v1 PersistentVolume "+b.name+"-kept", "Released")
	b.restore("Objects:1 Volumes:1")
	b.isWhole()
}

// meetsQuota has the cluster refuse all objects of one resource.
func (b *bench) meetsQuota(resource, words string) {
	b.apply("script", bareNamespace)
	none := `{"` + resource + `": "0", "secrets": "0"}`
	b.apply("script", "{apiVersion: v1, kind: ResourceQuota, metadata: {name: none}, spec: {hard: "+none+"}}")
	succeed(b.t, b.api.Patch(b.alive, "/api/v1/namespaces/"+b.name+"/resourcequotas/none/status",
		json.RawMessage(`{"status": {"hard": `+none+`, "used": `+none+`}}`)))
	holds := func() bool {
		return b.tryApply(kube.Applying{Try: true}, "{apiVersion: v1, kind: Secret, metadata: {name: probe}}") != nil
	}
	b.until(holds)
	code := outcome.Failed
	if resource == "persistentvolumeclaims" { // those are tried before any change
		code = outcome.Refused
	}
	b.ends(b.try(), code, words, "exceeded quota", "--partial")
	b.lacks(ledger)
	b.Partial = true
	b.restore("exceeded quota")

	b.edit("v1 ResourceQuota none", "spec: {hard: null}")
	succeed(b.t, b.api.Patch(b.alive, "/api/v1/namespaces/"+b.name+"/resourcequotas/none/status", json.RawMessage(`{"status": {"hard": null}}`)))
	b.until(func() bool { return !holds() })
	b.Partial = false
	b.restore("Refused:[]")
	b.says(b.json(orders)+b.json(ledger)+b.volumeOf(dataClaim), "copy-of-data")
	if len(b.bought) != 1 {
		b.t.Errorf("the new volumes are %+v", b.bought)
	}
}

func (b *bench) noticesAnotherClaim() {
	b.kill("after POST /api/v1/namespaces")
	s := must(b.look())(b.t)
	b.claim("data", "Delete")
	b.ends(b.carryOut(s), outcome.Failed, "data does not have its old data", "run the command again")
	b.lacks(ledger)
	for _, name := range []string{dataClaim, "v1 PersistentVolume " + b.name + "-data"} {
		b.remove(name)
		b.awaitGone(name)
	}
	b.restore()
	b.isWhole()
}

func (b *bench) takesNoVolumeFromOthers() {
	volume := "v1 PersistentVolume " + b.name + "-kept"
	s := must(b.look())(b.t)
	b.edit(volume, "spec: {claimRef: {namespace: neighbour}}")
	b.ends(b.carryOut(s), outcome.Failed, "cannot get its retained volume", "again")
	b.restore("Volumes:2")
	b.says(b.volumeOf(keptClaim), "copy-of-kept")
	b.says(b.json(volume), "neighbour")
}

func (b *bench) keepsWhatAnotherPointGave() {
	b.kill("before POST /api/v1/namespaces/NAME/configmaps")
	for i := range b.point.Volumes {
		b.point.Volumes[i].SnapshotID = "older"
	}
	b.says(b.plan(), "keep their current volumes: data;")
	b.restore()
	b.isWhole()
}

func (b *bench) countsWhatIsThere() {
	s := must(b.look())(b.t)
	succeed(b.t, b.carryOut(s))
	b.remove(dataClaim)
	b.says(fmt.Sprintf("%+v", s.ReadBack(b.t.Context())), "Objects:4 Volumes:1", "Gone:[PersistentVolumeClaim data]")
	b.says(fmt.Sprint(s.ReadBack(b.t.Context()).Failure()), "gone again: PersistentVolumeClaim data")
}

func (b *bench) prefersANamedPoint() {
	b.FromPoint = true
	b.kill("before buy a volume")
	b.FromPoint = false // the next run does not name it again
	b.restore("--claim kept --volume " + b.name + "-kept")
	b.says(b.volumeOf(keptClaim), "copy-of-kept")
	b.says(b.json("v1 PersistentVolume "+b.name+"-kept"), "Released")
}
