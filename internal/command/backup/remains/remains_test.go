package remains

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

func record(namespace string) store.Point {
	return store.Point{ID: "p", Volumes: []store.PointVolume{{Namespace: namespace, Claim: "data", VolumeID: "id"}}}
}

func summary(all []Holder) string {
	var lines []string
	for _, h := range all {
		lines = append(lines, fmt.Sprint(h.Kind, " ", h.State, " ", h.Certain))
	}
	return strings.Join(lines, ", ")
}

func TestOnlyWhatIsShownToBeAnothersIsLeftOut(t *testing.T) {
	unfinished := []store.PointCopy{{Point: store.Point{ID: "p", Unfinished: true}}}
	orphan := []scaleway.Item{{Kind: blueprint.KindClusterVolume, CloudID: "id"}}
	pointOf := func(namespace string) points.List {
		return points.List{{Point: record(namespace), State: points.Broken}}
	}
	failed := store.Point{LeftOut: []store.LeftOut{{Namespace: "acme", Claim: "data", Failed: true}}}
	partial := points.List{{Point: failed, State: points.Partial}}
	unrecorded := func(name string) points.List {
		part := scaleway.Item{Kind: blueprint.KindClusterSnapshot, Name: name, CloudID: "snapshot",
			Spec: blueprint.Snapshot{}}
		return points.Compare(nil, nil, []scaleway.Item{part}, nil)
	}
	prefix := "staging-point-" + time.Time{}.Format("20060102-150405")

	var retained, available core.PersistentVolume
	retained.Spec.ClaimRef = &core.ObjectReference{Namespace: "acme"}
	retained.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimRetain
	retained.Status.Phase = core.VolumeReleased
	available.Spec.CSI = &core.CSIPersistentVolumeSource{Driver: "csi.scaleway.com"}
	var content snapshotContent
	content.Spec.Snapshot.Namespace = "acme"

	for name, c := range map[string]struct {
		facts facts
		want  string
	}{
		"a broken point":       {facts{points: pointOf("acme")}, "point broken true"},
		"a similar name":       {facts{points: pointOf("acme-2")}, ""},
		"a failed snapshot":    {facts{points: partial}, "point partial false"},
		"no record":            {facts{points: unrecorded(prefix + "-acme-data")}, "point broken false"},
		"no record, renamed":   {facts{points: unrecorded("mine")}, "point broken false"},
		"no record, another's": {facts{points: unrecorded(prefix + "-acme2-data")}, ""},

		"a copy":                  {facts{copies: []store.PointCopy{{Point: record("acme")}}}, "copy whole true"},
		"a begun copy":            {facts{copies: unfinished}, "copy unfinished false"},
		"a begun copy, another's": {facts{copies: unfinished, points: pointOf("other")}, ""},
		"a begun copy, its own": {facts{copies: unfinished, points: pointOf("acme")},
			"point broken true, copy unfinished false"},

		"a retained volume": {facts{volumes: []core.PersistentVolume{retained}}, "volume retained true"},
		"an unbound volume": {facts{volumes: []core.PersistentVolume{available}}, "volume available false"},
		"a VolumeSnapshot":  {facts{contents: []snapshotContent{content}}, "snapshot  true"},
		"an orphan":         {facts{atScaleway: orphan}, "volume orphaned false"},
		"an orphan, its own": {facts{atScaleway: orphan, points: pointOf("acme")},
			"point broken true, volume orphaned true"},
		"an orphan, moved": {facts{atScaleway: orphan, points: pointOf("other")}, "volume orphaned false"},
		"a staged file":    {facts{staged: true}, "staged  false"},
	} {
		c.facts.estate, c.facts.namespace = &estate.Estate{}, "acme"
		if got := summary(c.facts.report().Volumes); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestALostZoneIsNamed(t *testing.T) {
	f := facts{estate: &estate.Estate{Scaleway: estate.Scaleway{LostZones: []string{"fr-par-2"}}}, namespace: "acme"}
	if got := summary(f.report().Volumes); got != "zone lost false" {
		t.Errorf("got %q", got)
	}
}

func TestDumpsCountForANamespaceWithALogin(t *testing.T) {
	e := &estate.Estate{}
	e.Services.Postgres = &estate.Postgres{Users: []estate.DatabaseUser{
		{Name: "acme", Namespaces: []string{"acme"}, Privileges: map[string]string{"own": "all", "other": "none"}}}}
	p := store.Point{ID: "p", Databases: []store.PointDatabase{{Name: "own"}, {Name: "other"},
		{Name: "former", Privileges: map[string]string{"acme": "readwrite"}}}}
	f := facts{estate: e, namespace: "acme", points: points.List{{Point: p}}, copies: []store.PointCopy{{Point: p}}}

	if r := f.report(); len(r.Volumes) > 0 || len(r.Dumps) != 2 || r.Dumps[1].What != "2 databases (former, own)" {
		t.Errorf("with a login: %+v", r)
	}

	f.namespace = "shop"
	text, err := json.Marshal(f.report())
	for _, want := range []string{`"volumes":[],"dumps":[]`, "remain in etcd snapshots", "dumps are not listed"} {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("without a login, want %s: %s, %v", want, text, err)
		}
	}
}
