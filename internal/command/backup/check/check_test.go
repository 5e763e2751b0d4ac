package check

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/offsite"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

var (
	good    = judged("a", "it opens", nil)
	bad     = judged("b", "", dumps.ErrRejected)
	cut     = judged("c", "", errors.New("connection reset"))
	skipped = unchecked("d", "there is no instance", Points.Renew())
)

func day(n int) time.Time { return time.Date(2026, 12, n, 0, 0, 0, 0, time.UTC) }

func pointOf(n int) store.Point { return store.Point{ID: strconv.Itoa(n), Taken: day(n)} }

func TestTheWorstPartGivesTheExitCode(t *testing.T) {
	for want, parts := range map[outcome.Code][]Part{
		outcome.Done: {good}, outcome.Failed: {skipped, bad, cut, good}, outcome.Unknown: {good, skipped, good},
	} {
		r := resultOf(Points, pointOf(1), parts)
		if have := outcome.CodeOf(outcome.Begun(r.Err())); have != want || r.Aborted() {
			t.Errorf("exit code %d, want %d:\n%s", have, want, r.Text())
		}
	}
}

func TestTheScheduleFollowsTheVerdicts(t *testing.T) {
	var record store.Checks
	for _, step := range []struct {
		name           string
		today, point   int
		due            bool
		part           Part // of a check that is then done
		passed, failed string
	}{
		{"never checked", 1, 1, true, good, "1", ""},
		{"within the week", 7, 7, false, Part{}, "1", ""},
		{"the network fails", 8, 8, true, cut, "1", ""},
		{"that was no verdict", 9, 8, true, bad, "1", "8"},
		{"an older point passes by hand", 9, 7, false, good, "7", "8"},
		{"the bad one is not loaded again", 9, 8, false, Part{}, "7", "8"},
		{"a newer point is not proven", 10, 10, true, skipped, "7", "8"},
		{"nor is that loaded again", 11, 10, false, Part{}, "7", "8"},
		{"a newer point passes", 11, 11, true, good, "11", ""},
		{"weekly again", 12, 12, false, Part{}, "11", ""},
	} {
		now := day(step.today)
		if Due(record, pointOf(step.point), now, 168*time.Hour) != step.due || Paused(record, now) || Due(record, pointOf(step.point), now, 0) {
			t.Fatalf("%s: wrong schedule for %+v", step.name, record)
		}
		if step.part.Name != "" {
			record = remember(record, resultOf(Points, pointOf(step.point), []Part{step.part}), now)
		}
		if record.Passed.Point != step.passed || record.Failed.Point != step.failed || Paused(record, now) != step.part.aborted {
			t.Fatalf("%s: %+v", step.name, record)
		}
	}
}

func TestAnUndoPointIsCheckedOnlyByItsID(t *testing.T) {
	all := []offsite.Copy{{Point: pointOf(1)}, {Point: pointOf(2)}, {Point: pointOf(3)}, {Point: pointOf(4)}}
	all[2].Undoes.Point = "1"
	all[3].Unfinished = true
	for id, want := range map[string]string{"": "2", "3": "3", "4": "", "5": ""} {
		if have, err := Points.choose(all, id); have.ID != want || (err != nil) != (want == "") {
			t.Errorf("%q gives %q: %v", id, have.ID, err)
		}
	}
}

func TestVerdictsOnVolumes(t *testing.T) {
	listed := []scaleway.Item{{CloudID: "ready", Settled: true}, {CloudID: "locked"}}
	for v, want := range map[store.PointVolume]Verdict{
		{SnapshotID: "ready"}: Passed, {SnapshotID: "locked"}: Failed, {SnapshotID: "gone"}: Failed, {Zone: "fr-par-2"}: Unchecked,
	} {
		if have := judgeVolume(v, listed, []string{"fr-par-2"}); have.Verdict != want {
			t.Errorf("%+v: %+v", v, have)
		}
	}
}

func TestAPartialCopyDoesNotPass(t *testing.T) {
	for failed, want := range map[bool]Verdict{true: Failed, false: Passed} {
		c := checker{of: Copies}
		c.source.Copy.LeftOut = []store.LeftOut{{Namespace: "shop", Claim: "data", Failed: failed}}
		if r := resultOf(Copies, c.source.Copy.Point, append(c.lacks(), good)); r.Verdict != want {
			t.Error(r.Text())
		}
	}
}
