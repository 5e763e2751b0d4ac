package reclaim

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/kube"
)

func (f *fakeAPI) storage() *Storage {
	s, err := Read(f.t.Context(), f.client)
	noError(f.t, err)
	return s
}

func TestReadFailsWithoutTheClaims(t *testing.T) {
	f := newAPI(t)
	f.failures["GET "+"/api/v1/persistentvolumeclaims"] = http.StatusForbidden

	if _, err := Read(t.Context(), f.client); !apierrors.IsForbidden(err) {
		t.Errorf("got %v, want the refusal", err)
	}
}

func TestTerminatingIn(t *testing.T) {
	f := newAPI(t)
	f.bind(claimWith(terminating))
	f.bind(claimWith(func(c *core.PersistentVolumeClaim) { c.Name = "stays" }))
	s := f.storage()

	expect(t, "another namespace", fmt.Sprint(s.TerminatingIn(sets.New("other"))), "[]")
	expect(t, "its namespace", fmt.Sprint(s.TerminatingIn(sets.New("shop"))), "[shop/data]")
}

// references names ConfigMaps whose UID is their name.
func references(names string) (all []metav1.OwnerReference) {
	for name := range strings.FieldsSeq(names) {
		all = append(all, metav1.OwnerReference{APIVersion: "v1", Kind: "ConfigMap", Name: name, UID: types.UID(name)})
	}
	return all
}

func TestOwnedByFollowsOwnersUpwards(t *testing.T) {
	const configMaps = "/api/v1/namespaces/shop/configmaps"
	owned := func(name, owners string) metav1.Object {
		return &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, OwnerReferences: references(owners)}}
	}

	for name, c := range map[string]struct {
		appIn                string // the namespace of app, the object that is deleted
		ofClaim, ofNamespace string // their owners
		reader, want         bool
	}{
		"no owner":                        {appIn: "shop"},
		"the owner":                       {appIn: "shop", ofClaim: "app", want: true},
		"the second owner":                {appIn: "shop", ofClaim: "gone app", want: true},
		"the owner's owner":               {appIn: "shop", ofClaim: "child", want: true},
		"a missing owner":                 {appIn: "shop", ofClaim: "gone"},
		"a cycle":                         {appIn: "shop", ofClaim: "cycle"},
		"an unreadable owner":             {appIn: "shop", ofClaim: "hidden", want: true},
		"hidden from a reader":            {appIn: "shop", ofClaim: "hidden", reader: true},
		"in another namespace":            {appIn: "other", ofClaim: "hidden"},
		"cluster-wide and unrelated":      {},
		"a cluster-wide owner":            {ofClaim: "app", want: true},
		"the namespace's owner":           {ofNamespace: "app", want: true},
		"an invalid owner of a namespace": {appIn: "shop", ofNamespace: "app"},
	} {
		f := newAPI(t)
		f.bind(claimWith(func(data *core.PersistentVolumeClaim) { data.OwnerReferences = references(c.ofClaim) }))
		f.put("/api/v1/namespaces", owned("shop", c.ofNamespace))
		f.put(configMaps, owned("child", "app"))
		f.put(configMaps, owned("cycle", "cycle"))
		f.failures["GET "+configMaps+"/hidden"] = http.StatusForbidden
		if c.reader {
			f.client.AsReader()
		}

		app := &kube.Object{}
		app.SetUID("app")
		app.SetNamespace(c.appIn)
		s := f.storage()
		expect(t, name+": the claim goes with app", len(s.OwnedBy(t.Context(), app)) == 1, c.want)

		clear(f.calls)
		expect(t, name+": a second search finds the claim", len(s.OwnedBy(t.Context(), app)) == 1, c.want)
		expect(t, name+": calls of the second search", len(f.calls), 0)
	}
}

func TestScaledAway(t *testing.T) {
	f := newAPI(t)
	for _, name := range []string{"data-db-0", "data-db-1", "data-db-2", "data-db-old", "data-web-2", "7"} {
		f.bind(claimWith(func(c *core.PersistentVolumeClaim) { c.Name = name }))
	}

	type set = apps.StatefulSet
	for name, c := range map[string]struct {
		change func(*set)
		want   string
	}{
		"one replica by default": {func(*set) {}, "[shop/data-db-1 shop/data-db-2]"},
		"no replicas":            {func(s *set) { s.Spec.Replicas = new(int32(0)) }, "[shop/data-db-0 shop/data-db-1 shop/data-db-2]"},
		"all replicas":           {func(s *set) { s.Spec.Replicas = new(int32(3)) }, "[]"},
		"a later start":          {func(s *set) { s.Spec.Ordinals = &apps.StatefulSetOrdinals{Start: 1} }, "[shop/data-db-0 shop/data-db-2]"},
		"another namespace":      {func(s *set) { s.Namespace = "other" }, "[]"},
		"no retention policy":    {func(s *set) { s.Spec.PersistentVolumeClaimRetentionPolicy = nil }, "[]"},
		"it retains claims":      {func(s *set) { s.Spec.PersistentVolumeClaimRetentionPolicy.WhenScaled = "Retain" }, "[]"},
	} {
		db := &set{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db"}}
		db.Spec.VolumeClaimTemplates = []core.PersistentVolumeClaim{*claim()}
		db.Spec.PersistentVolumeClaimRetentionPolicy = &apps.StatefulSetPersistentVolumeClaimRetentionPolicy{WhenScaled: "Delete"}
		c.change(db)

		expect(t, name, fmt.Sprint(f.storage().ScaledAway(db)), c.want)
	}
}
