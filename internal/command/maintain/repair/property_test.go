package repair

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"bastide/internal/outcome/problem"
	"bastide/internal/tier"
)

func hasNoCommand(p problem.Problem) bool { return p.Advice.Command.String() == "" }

// model is an estate in which rounds repair a worker, and are killed.
type model struct {
	World
	generation int
	removed    []time.Time // when a server began to go
	reboots    []Attempt
}

func (m *model) worker() *Node { return &m.Nodes[2] }

func (m *model) dies() {
	if n := m.worker(); n.works() {
		n.Answers = false
		n.Kubelet = Silent
		n.Since = m.Now
		n.Heard = m.Now.Add(-time.Minute)
	}
}

// changes are those that a step makes, in their order. A kill can come after each.
func (m *model) changes(step Step) []func() {
	n := m.worker()
	switch step {
	case Reboot:
		return []func(){
			func() { n.Record.Reboot = Attempt{Server: n.Server, Outage: n.Since, At: m.Now} },
			func() {
				n.Changed = m.Now
				m.reboots = append(m.reboots, n.Record.Reboot)
			},
			func() { n.Record.Reboot.Done = true }}
	case Remove:
		return append([]func(){
			func() {
				if !m.unfinished(*n) {
					begunAt(n, m.Now.Sub(midnight))
					m.removed = append(m.removed, m.Now)
				}
			},
			func() { n.Emptied = n.UID != "" },
			func() { n.Power = min(n.Power, Off) },
			func() {
				n.Power, n.Server = Gone, ""
				n.Parts = n.Parts[:1]
			},
			func() { n.Parts = nil }}, m.changes(Create)...)
	case Create:
		return []func(){
			func() {
				if n.old() {
					*n = Node{Name: n.Name, Zone: n.Zone, Record: n.Record}
				}
			},
			func() {
				if n.Server == "" {
					m.generation++
					fresh := working(n.Name, m.generation)
					n.Power = Off
					n.Server = fresh.Server
					n.Parts = fresh.Parts
				}
			},
			func() { record := n.Record; *n = working(n.Name, m.generation); n.Record = record },
			func() { n.Record.Replacement.Done = true }}
	case Nothing, NoteMissing, Release, Readmit:
	}
	return nil
}

// round checks the decision against what the model knows, and makes some of its changes.
func (m *model) round(t *rapid.T, most int) {
	d := Decide(m.World)
	n := *m.worker()
	if slices.ContainsFunc(d.Problems, hasNoCommand) {
		t.Fatalf("a refusal has no command: %+v", d.Problems)
	}
	if d.Step == Nothing {
		return
	}
	must := func(holds bool, what string) {
		if !holds {
			t.Fatalf("step %d although %s: %+v", d.Step, what, m.World)
		}
	}
	must(d.Node.Name == n.Name, "it is for another node")
	must(m.OtherFault == "" && m.Nodes[0].works() && m.Nodes[1].works(), "the cause may be elsewhere")
	must(!n.Frozen && n.Handled == "", "a person has the node")
	if d.Step != Create {
		must(!n.Answers && n.Kubelet == Silent && m.Now.Sub(n.Since) >= 15*time.Minute, "it is not dead, or not for long")
	}
	if d.Step == Reboot {
		must(n.Power == Running, "it is off")
	}
	if d.Step == Remove {
		must(!n.Metal && (len(n.Data) == 0 || m.May.DeleteLocalData) && n.Differs == "" && m.May.ReplaceAfter != "", "the file does not allow it")
		must(m.Now.Sub(n.Since) >= 30*time.Minute && slices.ContainsFunc(m.reboots, func(a Attempt) bool {
			return a.Outage.Equal(n.Since) && m.Now.Sub(a.At) >= 15*time.Minute
		}), "no reboot has had its time")
	}
	all := m.changes(d.Step)
	for _, change := range all[:min(most, len(all))] {
		change()
	}
	for i := 1; i < len(m.removed); i++ {
		must(m.removed[i].Sub(m.removed[i-1]) >= 7*24*time.Hour, "it was replaced this week")
	}
}

// Whatever happens between rounds and wherever they are killed, none breaks a rule.
func TestNoRoundBreaksARule(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		m := &model{World: night(0)}
		m.worker().Metal = rapid.IntRange(0, 9).Draw(t, "metal") == 9
		m.May.DeleteLocalData = rapid.Bool().Draw(t, "deleteLocalData")
		for i := range 60 {
			m.Now = m.Now.Add(rapid.SampledFrom([]time.Duration{time.Minute, 7 * time.Minute, 16 * time.Minute, 9 * time.Hour}).Draw(t, "pause"))
			m.dies()
			n := m.worker()
			trouble := rapid.IntRange(0, 15).Draw(t, fmt.Sprint("trouble ", i))
			text := func(k int) string { return map[bool]string{true: "trouble"}[trouble == k] }
			m.OtherFault = text(15)
			n.Handled = text(14)
			n.Differs = text(13)
			n.Frozen = trouble == 12
			m.Nodes[0].Answers, m.Nodes[1].Answers = trouble != 11, trouble != 10
			n.Data, m.May.ReplaceAfter = map[bool][]string{true: {"a volume"}}[trouble == 9], map[bool]string{true: "30m"}[trouble != 8]
			n.Answers = trouble == 7 && n.Power == Running
			m.round(t, rapid.IntRange(0, 12).Draw(t, "changes before the kill"))
		}
	})
}

// After any kills, three whole rounds leave one new server that works.
func TestKilledRoundsAreFinished(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		m := &model{World: night(0)}
		for _, most := range append(rapid.SliceOfN(rapid.IntRange(0, 9), 0, 12).Draw(t, "changes before each kill"), 99, 99, 99) {
			m.Now = m.Now.Add(16 * time.Minute)
			m.round(t, most)
		}
		if n := m.worker(); !n.works() || m.generation != 1 || !n.Record.Replacement.Done {
			t.Fatalf("%d new servers: %+v", m.generation, *n)
		}
	})
}
