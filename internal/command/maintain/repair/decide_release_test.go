package repair

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/tier"
	"bastide/internal/workload"
)

var (
	asInitWrites = estate.Repair{RebootAfter: "5m", ReleaseAfter: "10m"}
	database     = workload.Stranded{Claims: []string{"shop/db"}, Movable: []string{"shop/db"}}
)

// stuckDatabase has a worker with a volume that died at midnight, and was rebooted after six minutes.
func stuckDatabase(after time.Duration) World {
	w := night(after)
	w.May = asInitWrites

	n := &w.Nodes[2]
	n.Stranded = database
	n.Changed = midnight.Add(6 * time.Minute)
	rebootedAt(n, 6*time.Minute)
	return w
}

func beginRelease(n *Node, at time.Time) {
	n.Record.Release = Attempt{Server: n.Server, Outage: n.Since, At: at}
}

func endRelease(n *Node) {
	beginRelease(n, midnight.Add(10*time.Minute))
	n.Record.Release.Done = true
	n.Power = Off
	n.OutOfService = true
	n.Released = true
	n.Stranded = workload.Stranded{}
}

func TestDecideRelease(t *testing.T) {
	const m = time.Minute
	same := func(*World, *Node) {}
	interrupted := func(power Power) func(*World, *Node) {
		return func(_ *World, n *Node) {
			beginRelease(n, midnight.Add(10*m))
			n.Power = power
		}
	}
	released := func(then func(*World, *Node)) func(*World, *Node) {
		return func(w *World, n *Node) {
			endRelease(n)
			then(w, n)
		}
	}
	replaces := func(w *World, _ *Node) { w.May.ReplaceAfter = "30m" }

	for name, c := range map[string]struct {
		after  time.Duration
		change func(*World, *Node)
		step   Step
		says   string // in a problem or a note
	}{
		"not due":            {9 * m, same, Nothing, "if it is not back in 1m, it is powered off"},
		"due":                {10 * m, same, Release, ""},
		"due, with replaces": {10 * m, replaces, Release, ""},
		"without the field":  {60 * m, func(w *World, _ *Node) { w.May.ReleaseAfter = "" }, Nothing, "no maintenance.repair"},
		"never rebooted":     {60 * m, func(_ *World, n *Node) { n.Record = Record{} }, Reboot, ""},
		"a late reboot":      {60 * m, func(_ *World, n *Node) { rebootedAt(n, 58*m) }, Nothing, "not back in 1m"},
		"a killed reboot":    {60 * m, func(_ *World, n *Node) { n.Record.Reboot.Done = false }, Reboot, ""},
		"a refused reboot": {10 * m, func(_ *World, n *Node) {
			n.Record.Reboot.Done = false
			n.Record.Reboot.Failed = true
		}, Release, ""},
		"a person has just started it": {60 * m, func(w *World, n *Node) { n.Changed = w.Now.Add(-m) }, Nothing, "just changed"},
		"no replacement follows a start soon": {60 * m, func(w *World, n *Node) {
			replaces(w, n)
			n.Stranded = workload.Stranded{}
			n.Changed = w.Now.Add(-9 * m)
		}, Nothing, "just changed"},

		"no volume":      {60 * m, func(_ *World, n *Node) { n.Stranded = workload.Stranded{} }, Nothing, "no maintenance.repair"},
		"nowhere to go":  {10 * m, func(_ *World, n *Node) { n.Stranded.Movable = nil }, Nothing, "no other node can take"},
		"local data":     {10 * m, func(_ *World, n *Node) { n.Stranded.Local = []string{"a folder"} }, Nothing, "move: a folder"},
		"a scratch disk": {10 * m, func(_ *World, n *Node) { n.Scratch = true }, Nothing, "scratch disk"},
		"Elastic Metal":  {60 * m, func(_ *World, n *Node) { n.Metal = true }, Nothing, "does not power off Elastic Metal"},
		"Elastic Metal boots slowly": {14 * m, func(_ *World, n *Node) {
			n.Metal = true
			n.Record = Record{}
		}, Nothing, "rebooted after 15m"},
		"Talos answers":       {10 * m, func(_ *World, n *Node) { n.Answers = true }, Nothing, "its Talos answers"},
		"the kubelet reports": {10 * m, func(_ *World, n *Node) { n.Kubelet = NotReady }, Nothing, "its kubelet reports"},
		"etcd is in trouble":  {10 * m, func(w *World, _ *Node) { w.OtherFault = "no quorum" }, Nothing, "no quorum"},
		"two are silent":      {10 * m, func(w *World, _ *Node) { w.Nodes[1].Answers = false }, Nothing, "sick too"},
		"one death after another": {10 * m, func(w *World, _ *Node) {
			w.Nodes[1].Kubelet = Silent
			endRelease(&w.Nodes[1])
		}, Nothing, "w-1 is off already"},
		"a person has switched it off": {10 * m, func(_ *World, n *Node) { n.Power = Off }, Nothing, "perhaps on purpose"},

		"a refused stop":          {10 * m, interrupted(Running), Release, ""},
		"still stopping":          {11 * m, interrupted(Changing), Nothing, "is being powered off"},
		"a hanging stop":          {60 * m, interrupted(Changing), Nothing, "has not stopped"},
		"killed before its taint": {10 * m, interrupted(Off), Release, ""},
		"killed in an earlier outage": {60 * m, func(w *World, n *Node) {
			interrupted(Off)(w, n)
			n.Since = midnight.Add(30 * m)
		}, Nothing, "perhaps on purpose"},

		"released":                {600 * m, released(same), Nothing, "maintain powered it off"},
		"released, and not due":   {29 * m, released(replaces), Nothing, "maintain powered it off"},
		"released, then replaced": {30 * m, released(replaces), Remove, ""},
		"released, with local data": {30 * m, released(func(w *World, n *Node) {
			replaces(w, n)
			n.Data = []string{"a volume"}
		}), Nothing, "that would delete a volume"},
		"started by up, and still dead": {60 * m, released(func(_ *World, n *Node) {
			n.Power = Running
			n.OutOfService = false
			n.Released = false
		}), Nothing, "maintain powered it off"},
		"started by a person": {60 * m, released(func(_ *World, n *Node) {
			n.Power = Running
			n.Answers = true
			n.Kubelet = Ready
		}), Readmit, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := stuckDatabase(c.after)
			c.change(&w, &w.Nodes[2])

			d := Decide(w)
			said := fmt.Sprint(d.Problems, d.Notes)
			if d.Step != c.step || !strings.Contains(said, c.says) {
				t.Errorf("step %d, want %d; %s lacks %q", d.Step, c.step, said, c.says)
			}
			if slices.ContainsFunc(d.Problems, hasNoCommand) {
				t.Errorf("a problem has no command: %s", said)
			}
		})
	}
}

// pool is an estate of three workers with volumes, in which rounds are killed.
type pool struct{ World }

func newPool() *pool {
	p := &pool{World{Now: midnight, May: asInitWrites, Nodes: []Node{working("cp-1", 0)}}}
	for _, name := range []string{"w-1", "w-2", "w-3"} {
		n := working(name, 0)
		n.Stranded = database
		p.Nodes = append(p.Nodes, n)
	}
	return p
}

func (p *pool) kill(n *Node) {
	if n.works() {
		n.Answers = false
		n.Kubelet = Silent
		n.Since = p.Now
	}
}

// round makes at most so many of the changes of the next step. Scaleway leaves a server that it is asked to stop in the
// given state.
func (p *pool) round(most int, stop Power) {
	d := Decide(p.World)
	i := slices.IndexFunc(p.Nodes, func(n Node) bool { return n.Name == d.Node.Name })

	var changes []func(*Node)
	switch d.Step {
	case Reboot:
		changes = []func(*Node){
			func(n *Node) { n.Record.Reboot = Attempt{Server: n.Server, Outage: n.Since, At: p.Now} },
			func(n *Node) { n.Changed = p.Now },
			func(n *Node) { n.Record.Reboot.Done = true },
		}
	case Release:
		changes = []func(*Node){func(n *Node) { beginRelease(n, p.Now) }}
		if d.Node.Power != Off {
			changes = append(changes, func(n *Node) { n.Power = stop })
		}
		if d.Node.Power == Off || stop == Off {
			changes = append(changes, markReleased, func(n *Node) { n.Record.Release.Done = true })
		}
	case Nothing, Remove, Create, NoteMissing, Readmit:
	}

	for _, change := range changes[:min(most, len(changes))] {
		change(&p.Nodes[i])
	}
}

func markReleased(n *Node) {
	n.OutOfService = true
	n.Released = true
}

func TestAtMostOneServerIsEverOff(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		p := newPool()
		for range 40 {
			p.Now = p.Now.Add(time.Duration(rapid.IntRange(1, 12).Draw(t, "minutes")) * time.Minute)
			if victim := rapid.IntRange(1, 24).Draw(t, "victim"); victim < len(p.Nodes) {
				p.kill(&p.Nodes[victim])
			}

			p.round(rapid.IntRange(0, 6).Draw(t, "changes"), rapid.SampledFrom([]Power{Off, Changing, Running}).Draw(t, "stop"))
			off := slices.DeleteFunc(slices.Clone(p.Nodes), func(n Node) bool { return n.Power == Running })
			if len(off) > 1 || (len(off) == 1 && off[0].Answers) {
				t.Fatalf("these servers are off: %+v", off)
			}
		}
	})
}

func TestAKilledReleaseIsFinished(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		p := newPool()
		n := &p.Nodes[1]
		p.kill(n)

		for _, most := range append(rapid.SliceOfN(rapid.IntRange(0, 4), 0, 12).Draw(t, "changes before each kill"), 9, 9) {
			p.Now = p.Now.Add(6 * time.Minute)
			p.round(most, Off)
		}

		d := Decide(p.World)
		if !n.offByRelease() || d.Step != Nothing || len(d.Problems) != 1 || d.Problems[0].Cause != problem.RepairReleased {
			t.Fatalf("%+v: %+v", *n, d)
		}
	})
}
