package loss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

const restored = "pvc-11111111-1111-5111-8111-111111111111"

var (
	data = Subject{"shop", "data-store-1"}
	app  = Subject{Name: "app"}
)

func day(n int) time.Time { return time.Date(2026, 1, n, 0, 0, 0, 0, time.UTC) }
func idOf(n int) string   { return day(n).Format(time.RFC3339) }

// daily has a point for each word, which is the claim's volume on that day. All have the database.
func daily(volumes string) (all []store.Point) {
	for i, name := range strings.Fields(volumes) {
		p := store.Point{ID: idOf(i + 1), Taken: day(i + 1), Databases: []store.PointDatabase{{Name: app.Name}}}
		switch name {
		case "unbound":
			p.LeftOut = []store.LeftOut{{Namespace: data.Namespace, Claim: data.Name, Why: "it is bound to no volume"}}
		case "opted-out":
			p.LeftOut = []store.LeftOut{{Namespace: data.Namespace, Claim: data.Name, Why: OptedOut}}
		default:
			p.Volumes = []store.PointVolume{{Namespace: data.Namespace, Claim: data.Name, Volume: name, VolumeID: "id-" + name}}
		}
		all = append(all, p)
	}
	return all
}

func wanting(c *Claim) Present {
	now := Present{Wants: func(Subject) bool { return true }}
	if c != nil {
		now.Claims = map[Subject]Claim{data: *c}
	}
	return now
}

func database(exists bool, emptied string) Present {
	return Present{Wants: Wishes{}.Wants, Databases: map[string]bool{app.Name: exists}, Emptied: map[string]string{app.Name: emptied}}
}

// brief is the kind of each loss, with the last day of each life.
func brief(all []Loss) (text string) {
	for _, l := range all {
		text += []string{"gone", "empty", "dead"}[l.Kind]
		for _, life := range l.Lives {
			text += fmt.Sprint(" ", life.Points[0].Taken.Day())
		}
	}
	return text
}

func TestWhatIsLost(t *testing.T) {
	for name, c := range map[string]struct {
		points string
		now    Present
		want   string
	}{
		"unchanged":                    {"a a", wanting(&Claim{Volume: "a"}), ""},
		"deleted":                      {"a a", wanting(nil), "gone 2"},
		"removed with its application": {"a a", Present{Wants: Wishes{}.Wants}, ""},
		"pending again":                {"a unbound", wanting(&Claim{}), "empty 1"},
		"empty again":                  {"a a", wanting(&Claim{Volume: "b", Since: day(3)}), "empty 2"},
		"empty in later points":        {"a b b", wanting(&Claim{Volume: "b", Since: day(2)}), "empty 1"},
		"lost twice":                   {"a b b", wanting(nil), "gone 3 1"},
		"restored":                     {"a b", wanting(&Claim{Volume: restored, Since: day(3)}), ""},
		"restored and lost":            {"a b " + restored, wanting(nil), "gone 3"},
		"whole point restored":         {"a b", wanting(&Claim{Volume: "a"}), ""},
		"and that point pruned":        {"b a", wanting(&Claim{Volume: "a", Since: day(0)}), ""},
		"and lost afterwards":          {"a b a", wanting(nil), "gone 3"},
		"old volume under a new name":  {"a", wanting(&Claim{Volume: "b", VolumeID: "id-a", Since: day(2)}), ""},
		"from a data source":           {"a", wanting(&Claim{Volume: "b", Since: day(2), Filled: true}), ""},
		"opted out":                    {"a", wanting(&Claim{OptedOut: true}), ""},
		"opted out and deleted":        {"a opted-out", wanting(nil), ""},
		"dead volume":                  {"a a", wanting(&Claim{Volume: "a", Dead: true}), "dead 2"},
		"dead right after a restore":   {"a", wanting(&Claim{Volume: restored, Dead: true}), "dead 1"},
		"database is there":            {"a a", database(true, ""), ""},
		"database is gone":             {"a a", database(false, ""), "gone 2"},
		"database was created again":   {"a a", database(true, idOf(1)), "empty 1"},
		"database was lost twice":      {"a a", database(false, idOf(1)), "gone 2 1"},
	} {
		found := Find(daily(c.points), c.now)
		if have := brief(found); have != c.want {
			t.Errorf("%s: have %q, want %q", name, have, c.want)
		}
		for _, l := range found {
			command := l.LetGo()
			key, value, _ := strings.Cut(command[len(command)-1], "=")
			c.now.LetGo = map[string]string{key: value}
			if have := brief(Find(daily(c.points), c.now)); have != "" {
				t.Errorf("%s: %s leaves %q", name, command, have)
			}
		}
	}
}

func TestLettingGoCoversNoLaterLoss(t *testing.T) {
	now := wanting(nil)
	now.LetGo = map[string]string{"shop.let-go.bastide/data-store-1": idOf(1)}
	if have := brief(Find(daily("a b"), now)); have != "gone 2" {
		t.Error(have)
	}
}

func TestEveryNameCanBeLetGo(t *testing.T) {
	for _, s := range []Subject{app, {Name: "app$"}, {"shop", strings.Repeat("a", 200)}} {
		if wrong := validation.IsQualifiedName(s.letGoKey()); len(wrong) > 0 {
			t.Error(s, wrong)
		}
	}
}

func TestWhoWantsAClaim(t *testing.T) {
	const pod = "spec: {volumes: [{persistentVolumeClaim: {claimName: data-store-1}}]}"
	const set = "kind: StatefulSet, spec: {volumeClaimTemplates: [{metadata: {name: data}}], "
	const operated = "apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: data-store}"
	objects := func(fields string) []*kube.Object {
		o := &kube.Object{}
		if err := yaml.Unmarshal([]byte("{"+fields+"}"), &o.Object); err != nil {
			t.Fatal(err)
		}
		o.SetNamespace("shop")
		if o.GetName() == "" {
			o.SetName("store")
		}
		return []*kube.Object{o}
	}
	for _, c := range []struct {
		cluster, file string
		want          bool
	}{
		{"kind: Pod, " + pod, "", true},
		{"kind: Pod, status: {phase: Succeeded}, " + pod, "", false},
		{"kind: Pod, metadata: {deletionTimestamp: '2026-01-01T00:00:00Z'}, " + pod, "", false},
		{"kind: Pod, metadata: {name: data}, spec: {volumes: [{name: store-1, ephemeral: {}}]}", "", false},
		{"kind: Deployment, spec: {template: {" + pod + "}}", "", true},
		{"kind: CronJob, spec: {jobTemplate: {spec: {template: {" + pod + "}}}}", "", true},
		{set + "replicas: 2}", "", true},
		{set + "ordinals: {start: 1}}", "", true},
		{set + "replicas: 1}", set + "replicas: 2}", false},
		{set + "replicas: 2, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}", "", false},
		{"", set + "replicas: 2}", true},
		{"", operated, true},
		{"kind: Pod, metadata: {labels: {cnpg.io/cluster: data-store, cnpg.io/instanceName: data-store-2}}", operated, false},
		{"", "kind: PersistentVolumeClaim, metadata: {name: data-store-1}", true},
	} {
		w := Wishes{Workloads: objects(c.cluster), File: objects(c.file)}
		if w.Wants(data) != c.want || w.Wants(Subject{"other", data.Name}) {
			t.Errorf("%+v", c)
		}
	}
}

type fakeEstate struct {
	now Present
	err error
}

func (e fakeEstate) Emptied(context.Context) (map[string]string, error) { return e.now.Emptied, nil }

func (e fakeEstate) Present(context.Context, map[string]string, []store.Point) (Present, error) {
	return e.now, e.err
}

func TestOnlyTheLastBackupOfLostDataStays(t *testing.T) {
	for name, c := range map[string]struct {
		estate fakeEstate
		stays  int
	}{
		"empty claim":    {fakeEstate{now: wanting(&Claim{Volume: "b", Since: day(3)})}, 2},
		"restored":       {fakeEstate{now: wanting(&Claim{Volume: restored})}, 0},
		"empty database": {fakeEstate{now: database(true, idOf(3))}, 3},
		"no answer":      {fakeEstate{err: errors.New("no answer")}, 2},
	} {
		g := NewGuard(t.Context(), c.estate, daily("a a b b"))
		for n := 1; n <= 3; n++ {
			if why := g.Keeps(idOf(n)); (why != "") != (n == c.stays) {
				t.Errorf("%s: day %d: %q", name, n, why)
			}
		}
	}
}

func TestTheRestoredPointStaysWhileItsClaimIsLost(t *testing.T) {
	for _, volumes := range []string{"a a a", "a " + restored + " " + restored} {
		points := daily(volumes)
		points[2].Undoes.Point = idOf(1)
		now := wanting(nil)
		now.Restored.Cluster = LastRestore{Point: idOf(1), At: day(3)}

		if NewGuard(t.Context(), fakeEstate{now: now}, points).Keeps(idOf(1)) == "" {
			t.Errorf("%s: the restored point may be pruned", volumes)
		}
	}
}

func TestTheLastBackupOfAnUnreadableVolumeIsKept(t *testing.T) {
	points := daily("a a")
	now := wanting(&Claim{Volume: "a", Denied: errors.New("403")})
	if found := Find(points, now); len(found) > 0 {
		t.Errorf("it is reported as lost: %v", found)
	}

	g := NewGuard(t.Context(), fakeEstate{now: now}, points)
	first := g.Keeps(idOf(1))
	if last := g.Keeps(idOf(2)); first != "" || !strings.Contains(last, "could not be checked: 403") {
		t.Errorf("the reasons to keep the points are %q and %q", first, last)
	}
}

func TestAnyPointOfAReturnedVolumeTellsItsAge(t *testing.T) {
	records := daily("empty returned returned")
	records[2].Volumes[0].Created = day(0)
	slices.Reverse(records)

	if lives := (Present{}).livesOf(data, records); len(lives) != 1 || lives[0].Volume != "returned" {
		t.Errorf("the returned volume passes for a successor: %+v", lives)
	}
}

func TestAReturnedVolumeTellsItsAgeIfNoPointDoes(t *testing.T) {
	var kept core.PersistentVolume
	kept.Name = "returned"
	kept.CreationTimestamp.Time = day(0)
	atScaleway := func(created time.Time) map[string]time.Time {
		return Reading{}.creations(&scaleway.Inventory{
			Items: []scaleway.Item{{Kind: blueprint.KindClusterVolume, CloudID: "id-returned", Created: created}}})
	}

	for name, c := range map[string]struct {
		created  map[string]time.Time
		original string
	}{
		"its PersistentVolume is kept": {Reading{Volumes: []core.PersistentVolume{kept}}.creations(nil), "returned"},
		"only Scaleway has it":         {atScaleway(day(0)), "returned"},
		"it really is a successor":     {atScaleway(day(2)), "first"},
	} {
		now := wanting(nil)
		now.Created = c.created
		if found := Find(daily("first returned returned"), now); len(found) != 1 || found[0].Original().Volume != c.original {
			t.Errorf("%s: want the loss of %q, got %+v", name, c.original, found)
		}
	}
}

func TestAClonedStandbyHasLostNothing(t *testing.T) {
	primary := Subject{data.Namespace, "data-store-2"}
	points := daily("old")
	points[0].Volumes = append(points[0].Volumes, store.PointVolume{Namespace: primary.Namespace, Claim: primary.Name, Volume: "first"})

	for name, c := range map[string]struct {
		primary Claim
		lost    bool
	}{
		"the primary has its volume": {Claim{Volume: "first"}, false},
		"it was restored before":     {Claim{Volume: restored, Since: day(2)}, false},
		"it was restored later":      {Claim{Volume: restored, Since: day(4)}, true},
		"it is new too":              {Claim{Volume: "second", Since: day(2)}, true},
		"its volume is deleted":      {Claim{Volume: "first", Dead: true}, true},
	} {
		now := wanting(&Claim{Volume: "new", VolumeID: "id-new", Since: day(3), Sources: []Subject{primary}})
		now.Claims[primary] = c.primary
		if lost := len(now.claim(data, points).Lives) > 0; lost != c.lost {
			t.Errorf("%s: lost is %t, want %t", name, lost, c.lost)
		}
	}
}

func TestInstancesThatWereClonedInTurnHaveLostNothing(t *testing.T) {
	other := Subject{data.Namespace, "data-store-2"}
	for nextToNew, lost := range map[string]bool{"first": false, "second": true} {
		points := daily("old new")
		for i, p := range points {
			volume := map[string]string{"old": "first", "new": nextToNew}[data.volumeIn(p).Volume]
			points[i].Volumes = append(p.Volumes, store.PointVolume{Namespace: other.Namespace, Claim: other.Name, Volume: volume})
		}

		now := wanting(&Claim{Volume: "new", VolumeID: "id-new", Since: day(3), Sources: []Subject{other}})
		now.Claims[other] = Claim{Volume: "second", Since: day(4), Sources: []Subject{data}}
		if found := Find(points, now); (len(found) > 0) != lost {
			t.Errorf("next to the %s volume: found %+v, want a loss: %t", nextToNew, found, lost)
		}
	}
}
