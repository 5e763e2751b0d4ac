package status

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
)

func hoursAgo(n time.Duration) time.Time { return time.Now().Add(-n * time.Hour) }

func copiesOf(all ...store.Point) *Copies {
	c := &Copies{Every: 24 * time.Hour}
	for _, p := range all {
		c.All = append(c.All, offsite.Copy{Point: p})
	}
	return c
}

func TestProblemsOfCopies(t *testing.T) {
	old := store.Point{Taken: hoursAgo(49)}
	begun := store.Point{Taken: hoursAgo(1), Unfinished: true}
	broken := store.Point{Taken: hoursAgo(2), Damaged: "a part is gone"}
	for i, c := range []struct {
		copies *Copies
		since  time.Time
		want   string
	}{
		{copiesOf(store.Point{Taken: hoursAgo(47)}), hoursAgo(99), ""},
		{copiesOf(old), hoursAgo(99), "the newest contains data"},
		{copiesOf(old), hoursAgo(1), ""},
		{copiesOf(old), time.Time{}, ""},
		{copiesOf(begun), hoursAgo(99), "has none"},
		{copiesOf(broken), hoursAgo(3), "a part is gone"},
		{copiesOf(broken, begun), hoursAgo(3), "a part is gone"},
		{&Copies{Unchecked: "no key"}, hoursAgo(99), ""},
	} {
		j := &judge{Status: &Status{VolumesSince: c.since, Points: &Points{Copies: c.copies}}}
		j.points(time.Now())
		have := ""
		for _, f := range j.findings {
			if f.Cause == problem.CopyLate {
				have += f.What
			}
		}
		if !strings.Contains(have, c.want) || (c.want == "" && have != "") {
			t.Errorf("%d: %q", i, have)
		}
	}
}

func TestAReplicaOutOfReachIsNotChecked(t *testing.T) {
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer silent.Close()
	const uuid = "11111111-1111-4111-8111-111111111111"
	e := &estate.Estate{Name: "shop", Backup: &estate.Backup{Volumes: true, Copies: &estate.Copies{}},
		Scaleway: estate.Scaleway{Project: uuid, Region: "fr-par", Zones: []string{"fr-par-1"}},
		Store:    estate.Store{Replica: &estate.Replica{Endpoint: silent.URL, Region: "eu-west-1", Bucket: "copies"}}}
	for key, want := range map[string]string{"": "missing or unusable", "replica-key": "did not answer"} {
		vars := map[string]string{"SCW_ACCESS_KEY": "SCWXXXXXXXXXXXXXXXXX", "SCW_SECRET_KEY": uuid, "HOME": t.TempDir(),
			"BASTIDE_REPLICA_ACCESS_KEY": key, "BASTIDE_REPLICA_SECRET_KEY": key}
		s := session.New(e, session.Config{LookupEnv: func(name string) (string, bool) { return vars[name], vars[name] != "" }})
		if have := readCopies(t.Context(), s, 20*time.Millisecond); !strings.Contains(have.Unchecked, want) || (have.Err == nil) != (key == "") {
			t.Errorf("have %+v, want %q", have, want)
		}
	}
}

func TestUncheckedCopiesAreNotSolved(t *testing.T) {
	for want, copies := range map[string]*Copies{
		"solved: " + subjectCopies: {},
		"healthy":                  {Unchecked: "no key"},
		"problem: could not check the off-site copies": {Unchecked: "no answer", Err: errors.New("503")},
	} {
		w := newWorld(t)
		w.Points = &Points{Copies: copies}
		watch := Watch{open: []problem.Problem{{Cause: problem.CopyLate, Subject: subjectCopies}}}
		if lines := watch.Next(Reading{At: time.Now(), Status: w.judge()}); !strings.HasPrefix(lines[0], want) {
			t.Errorf("watch says %q, want %q first", lines, want)
		}
	}
}

func TestWhatWouldComeBack(t *testing.T) {
	whole := store.Point{ID: "a", Taken: hoursAgo(25), Volumes: []store.PointVolume{{Namespace: "shop", Claim: "data"}},
		Databases: []store.PointDatabase{{Name: "app"}}, LeftOut: []store.LeftOut{{Namespace: "shop", Claim: "local"}}}
	partial := store.Point{ID: "b", LeftOut: []store.LeftOut{{Database: "app", Failed: true}}}
	undo := store.Point{ID: "c", Undoes: store.Undo{Point: "a"}}
	all := points.List{{Point: whole, State: points.Whole}, {Point: partial, State: points.Partial}, {Point: undo, State: points.Whole}}
	data := presentData{claims: []string{"shop/data", "shop/new"}, databases: []string{"app"}}
	const saved = "the newest complete one is 1d1h old, without shop/local, shop/new"
	const unsaved = ", although there is data in the database app, shop/data, shop/new"
	for want, p := range map[string]*Points{
		"not enabled in the file" + unsaved:                                              nil,
		"no complete one exists" + unsaved + "\noff-site copies: no complete one exists": {All: all[1:], Copies: copiesOf(partial)},

		saved + "\noff-site copies: not enabled in the file": {All: all},

		saved + "\noff-site copies: not checked, because x": {All: all, Copies: &Copies{Unchecked: "x"}},
		saved + "\noff-site copies: " + saved:               {All: all, Copies: copiesOf(whole, partial, undo, store.Point{Damaged: "x"})},
	} {
		if have := data.restorable(p).Line(); have != "restore points: "+want+"\n" {
			t.Errorf("have %q, want %q", have, want)
		}
	}
	if have := new(presentData).restorable(&Points{}); have != nil {
		t.Errorf("without data: %+v", have)
	}
}
