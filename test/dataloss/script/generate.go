package script

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// call is a name of Calls, with about how many of them a command makes.
type call struct {
	name string
	most int
}

// callsOf are the kinds of calls that a command makes, each with about how many. So most faults strike.
var callsOf = map[string][]call{
	"restore cluster": {{"any", 90}, {"record", 14}, {"point", 3}, {"snapshot", 1}, {"snapshot", 2}, {"volume", 2},
		{"server", 4}, {"dump", 1}, {"load", 3}, {"database", 6}, {"rights", 3}, {"reset", 1}, {"bootstrap", 1},
		{"bootstrap", 1}},
	"restore database": {{"any", 45}, {"record", 8}, {"point", 3}, {"dump", 1}, {"load", 3}, {"database", 6},
		{"rights", 3}},
	"restore etcd":    {{"any", 20}, {"reset", 1}, {"bootstrap", 1}},
	"restore deleted": {{"any", 12}, {"record", 2}, {"mark", 3}},
	"restore":         {{"any", 12}, {"record", 2}, {"volume", 2}},
	"rescue":          {{"any", 12}, {"record", 3}, {"bootstrap", 1}},
	"destroy":         {{"any", 25}, {"gateway", 1}, {"server", 4}},
	"delete":          {{"any", 10}},
	"check":           {{"any", 10}},
	"snapshot":        {{"any", 6}},
	"undo":            {{"any", 60}},
	"backup":          {{"any", 25}, {"point", 5}, {"etcd", 2}, {"snapshot", 4}, {"dump", 2}},
	"copy":            {{"any", 25}, {"replica", 20}, {"snapshot", 2}},
	"maintain":        {{"any", 50}, {"point", 6}, {"snapshot", 5}, {"dump", 2}, {"replica", 20}},
	"round":           {{"any", 50}, {"point", 6}, {"etcd", 2}, {"snapshot", 5}, {"dump", 2}, {"replica", 20}},
	"release":         {{"any", 20}, {"power", 2}, {"power", 2}, {"taint", 1}},
	"edit":            {{"any", 8}, {"settings", 1}},
	"up":              {{"any", 10}, {"record", 2}, {"server", 1}},
}

type generator struct {
	*rand.Rand
	history  History
	database bool
	edits    []string // those so far
}

// Generate makes a history of episodes, because uniform choice would rarely reach the six steps that a fault can need.
// An episode has ordinary days, an accident, a restore that may be disturbed, other commands, and a way on.
func Generate(seed uint64) History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	if g.database = g.chance(75); !g.database {
		g.add("without database")
	}
	g.add("backup")
	for range 1 + g.IntN(2) {
		switch n := g.IntN(8); {
		case n < 2:
			g.changeOfTheFile()
		case n < 4:
			g.episode()
		case n < 6:
			g.twoRecoveries()
		default:
			g.deletedVolumes()
		}
	}
	g.add("write", g.withTypo(10, fmt.Sprint("restore cluster point=", g.IntN(8))))
	if g.chance(15) {
		g.add("write", "lose worker", "status", "follow replace", "recover")
	}
	return g.history
}

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g *generator) add(steps ...string) {
	for _, s := range steps {
		for line := range strings.SplitSeq(s, "; ") {
			g.history = append(g.history, Step(line))
		}
	}
}

func (g *generator) episode() {
	for range g.IntN(4) {
		g.add("write")
		g.other()
	}
	g.add("write")
	scope := g.accident()
	if g.chance(30) {
		g.other()
	}
	if g.chance(30) {
		g.add("recover")
	}
	g.add(g.disturbed(70, g.restore(scope)))
	g.follow(30)
	if g.chance(20) {
		g.add("status", "resume interrupt=journal")
	}
	for range g.IntN(4) {
		g.other()
	}
	g.add("undo") // if that restore has succeeded
	g.add(g.pick("again", "write; again", "up; write; again", "recover", g.disturbed(40, g.restore(g.scope()))))
	if g.chance(50) {
		g.add(g.disturbed(15, "undo"))
	}
	g.add("write", "recover")
	g.resumeLate()
}

// accident returns what a user would restore.
func (g *generator) accident() (scope string) {
	volume := g.pick("a", "b")
	switch n := g.IntN(12); {
	case n >= 10:
		g.add("retain "+volume, g.pick("lose claim "+volume, "lose namespace", "lose namespace; redeploy"))
		return g.pick("claim "+volume, "namespace", "cluster")
	case n < 2:
		g.add(g.pick("lose volume ", "lose claim ") + volume)
		return g.pick("claim "+volume, "cluster", g.scope())
	case n == 2:
		g.add("lose namespace")
		if g.chance(30) {
			g.add("redeploy")
			return g.pick("claims", "namespace")
		}
		return g.pick("namespace", "namespace", "cluster")
	case n < 5 && g.database:
		g.add(g.pick("lose database", "lose database", "poison", "poison; backup; write"))
		return g.pick("database", "cluster")
	}
	return g.scope() // the last write was the damage
}

func (g *generator) scope() string {
	if g.database && g.chance(35) {
		return "database"
	}
	return g.pick("cluster", "cluster", "cluster", "cluster", "claim a", "claims")
}

func (g *generator) restore(scope string) string {
	source := g.pick("", " point=0", " point=0", fmt.Sprint(" point=", g.IntN(6)))
	if g.chance(10) || (!g.database && g.chance(40)) {
		g.add("copy")
		source = fmt.Sprint(" copy=", g.IntN(2))
	}
	return g.inSomeCheckout("restore " + scope + source)
}

func (g *generator) other() {
	command := g.pick("maintain", "maintain", "maintain", "backup", "backup", "copy", "up", "status", "write")
	if command == "maintain" {
		g.add("wait " + g.pick("24h", "24h", "24h", "7h", "72h", "168h"))
	}
	if command != "write" {
		command = g.inSomeCheckout(command)
	}
	g.add(g.disturbed(20, command))
	g.follow(20)
}

func (g *generator) disturbed(percent int, step string) string {
	calls := callsOf[Step(step).Kind()]
	if calls == nil {
		calls = callsOf[Step(step).Words()[0]]
	}
	return g.disturbedAt(percent, step, calls)
}

func (g *generator) disturbedAt(percent int, step string, calls []call) string {
	if calls == nil || !g.chance(percent) {
		return step
	}
	call := calls[g.IntN(len(calls))]
	how := g.pick(faults...)
	ofScaleway := !strings.HasPrefix(Calls[call.name], "^/talos/") && call.name != "mark" && call.name != "taint"
	if how == "refuse" && !ofScaleway {
		how = "kill-after"
	}
	return fmt.Sprintf("%s %s=%s nth=%d", step, how, call.name, 1+g.IntN(call.most))
}
