package node

import (
	"slices"
	"testing"
)

func TestEtcdJudgesAUsersTimingAgainstItsRealDefaults(t *testing.T) {
	for name, c := range map[string]struct {
		extra map[string][]string
		want  []string
	}{
		"neither":       {nil, []string{"--election-timeout=2000", "--heartbeat-interval=400"}},
		"the election":  {map[string][]string{"election-timeout": {"600"}}, []string{"--election-timeout=600"}},
		"the heartbeat": {map[string][]string{"heartbeat-interval": {"300"}}, []string{"--heartbeat-interval=300"}},
	} {
		t.Run(name, func(t *testing.T) {
			set := newArgs(nil)
			if err := set.merge(c.extra); err != nil {
				t.Fatal(err)
			}

			calmElections(set)
			if got := set.flags(); !slices.Equal(got, c.want) {
				t.Errorf("the flags are %q, want %q", got, c.want)
			}
		})
	}
}
