package cnpg

import (
	"fmt"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
)

func TestTheLatestPrimaryIsElected(t *testing.T) {
	read := func(state string, timeline int, checkpoint string) candidate {
		c, err := parseControlFile(fmt.Sprintf("Database system identifier:  7\nDatabase cluster state:  %s\nLatest checkpoint location:  %s\n"+
			"Latest checkpoint's TimeLineID:  %d\nLatest checkpoint's PrevTimeLineID:  99\n", state, checkpoint, timeline))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}

	inPoint := func(c candidate) candidate {
		c.fromPoint = true
		return c
	}

	for name, c := range map[string]struct{ winner, loser candidate }{
		"a clean shutdown":                {read("shut down", 2, "0/A0"), read("shut down in recovery", 2, "0/A0")},
		"a crash":                         {read("in crash recovery", 2, "0/A0"), read("in archive recovery", 2, "0/A0")},
		"a primary that had failed":       {read("shut down", 10, "0/A0"), read("in production", 9, "0/B0")},
		"the standby of its successor":    {read("shut down in recovery", 2, "0/A0"), read("in production", 1, "0/90")},
		"a standby that outlived a point": {read("shut down in recovery", 1, "0/A0"), inPoint(read("in production", 1, "0/A0"))},
		"a standby from before a point":   {inPoint(read("in production", 1, "1/0")), read("shut down in recovery", 1, "0/A0")},
		"only standbys":                   {read("shut down in recovery", 1, "0/100"), read("shut down in recovery", 1, "0/F0")},
	} {
		for _, all := range [][]candidate{{c.winner, c.loser}, {c.loser, c.winner}} {
			if got, err := latest(all); err != nil || got != c.winner {
				t.Errorf("%s: elected %+v (%v), want %+v", name, got, err, c.winner)
			}
		}
	}
}

func TestAnUnreadControlFileIsAnError(t *testing.T) {
	if c, err := parseControlFile("pg_controldata: error: could not open file: Permission denied"); err == nil {
		t.Errorf("read %+v, want an error", c)
	}
}

func TestVolumesOfTwoDatabasesHaveNoPrimary(t *testing.T) {
	if c, err := latest([]candidate{{system: "1"}, {system: "2", wasPrimary: true}}); err == nil {
		t.Errorf("elected %+v, want an error", c)
	}
}

func TestAStandbyIsFarBehindBeyondTheKeptLog(t *testing.T) {
	for replayed, want := range map[int]bool{1: true, 2: false} {
		if got := (candidate{timeline: 1, replayed: replayed}).lagsFarBehind(candidate{timeline: 2}); got != want {
			t.Errorf("on timeline %d: far behind is %t, want %t", replayed, got, want)
		}
	}

	for checkpoint, want := range map[uint64]bool{100 << 20: true, 900 << 20: false, 2 << 30: false} {
		if got := (candidate{checkpoint: checkpoint}).lagsFarBehind(candidate{checkpoint: 1 << 30}); got != want {
			t.Errorf("at %d: far behind is %t, want %t", checkpoint, got, want)
		}
	}
}

func TestAManifestGetsAnInstanceForEachVolume(t *testing.T) {
	e := ForMissing(nil, "test", parse(t, databaseText(`{"instances": 1}`)))
	for _, name := range []string{"pg-1", "pg-1-wal", "pg-2"} {
		claim := &kube.Object{}
		claim.SetName(name)
		Label(claim, e.Object)
		e.Claims = append(e.Claims, claim)
	}

	warned := false
	if err := e.PrepareManifest(func(...string) { warned = true }); err != nil {
		t.Fatal(err)
	}

	instances, _, _ := unstructured.NestedInt64(e.Object.Object, "spec", "instances")
	if instances != 2 || !warned || !(Database{Object: e.Object}).Paused() {
		t.Errorf("the manifest is %v, want two instances, a warning and a pause", e.Object)
	}
}
