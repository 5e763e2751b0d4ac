package team_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/team"
)

// issuedAgo writes the file of the second person as it was issued some days ago, and returns its end.
func (p *place) issuedAgo(days int, people ...string) time.Time {
	seen, _ := p.look(people...)
	access, _ := seen.Access(seen.v.Live)
	person := seen.Estate.People[1]
	bundle := must(seen.s.Bundle())

	c := must(bundle.Issue(person, access, time.Now().AddDate(0, 0, -days)))
	check(seen.s.Vault().People().Write(c, person.AgeKey))
	return c.Expires
}

// locked is a user who holds the estate's lock.
type locked struct{ team.User }

func (locked) CheckLock(context.Context) error { return nil }

// record writes the memory as up does before its first step.
func (p *place) record(people ...string) {
	seen, _ := p.look(people...)
	seen.User = locked{seen.User}
	check(seen.Record(p.Context(), plan.Plan{}, team.AppliedFile))
}

// watched returns the end of ci's credentials, on which status and the maintenance pod have to agree.
func (p *place) watched(people ...string) time.Time {
	p.Helper()
	seen, _ := p.look(people...)
	inFolder := seen.Expiries()["ci"].Expires
	if inPod := must(seen.Memory.Expiries())["ci"].Expires; !inPod.Equal(inFolder) || seen.UnwatchedExpiries() {
		p.Errorf("status watches %s, and the pod %s", inFolder, inPod)
	}
	return inFolder
}

func newPipeline(t *testing.T) (p *place, people []string) {
	me := newKeys()
	people = []string{me.as("me", "admin"), newKeys().as("ci", "reader")}
	p = newPlace(t, me, people...)
	p.memory = &team.Memory{}
	return p, people
}

func TestTheWatchedDateIsThatOfAnExportedKubeconfig(t *testing.T) {
	p, people := newPipeline(t)
	exported := p.issuedAgo(40, people...)

	p.edit = func(e *estate.Estate) { e.ControlPlane.Count = 3 }
	p.up("update credentials/ci", "", people...)
	if got := p.watched(people...); !got.Equal(exported) {
		t.Errorf("new nodes moved the date from %s to %s", exported, got)
	}

	check(p.open(people).Vault().People().Remove("ci"))
	p.up("create credentials/ci", "", people...)
	if got := p.watched(people...); !got.Equal(exported) {
		t.Errorf("a checkout without the file moved the date from %s to %s", exported, got)
	}

	people[1] = newKeys().as("ci", "reader")
	p.up("update credentials/ci", "", people...)
	if got := p.watched(people...); !got.After(exported) {
		t.Errorf("a new age key is valid only until %s", got)
	}
}

func TestARenewalNamesTheEarlierKubeconfigs(t *testing.T) {
	p, people := newPipeline(t)
	exported := p.issuedAgo(70, people...)
	reminder := "kubeconfigs of ci from before the renewal are valid only until " + exported.Format(time.DateOnly)

	p.unattended = true
	p.gateway = "two"
	p.up("update credentials/ci", "", people...)

	p.unattended = false
	p.up("update credentials/ci", reminder, people...)
	renewed := p.watched(people...)

	p.gateway = "one"
	p.up("update credentials/ci", "", people...)
	seen, _ := p.look(people...)
	if got := strings.Join(seen.Reminders(), "\n"); !strings.Contains(got, reminder) {
		t.Errorf("status says %q", got)
	}

	if got := must(p.memory.Expiries())["ci"].EarlierExpires; !got.Equal(exported) {
		t.Errorf("the pod expects the earlier kubeconfigs to end on %s, want %s", got, exported)
	}

	p.issuedAgo(70, people...)
	p.record(people...)
	if got := must(p.memory.Expiries())["ci"].Expires; !got.Equal(renewed) {
		t.Errorf("an old checkout moved the pod's date from %s to %s", renewed, got)
	}
}

func TestThePodLearnsOfExistingCredentials(t *testing.T) {
	p, people := newPipeline(t)
	p.issuedAgo(10, people...)
	seen, _ := p.look(people...)
	seen.Estate.Maintenance.InCluster = true
	if !seen.UnwatchedExpiries() {
		t.Error("up would not record the date")
	}

	seen.User = locked{seen.User}
	check(seen.Record(t.Context(), plan.Plan{}, team.AppliedFile))
	if seen.UnwatchedExpiries() {
		t.Error("up would record the date again")
	}
	p.watched(people...)

	p.look(people[0])
	if got := must(p.memory.Expiries()); len(got) > 0 {
		t.Errorf("the pod watches a removed person: %v", got)
	}
	if _, err := p.open(people).Memory.Expiries(); err == nil {
		t.Error("an unread bucket counts as one without dates")
	}
}
