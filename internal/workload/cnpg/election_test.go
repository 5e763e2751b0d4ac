package cnpg

import (
	"fmt"
	"testing"
)

func TestTheLatestPrimaryIsElected(t *testing.T) {
	read := func(state string, timeline int, checkpoint string) candidate {
		c, err := parseControlFile(fmt.Sprintf("Database cluster state:  %s\nLatest checkpoint location:  %s\n"+
			"Latest checkpoint's TimeLineID:  %d\nLatest checkpoint's PrevTimeLineID:  99\n", state, checkpoint, timeline))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}

	for name, c := range map[string]struct{ winner, loser candidate }{
		"a clean shutdown":             {read("shut down", 2, "0/A0"), read("shut down in recovery", 2, "0/A0")},
		"a crash":                      {read("in crash recovery", 2, "0/A0"), read("in archive recovery", 2, "0/A0")},
		"a primary that had failed":    {read("shut down", 10, "0/A0"), read("in production", 9, "0/B0")},
		"the standby of its successor": {read("shut down in recovery", 2, "0/A0"), read("in production", 1, "0/90")},
		"only standbys":                {read("shut down in recovery", 1, "0/100"), read("shut down in recovery", 1, "0/F0")},
	} {
		for _, all := range [][]candidate{{c.winner, c.loser}, {c.loser, c.winner}} {
			if got := latest(all); got != c.winner {
				t.Errorf("%s: elected %+v, want %+v", name, got, c.winner)
			}
		}
	}
}

func TestAnUnreadControlFileIsAnError(t *testing.T) {
	if c, err := parseControlFile("pg_controldata: error: could not open file: Permission denied"); err == nil {
		t.Errorf("read %+v, want an error", c)
	}
}
