package points

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/backup/loss"
	"bastide/internal/estate"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
)

// killed takes a point, and lets no call out after the nth that changes something. It says whether there were so many.
func (w *world) killed(nth int) bool {
	ctx, kill := context.WithCancel(w.Context())
	defer kill()
	var one sync.Mutex
	_, err := w.keeper(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			one.Lock()
			defer one.Unlock()
			if ctx.Err() != nil { // the run would repeat its cleaning up after an error
				return &http.Response{StatusCode: http.StatusNoContent, Header: http.Header{}, Body: http.NoBody, Request: r}, nil
			}
			if r.Method != http.MethodGet && r.Method != http.MethodHead {
				nth--
				if nth == 0 {
					defer kill()
				}
			}
			return next.RoundTrip(r)
		})
	}).Take(ctx)
	if ctx.Err() == nil {
		w.must(err)
	}
	return ctx.Err() != nil
}

func TestKilledAtEveryChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 2)
	w.take()
	nth := 1
	for ; w.killed(nth); nth++ {
		if all := w.list(); len(all.In(Whole)) == 0 || len(all.In(Broken, Partial)) > 0 {
			t.Fatalf("after change %d: %+v", nth, all)
		}
		w.take()
		w.want(2, Whole)
	}
	if nth < 13 {
		t.Errorf("taking and pruning made only %d changes", nth-1)
	}
}

func TestALostAnswerDoublesNoSnapshot(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 2)
	_, err := w.keeper(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			res, err := next.RoundTrip(r)
			if err == nil && r.Method == http.MethodPost && r.URL.Path == blocks+"/snapshots" && res.StatusCode == http.StatusOK {
				_ = res.Body.Close()
				res.Body = io.NopCloser(strings.NewReader("{}"))
			}
			return res, err
		})
	}).Take(t.Context())
	w.must(err)
	w.want(2, Whole)
}

func TestAPointOutlivesTheLossOfAZone(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 1)
	w.claim("far", reclaim.Driver, "fr-par-2/"+w.volumeIn("fr-par-2"))
	first := w.take()
	w.lostZones = []string{"fr-par-2"}
	if p := w.take(); !strings.Contains(p.Why, "fr-par-2 was declared lost") {
		t.Errorf("the next point is %s: %s", p.State, p.Why)
	}
	w.want(2, Unreachable, Partial)
	if old := w.list().Outdated(estate.Retention{Keep: 1}); len(old) > 0 {
		t.Errorf("outdated: %+v", old)
	}
	w.lostZones = nil
	if p, err := w.list().Find(first.ID); p.State != Whole {
		t.Errorf("with its zone, the point is %s: %v", p.State, err)
	}
}

func TestAMissingBucketHasNoEarlierVersions(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 1)
	p := w.take()
	k := w.keeper()
	w.must(k.bucket.Remove(t.Context()))

	if hidden, err := k.bucket.HiddenOriginals(t.Context(), p.Point); len(hidden) > 0 || err != nil {
		t.Errorf("the earlier versions are %v, %v", hidden, err)
	}
}

func TestWhatAPointLeavesOut(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 0)
	w.claim("zoneless", reclaim.Driver, w.volume())
	w.claim("local", "", "")
	w.object("PersistentVolumeClaim", "other", `"spec": {"volumeName": "zoneless"}, "status": {"phase": "Bound"}`)
	w.object("PersistentVolumeClaim", "pending", `"spec": {}`)
	if p := w.take(); len(p.LeftOut) != 3 || p.Size() != 10e9 || p.Volumes[0].IOPS != 5000 || p.Window() == 0 {
		t.Errorf("%+v", p)
	}
	gone := w.claim("gone", reclaim.Driver, "fr-par-1/"+project)
	if p := w.take(); !strings.Contains(p.Why, "shop/gone (Scaleway has no volume") {
		t.Errorf("%+v", p)
	}
	w.want(2, Whole, Partial)
	gone.SetAnnotations(map[string]string{"bastide/backup": "false"})
	w.take()
	w.want(1, Whole)
}

func TestPruningSparesWhatARestoreNeeds(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 1)
	first := w.take()
	bucket := w.keeper().bucket
	w.must(bucket.SetIntent(t.Context(), store.Intent{Newest: true, Token: "t"}))
	w.take()
	w.want(2, Whole, Whole)
	etcd, err := bucket.Snapshots(t.Context())
	if old := store.Outdated(etcd, store.Keep{Last: 1}); err != nil || len(old) > 0 {
		t.Errorf("the retention of etcd deletes %v: %v", old, err)
	}
	part := store.PartRestore{Database: store.PointDatabase{Name: "app"}, Stage: store.Replacing, Point: first.ID, Undo: w.list()[1].ID}
	w.must(bucket.SetPart(t.Context(), part))
	w.must(bucket.SetIntent(t.Context(), store.Intent{}))
	w.take()
	w.take()
	w.want(3, Whole, Whole, Whole)
	w.must(bucket.RemovePart(t.Context(), part))
	shop := w.object("Namespace", "shop", `"spec": {}`)
	shop.SetAnnotations(map[string]string{loss.RestoringMark: `{"taken": "` + first.ID + `"}`})
	w.take()
	w.want(2, Whole, Whole)
	_, err = w.list().Find(first.ID)
	w.must(err)
	shop.SetAnnotations(nil)
	w.take()
	w.want(1, Whole)
}

func TestTheLastCopyOfADeletedClaimStaysForItsTime(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 2)
	w.take() // the first point of a period stays anyway
	k := w.keeper()
	k.estate.Backup.Points.Every = "24h"
	_, err := k.Take(t.Context())
	w.must(err)
	w.objects = w.objects[:len(w.objects)-2] // a claim and its volume
	for range 2 {
		_, err := k.Take(t.Context())
		w.must(err)
		w.want(5, Whole, Whole, Whole)
	}
	w.take() // without a period, its time is over
	w.want(1, Whole)
}

func TestBrokenPoints(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 2)
	k := w.keeper()
	w.must(k.snapshots.Delete(t.Context(), w.take().parts[:1]))
	w.want(1, Broken)
	w.take()
	w.must(k.bucket.ClearSnapshots(t.Context()))
	w.want(2, Broken)

	// Without a readable record, only the user deletes a point.
	damaged := w.take()
	w.must(k.bucket.KeepPoint(t.Context(), store.Point{ID: damaged.ID}))
	w.take()
	w.want(4, Broken, Whole)
	w.must(k.bucket.RemovePoint(t.Context(), damaged.Point))
	w.take()
	w.want(4, Broken, Whole)
	w.must(k.Remove(t.Context(), w.list().In(Broken)[0]))
	w.want(2, Whole)
}

func TestAFullQuotaIsNamed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 0)
	k := w.keeper()
	var warned string
	k.warn = func(all []string) { warned = strings.Join(all, "") }
	err := k.fits(t.Context(), slices.Repeat([]store.PointVolume{{Zone: "fr-par-1"}}, 100_000))
	if !strings.Contains(warned, "the restore point creates 100") {
		t.Error(warned, err)
	}
}

func TestAPlanPricesPoints(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 2)
	p := w.take()
	inv, err := w.keeper().snapshots.Cloud.Inventory(t.Context())
	w.must(err)
	g := &blueprint.Graph{Estate: "staging", Points: 3}
	live := inv.Live(g)
	bill := price.Make(g, &live, price.Table())
	if p.Monthly == 0 || bill.After().Month != p.Monthly || len(live.Strays) > 0 || !strings.Contains(strings.Join(bill.Notes, ""), "includes 0.6") {
		t.Errorf("%+v", bill)
	}
}

// history has a letter for each point, the newest last: whole, partial, broken, an undo point, or whole with only
// etcd, volumes or databases. A point comes a day after the one before, or a minute if its letter is a capital.
func history(letters string) (l List) {
	at := time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC)
	for i, letter := range strings.ToLower(letters) {
		gap := time.Minute
		if rune(letters[i]) == letter {
			gap = 24 * time.Hour
		}
		at = at.Add(gap)
		p := Point{State: cmp.Or(map[rune]State{'p': Partial, 'b': Broken}[letter], Whole)}
		p.ID = string(rune('0' + i))
		p.Written = at
		if letter != 'e' && letter != 'd' {
			p.Volumes = make([]store.PointVolume, 1)
		}
		if letter != 'e' && letter != 'v' {
			p.Databases = make([]store.PointDatabase, 1)
		}
		if letter == 'u' {
			p.Undoes.Point = "0"
		}
		l = append(l, p)
	}
	return l
}

func TestRetention(t *testing.T) {
	two := estate.Points{Every: "24h", Keep: 2}
	tiers := estate.Points{Every: "24h", Keep: 1, Daily: 3, Weekly: 1}
	for rule, c := range map[string]struct {
		file estate.Points
		gone map[string]string
	}{
		"the newest stay":                  {two, map[string]string{"": "", "ww": "", "wwww": "10", "epbww": "210"}},
		"none pushes out a better one":     {two, map[string]string{"wpppp": "21", "wwbbb": "2", "pbbb": "1"}},
		"each kind of data counts alone":   {two, map[string]string{"wweee": "2", "wddd": "1", "wvvv": "1"}},
		"undo points use no place":         {two, map[string]string{"wwUW": "", "wuuw": "1", "wWUUW": ""}},
		"undo points stay for their time":  {two, map[string]string{"wUUUwW": "", "wUww": "10"}},
		"requests spare scheduled points":  {two, map[string]string{"wwWWWW": "32"}},
		"the first of a day or week stays": {tiers, map[string]string{"wwwwWwwWww": "754210"}}, // 3 is a Monday
		"partial points have tiers":        {tiers, map[string]string{"pppppppp": "4210"}},
		"a failed retry is remembered":     {estate.Points{Every: "24h", Keep: 1}, map[string]string{"wPP": ""}},
	} {
		for letters, want := range c.gone {
			var have strings.Builder
			for _, p := range history(letters).Outdated(c.file.Retention()) {
				have.WriteString(p.ID)
			}
			if have.String() != want {
				t.Errorf("%s: of %s, %q go, want %q", rule, letters, &have, want)
			}
		}
	}
}

func TestThePriceCountsWhatStays(t *testing.T) {
	for _, file := range []estate.Points{
		{Every: "24h", Keep: 3}, {Every: "24h", Keep: 3, Daily: 4, Weekly: 3}, {Every: "24h", Keep: 15, Daily: 2, Weekly: 4},
		{Every: "6h", Keep: 3, Daily: 7, Weekly: 2}, {Every: "6h", Keep: 9, Daily: 4}, {Every: "12h", Keep: 1, Weekly: 2},
	} {
		all := history("w")
		most := 0
		for range 200 {
			p := all[len(all)-1]
			p.Written = p.Written.Add(file.Period())
			p.ID = p.Written.String()
			all = append(all, p)
			for _, old := range all.Outdated(file.Retention()) {
				all = slices.DeleteFunc(all, func(p Point) bool { return p.ID == old.ID })
			}
			most = max(most, len(all))
		}
		if priced := file.Retention().Count(); most != priced {
			t.Errorf("%+v keeps %d points, and the price is that of %d", file, most, priced)
		}
	}
}

func TestSchedule(t *testing.T) {
	for letters, want := range map[string]int{"": 0, "b": 0, "w": 24, "wp": 25, "wpp": 72, "wu": 24} {
		first := history("w")[0].Written
		hours := 0
		for !history(letters).Due(first.Add(time.Duration(hours)*time.Hour), 24*time.Hour) {
			hours++
		}
		if hours != want {
			t.Errorf("after %q, a point is due %d hours after the first, want %d", letters, hours, want)
		}
	}
}

// BenchmarkPointOfManyVolumes compares 50 volumes with 5, at Scaleway's speed and with 100 ms for each call.
func BenchmarkPointOfManyVolumes(b *testing.B) {
	distant := func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if err := api.Sleep(r.Context(), 100*time.Millisecond); err != nil {
				return nil, err
			}
			return next.RoundTrip(r)
		})
	}
	seconds := func(claims int) float64 {
		w := newWorld(b, 1, claims)
		w.pace = api.Pace{}
		begun := time.Now()
		p, err := w.keeper(distant).Take(b.Context())
		if err != nil || len(p.Volumes) != claims {
			b.Fatal(p.Why, err)
		}
		return time.Since(begun).Seconds()
	}
	for b.Loop() {
		few := seconds(5)
		many := seconds(50)
		b.ReportMetric(few, "s/5-volumes")
		b.ReportMetric(many, "s/50-volumes")
		if many > 1.5*few {
			b.Errorf("50 volumes take %.2f times as long as 5", many/few)
		}
	}
}

func TestAnUndoLacksOnlyWhatExistsAndIsReplaced(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 0)
	excluded := w.claim("excluded-since", reclaim.Driver, "fr-par-1/"+w.volume())
	restored := Replaced{Point: w.take().Point, Etcd: true}
	restored.LeftOut = []store.LeftOut{{Namespace: "shop", Claim: "stays"}}
	excluded.SetAnnotations(map[string]string{backupAnnotation: "false"})
	w.claim("stays", reclaim.Driver, "fr-par-1/"+w.volume())
	w.claim("newer", reclaim.Driver, "fr-par-1/"+w.volume())
	w.claim("gone", reclaim.Driver, "fr-par-1/"+project)
	w.call("POST", "/sim/faults", `http: [{method: POST, path: "/block/*/zones/*/snapshots", status: 403}]`)
	k := w.keeper()
	undo, err := k.TakeUndo(t.Context(), fakeDatabase{w.objects, k.bucket}, restored.Point, "stop")
	w.must(err)
	if lacks := undo.Lacks(restored); len(lacks) != 2 || !strings.Contains(lacks[0], "excluded-since") || !strings.Contains(lacks[1], "newer") {
		t.Errorf("it lacks %q", lacks)
	}
	if lacks := undo.Lacks(Replaced{Point: restored.Point}); len(lacks) > 0 {
		t.Errorf("for one database, it lacks %q", lacks)
	}
}

func TestAnUndoWhoseDumpFailedIsNotOfferedForDeletion(t *testing.T) {
	undo := Point{State: Broken, parts: []scaleway.Item{{CloudID: "volume", Settled: true}}, Point: store.Point{ID: "undo",
		Undoes: store.Undo{Point: "earlier"}, Volumes: []store.PointVolume{{SnapshotID: "volume"}}, Databases: []store.PointDatabase{{BackupID: "bad"}}}}
	all := List{undo}
	if !undo.lostOnlyDatabases() || len(all.Reported(Broken)) != 1 || strings.Contains(undo.Problem().Advice.Text, "delete") {
		t.Error(undo.Problem())
	}
	if all = append(all, Point{State: Whole, Point: store.Point{Taken: time.Now()}}); len(all.Reported(Broken)) > 0 {
		t.Error("the advised point does not end the problem")
	}
}
