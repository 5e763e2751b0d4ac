//go:build cluster || soak

package namespace

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"bastide/internal/addons/object"
	"bastide/internal/outcome"
)

const (
	database = "postgresql.cnpg.io/v1 Cluster pg"
	template = "selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: a, image: a}]}}"
)

// goesOn judges a restore by the programs that read or apply its objects next.
func (c *cluster) goesOn(t *testing.T) {
	for _, kind := range []string{"Cluster.postgresql.cnpg.io", "Backup.postgresql.cnpg.io", "ScaledObject.keda.sh",
		"VolumeSnapshot.snapshot.storage.k8s.io"} {
		space{c, t, "default"}.defineWithStatus(kind)
	}
	cases := map[string]func(space){
		"running-operator": space.keepsARunningOwner,
		"order":            space.createsOwnersLast,
		"left-out":         space.leavesOutWhatWouldHarm,
		"paused":           space.runsAPausedDeployment,
		"fixed-fields":     space.keepsFixedFields,
		"taken-ports":      space.keepsFreePorts,
		"taken-name":       space.namesTheManifestToChange,
		"lost-source":      space.beginsEmptyWithoutSource,
		"refused-once":     space.asksAgain,
	}
	for kill := range 7 {
		cases[fmt.Sprint("slow-operator-", kill)] = func(s space) { s.letsOperatorAdopt(false, kill) }
		cases[fmt.Sprint("fast-operator-", kill)] = func(s space) { s.letsOperatorAdopt(true, kill) }
		cases[fmt.Sprint("pinned-claim-", kill)] = func(s space) { s.keepsAClaimsSpec(kill) }
	}
	var running sync.WaitGroup
	places := make(chan struct{}, 6)
	for name, test := range cases {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(name, func(t *testing.T) {
				s := space{c, t, name}
				s.apply("helm", bareNamespace)
				s.until(func() bool { return s.find("v1 ServiceAccount default") != nil })
				test(s)
			})
		})
	}
	running.Wait()
}

func (s space) defineWithStatus(name string) {
	kind, group, _ := strings.Cut(name, ".")
	s.apply("helm", fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
		metadata: {name: %[1]ss.%[2]s, annotations: {api-approved.kubernetes.io: unapproved}},
		spec: {group: %[2]s, scope: Namespaced, names: {kind: %[3]s, plural: %[1]ss}, versions: [{name: v1, served: true, storage: true,
		subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`,
		strings.ToLower(kind), group, kind))
	s.until(func() bool { _, err := s.api.URI(s.alive, s.object(group+"/v1 "+kind+" any")); return err == nil })
}

// add applies an object and returns its name.
func (s space) add(name, spec string) string {
	s.t.Helper()
	o := s.object(name)
	s.apply("helm", fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: %s}, spec: {%s}}", o.GetAPIVersion(), o.GetKind(), o.GetName(), spec))
	return name
}

func (s space) setStatus(name, key, value string) {
	uri := must(s.api.URI(s.alive, s.object(name)))(s.t)
	succeed(s.t, s.api.PatchAs(s.alive, "operator", uri+"/status", json.RawMessage(fmt.Sprintf(`{"status": {%q: %q}}`, key, value))))
}

func (s space) controlledBy(owner string) string {
	o := s.get(owner)
	return fmt.Sprintf("ownerReferences: [{apiVersion: %s, kind: %s, name: %s, uid: %s, controller: true}]",
		o.GetAPIVersion(), o.GetKind(), o.GetName(), o.GetUID())
}

func (s space) control(owner, dependent string) {
	s.edit(dependent, "metadata: {"+s.controlledBy(owner)+"}")
}

// lose takes a snapshot, and then deletes some objects.
func (s space) lose(names ...string) *bench {
	content := must(Read(s.snapshot(s.t), s.keys, "tuesday", s.name))(s.t)
	for _, name := range names {
		succeed(s.t, s.api.Delete(s.alive, must(s.api.URI(s.alive, s.object(name)))(s.t)+"?gracePeriodSeconds=0"))
		s.awaitGone(name)
	}
	if slices.Contains(names, dataClaim) {
		s.awaitRelease()
	}
	return s.bench(content)
}

// awaitRelease waits until Kubernetes has noticed the end of the claim data. Before that, its volume looks recoverable.
func (s space) awaitRelease() {
	s.awaitGone(dataClaim)
	s.until(func() bool {
		v := s.find(s.dataVolume())
		return v == nil || object.Text(v, "status", "phase") != "Bound"
	})
}

func (s space) dataVolume() string { return "v1 PersistentVolume " + s.name + "-data" }

func (s space) addDatabase() {
	s.setStatus(s.add(database, "instances: 1"), "targetPrimary", "data")
	s.claim("data", "Delete")
	s.control(database, dataClaim)
}

// operate does what CloudNativePG does: it writes a status first, and finds its primary only in a claim without owners.
func (s space) operate() {
	if o := s.find(database); o == nil || object.Text(o, "status", "targetPrimary") != "" {
		return
	}
	s.setStatus(database, "image", "postgres")
	if claim := s.find(dataClaim); claim != nil && len(claim.GetOwnerReferences()) == 0 {
		s.setStatus(database, "targetPrimary", "data")
		s.control(database, dataClaim)
	}
}

func (s space) letsOperatorAdopt(fast bool, kill int) {
	s.addDatabase()
	b := s.lose(dataClaim, database)
	s.says(b.plan(), "can adopt them: PersistentVolumeClaim data")
	if fast {
		b.react = s.operate
	}
	if kill > 0 {
		b.kill(fmt.Sprint("after change ", kill))
	}
	if s.find(database) != nil { // it has begun, and has not looked at the claims yet
		s.setStatus(database, "image", "postgres")
	}
	b.restore()
	s.operate()
	s.says(s.json(database), `"targetPrimary":"data"`)
	s.says(s.json(dataClaim), string(s.get(database).GetUID()), "!"+creator)
}

func (s space) keepsARunningOwner() {
	s.addDatabase()
	b := s.lose(dataClaim)
	s.says(b.plan(), "!adopt")
	b.kill("after POST /api/v1/namespaces/NAME/persistentvolumeclaims")
	s.says(s.json(dataClaim), `"uid":"`+string(s.get(database).GetUID()))
}

func (s space) createsOwnersLast() {
	all := []string{s.add("policy/v1 PodDisruptionBudget web", "minAvailable: 1"),
		s.add("apps/v1 StatefulSet web", "replicas: 0, "+template), s.add(ledger, "size: 1"), s.add(database, "instances: 1")}
	s.control(ledger, all[1])
	s.control(database, ledger)
	b := s.lose(all...)
	b.restore()
	b.createdInOrder("poddisruptionbudgets", "statefulsets", "ledgers", "clusters")
	s.says(s.json(all[1]), string(s.get(ledger).GetUID()))
}

func (s space) leavesOutWhatWouldHarm() {
	s.add(ledger, "size: 1")
	set := s.add("apps/v1 StatefulSet web", "replicas: 0, "+template+", volumeClaimTemplates: [{metadata: {name: d, "+s.controlledBy(ledger)+
		"}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1G}}}}]")
	s.control(ledger, set)
	s.claim("data", "Delete")
	s.own(set, dataClaim)
	scaler := s.add("autoscaling/v2 HorizontalPodAutoscaler web", "maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: web}")
	s.control(s.add("keda.sh/v1 ScaledObject web", ""), scaler)
	taken := s.add("snapshot.storage.k8s.io/v1 VolumeSnapshot taken", "source: {persistentVolumeClaimName: data}")
	imported := s.add("snapshot.storage.k8s.io/v1 VolumeSnapshot imported", "source: {volumeSnapshotContentName: b}")
	backup := s.add("postgresql.cnpg.io/v1 Backup nightly", "")
	s.setStatus(taken, "boundVolumeSnapshotContentName", "a")
	s.setStatus(imported, "boundVolumeSnapshotContentName", "b")
	s.setStatus(backup, "phase", "completed")
	b := s.lose(dataClaim, set, ledger, scaler, taken, imported, backup)
	s.says(b.plan(), "not taken again: ", "VolumeSnapshot taken", "Backup nightly")
	b.restore("Volumes:1")
	s.get(imported)
	for _, name := range []string{set, scaler, taken, backup} {
		s.lacks(name)
	}
}

func (s space) runsAPausedDeployment() {
	web := s.add("apps/v1 Deployment web", template)
	s.await(web, `"updatedReplicas":1`)
	s.edit(web, "spec: {paused: true}")
	b := s.lose(web)
	s.until(func() bool {
		return !strings.Contains(must(s.api.Text(s.alive, "/apis/apps/v1/namespaces/"+s.name+"/replicasets"))(s.t), "web-")
	})
	b.restore("Objects:2 ")
	if !s.t.Failed() {
		s.await(web, `"updatedReplicas":1`)
	}
}

func (s space) keepsFixedFields() {
	apply := func() []string {
		return []string{s.add("v1 Service fixed", "clusterIP: 10.0.0.9, ports: [{port: 80}]"),
			s.add("v1 Pod fixed", "nodeName: one, containers: [{name: a, image: a}]"),
			s.add("v1 PersistentVolumeClaim waiting", clone)}
	}
	placed := s.add("v1 Pod placed", "containers: [{name: a, image: a}]")
	succeed(s.t, s.api.Post(s.alive, "/api/v1/namespaces/"+s.name+"/pods/placed/binding",
		json.RawMessage(`{"metadata": {"name": "placed"}, "target": {"name": "two"}}`)))
	s.lose(append(apply(), placed)...).restore()
	apply()
	s.says(s.json(placed), "!nodeName")
}

func (s space) keepsFreePorts() {
	web := s.add("v1 Service web", `type: LoadBalancer, clusterIP: 10.0.0.10, externalTrafficPolicy: Local, healthCheckNodePort: 30013, ports: [
		{name: a, port: 80, nodePort: 30011}, {name: b, port: 53, nodePort: 30012}, {name: c, port: 53, protocol: UDP, nodePort: 30012}]`)
	b := s.lose(web)
	s.add("v1 Service other", "type: NodePort, clusterIP: 10.0.0.10, ports: [{name: a, port: 1, nodePort: 30012}, {name: b, port: 2, nodePort: 30013}]")
	b.restore("NewPorts:[web]")
	s.says(s.json(web), `"nodePort":30011`)
}

const clone = `accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 2G}},
	dataSource: {kind: PersistentVolumeClaim, name: gone}`

func (s space) losePinnedClaim(policy string) *bench {
	s.volume("data", "", policy)
	s.await(s.dataVolume(), "Available")
	s.await(s.add(dataClaim, clone+", volumeName: NAME-data"), `"Bound"`)
	return s.lose(dataClaim, s.dataVolume())
}

func (s space) keepsAClaimsSpec(kill int) {
	b := s.losePinnedClaim("Retain")
	b.FromPoint = true
	for i, v := range b.point.Volumes {
		b.point.Volumes[i].Volume = v.Namespace + "-" + v.Claim
	}
	if kill > 0 {
		b.kill(fmt.Sprint("after change ", kill))
	}
	b.restore("OtherData:[]")
	s.add(dataClaim, clone+", volumeName: NAME-data")
	s.says(b.volumeOf(dataClaim), "copy-of-data")
	if len(b.bought) != 1 {
		s.t.Errorf("the new volumes are %+v", b.bought)
	}
}

func (s space) namesTheManifestToChange() {
	b := s.losePinnedClaim("Delete")
	survey := must(b.look())(s.t)
	s.volume("data", "deleted", "Delete")
	s.await(s.dataVolume(), "Released") // until then, a restore could still rescue it
	b.ends(b.carryOut(survey), outcome.Failed, "something else has created one")
	b.kill("after POST " + "/api/v1/persistentvolumes")
	s.remove(s.dataVolume()) // the name is free again, but the claim has a volume by now
	s.awaitGone(s.dataVolume())
	s.says(b.plan(), "change volumeName in its manifest")
	b.restore()
	s.says(b.volumeOf(dataClaim), "copy-of-data")
	s.add(dataClaim, clone+", volumeName: "+volumeOf(s.get(dataClaim)))
}

func (s space) beginsEmptyWithoutSource() {
	b := s.losePinnedClaim("Delete")
	b.point.Volumes = nil
	s.says(b.plan(), "begins without its data source")
	b.restore("Empty:[data]")
	s.says(s.json(dataClaim), `!"dataSource"`)
}

// asksAgain has the cluster refuse a pod until a later stage, when an operator creates its ServiceAccount.
func (s space) asksAgain() {
	const account = "{apiVersion: v1, kind: ServiceAccount, metadata: {name: late}}"
	s.apply("operator", account)
	pod := s.add("v1 Pod single", "serviceAccountName: late, containers: [{name: a, image: a}]")
	s.own(s.add(ledger, "size: 1"), pod)
	s.remove("v1 ServiceAccount late")
	b := s.lose(pod, ledger)
	b.react = func() {
		if s.find(ledger) != nil {
			s.apply("operator", account)
		}
	}
	b.restore("Objects:2 ", "Refused:[]")
}
