package quorum

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"bastide/internal/tier"
)

// idOf turns a name of one letter into an ID.
func idOf(name string) uint64 { return uint64(name[0]) }

func voter(name string, healthy bool) Member {
	return Member{ID: idOf(name), Name: name, Node: name, Voter: true, Healthy: healthy}
}

func TestCanLose(t *testing.T) {
	learner := Member{ID: idOf("c"), Name: "c", Node: "c", Healthy: true}
	full := voter("c", true)
	corrupt := voter("c", true)
	full.Alarms, corrupt.Alarms = []string{NoSpace}, []string{Corrupt}
	cases := []struct {
		name    string
		members Members
		lose    string
		why     string // empty if it may go
	}{
		{"one of three", Members{voter("a", true), voter("b", true), voter("c", true)}, "a", ""},
		{"one of three with one down", Members{voter("a", true), voter("b", true), voter("c", false)}, "a", "without a 1 of 3 voters would be healthy and 2 are needed"},
		{"the one that is down", Members{voter("a", true), voter("b", true), voter("c", false)}, "c", ""},
		{"the only one", Members{voter("a", true)}, "a", "without a 0 of 1 voters would be healthy and 1 are needed"},
		{"one of two", Members{voter("a", true), voter("b", true)}, "a", "without a 1 of 2"},
		{"while another is a learner", Members{voter("a", true), voter("b", true), learner}, "a", "c is still a learner"},
		{"the learner itself", Members{voter("a", true), voter("b", true), learner}, "c", ""},
		{"while another is out of space", Members{voter("a", true), voter("b", true), full}, "a", ""},
		{"while another is corrupt", Members{voter("a", true), voter("b", true), corrupt}, "a", "c has raised CORRUPT"},
		{"an unknown member", Members{voter("a", true)}, "z", "7a is not a member"},
		{"no members", nil, "a", "61 is not a member"},
		{"a learner that never starts", Members{voter("a", true), voter("b", true), voter("c", true), {ID: 0xbeef}}, "a", ""},
		{"a voter that never starts", Members{voter("a", true), voter("b", true), voter("c", true), {ID: 0xbeef, Voter: true}}, "a", "without a 2 of 4"},
		{"a dead member of the same name first", Members{{ID: 0xdead, Name: "a", Voter: true}, voter("a", true), voter("b", true), voter("c", true)}, "a", "without a (61) 2 of 4 voters would be healthy and 3 are needed"},
		{"a dead member of the same name last", Members{voter("a", true), voter("b", true), voter("c", true), {ID: 0xdead, Name: "a", Voter: true}}, "a", "without a (61) 2 of 4 voters would be healthy and 3 are needed"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			ok, why := c.members.CanLose(idOf(c.lose))
			if ok != (c.why == "") || !strings.Contains(why, c.why) {
				t.Errorf("CanLose(%s) = %v %q, want %q\n%s", c.lose, ok, why, c.why, c.members.Picture())
			}
		})
	}
}

func TestCanRemove(t *testing.T) {
	cases := []struct {
		name    string
		members Members
		remove  string
		why     string
	}{
		{"the one that is down", Members{voter("a", true), voter("b", true), voter("c", false)}, "c", ""},
		{"healthy one of three with one down", Members{voter("a", true), voter("b", true), voter("c", false)}, "a", "without a 1 of 2"},
		{"when quorum is lost", Members{voter("a", true), voter("b", false), voter("c", false)}, "c", "quorum is lost"},
		{"the last", Members{voter("a", true)}, "a", "a is the last voter"},
		{"an unknown member", Members{voter("a", true)}, "b", "62 is not a member"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			ok, why := c.members.CanRemove(idOf(c.remove))
			if ok != (c.why == "") || !strings.Contains(why, c.why) {
				t.Errorf("CanRemove(%s) = %v %q, want %q", c.remove, ok, why, c.why)
			}
		})
	}
}

func TestPicture(t *testing.T) {
	leader := voter("staging-cp-1", true)
	leader.Leader = true
	down := voter("staging-cp-2", false)
	down.Note = "no answer"
	full := voter("staging-cp-4", true)
	full.Alarms = []string{"NOSPACE"}
	cases := []struct {
		name    string
		members Members
		want    string
	}{
		{"none", nil, "no etcd member is known\n"},
		{"all well", Members{voter("b", true), leader, voter("c", true)}, `
b             voter    healthy
c             voter    healthy
staging-cp-1  voter    healthy  leader

voters  [##][##][##]  3 of 3 healthy, 2 needed
               ^      quorum, 1 to spare
`},
		{"one down, one learning", Members{leader, down, {Name: "staging-cp-3", Healthy: true}}, `
staging-cp-1  voter    healthy  leader
staging-cp-2  voter    DOWN     no answer
staging-cp-3  learner  healthy  (does not count)

voters  [##][--]  1 of 2 healthy, 2 needed
               ^  quorum is lost
`},
		{"an alarm", Members{full}, `
staging-cp-4  voter    healthy  alarm NOSPACE

voters  [##]  1 of 1 healthy, 1 needed
           ^  quorum, none to spare
`},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if got := c.members.Picture(); got != strings.TrimPrefix(c.want, "\n") {
				t.Errorf("got\n%s\nwant\n%s", got, c.want)
			}
		})
	}
}

func anyMembers(t *rapid.T) Members {
	n := rapid.IntRange(0, 9).Draw(t, "members")
	ms := make(Members, 0, n)
	for i := range n {
		name := fmt.Sprintf("cp-%d", i+1)
		m := Member{ID: uint64(i + 1), Name: name, Node: name, Voter: rapid.Bool().Draw(t, "voter"), Healthy: rapid.Bool().Draw(t, "healthy")}
		if rapid.IntRange(0, 9).Draw(t, "alarm") == 0 {
			m.Alarms = []string{"NOSPACE"}
		}
		ms = append(ms, m)
	}
	return ms
}

// If CanLose allows it, the cluster can still write without that member.
func TestLosingOnePermittedMemberKeepsQuorum(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		ms := anyMembers(t)
		for i, m := range ms {
			if ok, _ := ms.CanLose(m.ID); !ok {
				continue
			}
			after := append(Members{}, ms...)
			after[i].Healthy = false
			if ms.Has() && !after.Has() {
				t.Fatalf("CanLose allowed %s, and the quorum was lost\n%s", m.Name, ms.Picture())
			}
		}
	})
}

func TestRemovingOnePermittedMemberKeepsQuorum(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		ms := anyMembers(t)
		for i, m := range ms {
			if ok, _ := ms.CanRemove(m.ID); !ok {
				continue
			}
			after := append(append(Members{}, ms[:i]...), ms[i+1:]...)
			if !after.Has() {
				t.Fatalf("CanRemove allowed %s, and the quorum was lost\n%s", m.Name, ms.Picture())
			}
		}
	})
}

// Two majorities always share a voter.
func TestQuorumIsAMajority(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		ms := anyMembers(t)
		if n := ms.voters(); 2*ms.Quorum() <= n || (n > 0 && ms.Quorum() > n) {
			t.Fatalf("quorum %d of %d voters", ms.Quorum(), n)
		}
	})
}

func TestLearnersDoNotCount(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		ms := anyMembers(t)
		more := append(append(Members{}, ms...), Member{ID: 99, Name: "new", Healthy: rapid.Bool().Draw(t, "healthy")})
		if ms.Quorum() != more.Quorum() || ms.Has() != more.Has() || ms.Spare() != more.Spare() {
			t.Fatalf("a learner changed the arithmetic\n%s", more.Picture())
		}
	})
}

// Neither the order of the list nor empty or duplicate names change an answer.
func TestOrderAndNamesDoNotMatter(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		ms := anyMembers(t)
		other := rapid.Permutation(ms).Draw(t, "order")
		for i := range other {
			other[i].Name = rapid.SampledFrom([]string{"", "cp-1", "cp-2", other[i].Name}).Draw(t, "name")
		}
		if ms.Quorum() != other.Quorum() || ms.Has() != other.Has() || ms.Spare() != other.Spare() {
			t.Fatalf("the arithmetic changed from\n%s\nto\n%s", ms.Picture(), other.Picture())
		}
		for _, m := range ms {
			lose, _ := ms.CanLose(m.ID)
			remove, _ := ms.CanRemove(m.ID)
			loseOther, _ := other.CanLose(m.ID)
			removeOther, _ := other.CanRemove(m.ID)
			if on, _ := other.On(m.Node); lose != loseOther || remove != removeOther || on.ID != m.ID {
				t.Fatalf("%x: lose %v %v, remove %v %v\n%s\n%s", m.ID, lose, loseOther, remove, removeOther, ms.Picture(), other.Picture())
			}
		}
	})
}

// Every member is in the picture, and no line ends in spaces.
func TestPictureShowsAllMembers(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		ms := anyMembers(t)
		picture := ms.Picture()
		for _, m := range ms {
			if !strings.Contains(picture, m.Name) {
				t.Fatalf("%s is missing in\n%s", m.Name, picture)
			}
		}
		for line := range strings.Lines(picture) {
			if text := strings.TrimSuffix(line, "\n"); text != strings.TrimRight(text, " ") {
				t.Fatalf("line %q ends in spaces", text)
			}
		}
	})
}
