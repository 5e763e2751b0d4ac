package script

import (
	"fmt"
	"math/rand/v2"
)

// WithColleague makes a history in which somebody works in Scaleway's console between the commands.
func WithColleague(seed uint64) History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 3)), database: true}
	round := "maintain"
	if g.chance(25) {
		g.add("with pod")
		round = "round"
	}

	g.add("backup")
	for range 1 + g.IntN(2) {
		if g.chance(80) {
			g.databaseInTheConsole(round)
		} else {
			g.nodeInTheConsole(round)
		}
	}
	return g.history
}

// databaseInTheConsole adds an episode in which copies appear and fall behind, and then the original changes.
func (g *generator) databaseInTheConsole(round string) {
	g.add("write")
	for range 1 + g.IntN(2) {
		g.add("colleague "+g.pick("clone", "clone", "clone to=1", "upgrade", "upgrade", "upgrade without endpoints"), "write")
		if g.chance(40) {
			g.add(g.pick("backup", "backup", "wait 24h; "+round, "up", "dismiss copies"), "write")
		}
	}

	deleted := false
	for range g.IntN(3) {
		act := g.pick("retag database", "retag database", "rename database", "delete database", "delete database",
			"retag copy", "delete copy")
		deleted = deleted || act == "delete database"
		g.add(fmt.Sprint("colleague ", act, " to=", g.IntN(2)), "write")
	}
	if deleted && g.chance(25) {
		g.add(fmt.Sprint("hand over to=", g.IntN(2)))
	}

	g.commandAfterTheConsole(g.pick("up", "up", "up", "backup", "wait 24h; "+round, "copy", "restore database",
		"restore database point=1", "restore cluster point=0", g.anyDestroy()))
	if g.chance(30) { // the backups have to be of the right instance
		g.add("backup", "write", g.pick("lose database", "colleague delete database"), "recover")
	}
}

// nodeInTheConsole adds an episode in which a node is copied or protected before a command stops or deletes it.
func (g *generator) nodeInTheConsole(round string) {
	g.add("write")
	for range 1 + g.IntN(3) {
		g.add(fmt.Sprint("colleague ", g.pick("protect server", "protect server", "copy disk", "copy disk", "copy server",
			"rename server", "rename disk"), " to=", g.IntN(2)))
	}
	g.commandAfterTheConsole(g.pick("up", "reboot", "wait 24h; "+round, "restore cluster point=0", g.anyDestroy(),
		g.anyDestroy(), "lose worker; status; follow replace", "lose worker; status; follow replace"))
}

func (g *generator) anyDestroy() string { return fmt.Sprint("destroy point=0 to=", g.IntN(2)) }

func (g *generator) commandAfterTheConsole(steps string) {
	g.add(g.disturbed(20, steps), "write", "recover", "write")
}
