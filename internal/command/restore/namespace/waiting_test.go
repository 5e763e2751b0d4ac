//go:build cluster || soak

package namespace

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/transport"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

func (c *cluster) keepsDeletedVolumes(t *testing.T) {
	space{c, t, "probe"}.installPolicies()

	cases := map[string]func(space){"acme": space.holdsOnlyOldVolumesOfATenant, "pod": space.limitsThePod}
	for n := 1; n <= 3; n++ {
		kill := fmt.Sprint("after change ", n)
		cases[fmt.Sprint("held-", n)] = func(s space) { s.givesBack(kill, false) }
		cases[fmt.Sprint("terminating-", n)] = func(s space) { s.givesBack(kill, true) }
		cases[fmt.Sprint("with-namespace-", n)] = func(s space) { s.givesBackWithNamespace(kill) }
	}

	var running sync.WaitGroup
	for name, test := range cases {
		running.Go(func() { t.Run(name, func(t *testing.T) { test(space{c, t, name}) }) })
	}
	running.Wait()
}

func (s space) installPolicies() {
	e := &estate.Estate{Tenants: &estate.Tenants{Namespaces: []estate.Tenant{{Name: "acme"}}}}
	e.Scaleway.Zones = []string{"fr-par-1"}
	e.Addons.Storage = estate.Storage{Enabled: new(true), KeepDeleted: "168h"}
	e.Maintenance.InCluster = true
	for _, o := range must(profile.Objects(e, estate.StorageName, profile.Facts{}))(s.t) {
		if strings.HasPrefix(o.GetKind(), "ValidatingAdmissionPolicy") {
			must(s.api.Apply(s.alive, o, kube.Applying{}))(s.t)
		}
	}

	s.volume("data", "", "Delete")
	s.until(func() bool {
		return s.tryRelease(s.name+"-data", 0) != nil && s.tryAsPod(`{"metadata": {"labels": {"a": "b"}}}`) != nil
	})
}

func (s space) volumeOfData() string { return "v1 PersistentVolume " + s.name + "-data" }

// tryRelease asks whether Kubernetes could release the volume after some time.
func (s space) tryRelease(volume string, after time.Duration) error {
	change := fmt.Sprintf(`{"status": {"phase": "Released", "lastPhaseTransitionTime": %q}}`, time.Now().Add(after).Format(time.RFC3339))
	return s.api.TryPatch(s.alive, "/api/v1/persistentvolumes/"+volume+"/status", json.RawMessage(change), nil)
}

func (s space) asPod() *kube.Client {
	who := transport.ImpersonationConfig{UserName: "system:serviceaccount:kube-system:bastide-maintain"}
	return must(kube.New(s.address, transport.NewImpersonatingRoundTripper(who, s.transport), time.Hour))(s.t)
}

func (s space) tryAsPod(change string) error {
	return s.asPod().TryPatch(s.alive, "/api/v1/persistentvolumes/"+s.name+"-data", json.RawMessage(change), nil)
}

func (s space) waiting() reclaim.Waiting {
	s.t.Helper()
	volumes, _, err := reclaim.List(s.alive, s.api)
	succeed(s.t, err)
	for _, w := range reclaim.WaitingIn(volumes) {
		if w.Claim() == s.name+"/data" {
			return w
		}
	}
	s.t.Fatal("the volume does not wait: " + s.json(s.volumeOfData()))
	return reclaim.Waiting{}
}

func (s space) deleteBoundClaim() {
	s.apply("helm", bareNamespace)
	s.claim("data", "Delete")
	s.remove(dataClaim)
	s.awaitGone(dataClaim)
}

func (s space) holdsOnlyOldVolumesOfATenant() {
	s.deleteBoundClaim()
	s.says(fmt.Sprint(s.tryRelease(s.name+"-data", 0)), "keepDeleted keeps this volume") // a person has written that one

	const provisioned = "pvc-00000000-0000-4000-8000-000000000000"
	v := reclaim.Copy(s.waiting().PersistentVolume, provisioned)
	v.Spec.ClaimRef.UID = ""
	succeed(s.t, s.api.Post(s.alive, "/api/v1/persistentvolumes", v))
	s.says(fmt.Sprint(s.tryRelease(provisioned, 25*time.Hour)), "keepDeleted keeps this volume")
	succeed(s.t, s.tryRelease(provisioned, 23*time.Hour))

	s.edit("v1 PersistentVolume "+provisioned, "spec: {claimRef: {uid: deleted}}")
	s.await("v1 PersistentVolume "+provisioned, `"phase":"Released"`)
	s.says(fmt.Sprint(must(reclaim.ReadSettings(s.alive, s.api))(s.t)), "168h", "acme:0")
}

func (s space) limitsThePod() {
	s.deleteBoundClaim()
	for _, change := range []string{`{"spec": {"claimRef": null}}`, `{"spec": {"claimRef": {"namespace": "other"}}}`,
		`{"spec": {"mountOptions": ["ro"]}}`, `{"metadata": {"finalizers": null}}`, `{"metadata": {"annotations": {"a": "b"}}}`} {
		s.says(fmt.Sprint(s.tryAsPod(change)), "may only mark or discard")
	}

	held := s.waiting()
	s.edit(s.volumeOfData(), "metadata: {finalizers: [example.org/provisioner]}") // that is no conflict
	succeed(s.t, held.Date(s.alive, s.asPod(), time.Now(), reclaim.Settings{Period: time.Hour}))
	s.await(s.volumeOfData(), `"phase":"Released"`)
	succeed(s.t, s.waiting().BeginNeed(s.alive, s.asPod()))
	succeed(s.t, s.waiting().EndNeed(s.alive, s.asPod(), time.Now()))
	s.says(s.json(s.volumeOfData()), "Z,was-needed")
	const deletion = `{"spec": {"persistentVolumeReclaimPolicy": "Delete"}}`
	succeed(s.t, s.tryAsPod(deletion))

	outdated := s.waiting()
	for _, kept := range []string{"bastide/keep-for: forever", "bastide/keep-for: null, bastide/deleted-claim: null"} {
		s.edit(s.volumeOfData(), "metadata: {annotations: {"+kept+"}}")
		s.says(fmt.Sprint(s.tryAsPod(deletion)), "may not change a retained volume")
	}
	s.says(fmt.Sprint(outdated.Discard(s.alive, s.api)), "the object has been modified")
}

func (s space) givesBack(kill string, volumeDeleted bool) {
	s.deleteBoundClaim()
	if volumeDeleted {
		s.remove(s.volumeOfData())
		succeed(s.t, s.waiting().Date(s.alive, s.asPod(), time.Now(), reclaim.Settings{Period: time.Hour}))
	}

	w := &swapper{bench: s.bench(nil)}
	w.swap = Swap{Namespace: s.name, Wishes: []Wish{{Claim: "data", Volume: s.waiting().Name}},
		Deleted: func(context.Context, string) (bool, error) { return false, nil }}
	w.killAt = kill
	w.runUntilKilled()

	w.killAt = ""
	must(w.run())(s.t)
	w.says(w.volumeOf(dataClaim), "fr-par-2/old-data", `Policy":"Delete"`, "!deleted-claim", "!deletionTimestamp")
	if volumeDeleted {
		s.awaitGone(s.volumeOfData())
	}
}

func (s space) givesBackWithNamespace(kill string) {
	s.volume("data", "deleted", "Delete")
	succeed(s.t, s.waiting().Mark(s.alive, s.api))
	s.await(s.volumeOfData(), `"phase":"Released"`)

	b := s.bench(Bare(s.name))
	b.react = func() { // the driver would delete it
		if v := asVolume(s.get(s.volumeOfData())); reclaim.StateOf(v) == reclaim.Deleting {
			s.t.Errorf("the volume is lost after %q", b.changes)
		}
	}
	succeed(s.t, b.Content.UseVolumes(s.alive, s.api, []string{s.name + "-data"}, []string{"data"}))
	b.kill(kill)

	b.Content = Bare(s.name)
	succeed(s.t, b.Content.UseVolumes(s.alive, s.api, must(Unfinished(s.alive, s.api, s.name))(s.t).Volumes, nil))
	b.restore("Volumes:1")
	b.says(b.volumeOf(dataClaim), "fr-par-2/old-data", `Policy":"Delete"`, "!bastide/")
}
