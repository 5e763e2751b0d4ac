package script

import "fmt"

// follow sometimes adds a step that runs a command which the last step has printed.
func (g *generator) follow(percent int) {
	if g.chance(percent) {
		g.add(fmt.Sprint(g.pick("follow", "follow restore"), " to=", g.IntN(4)))
	}
}

// resumeLate sometimes adds a write, and the resume command of a restore that has ended since.
func (g *generator) resumeLate() {
	if g.chance(50) {
		g.add("write", "resume")
	}
}

// react adds what a user might do about a claim before restoring it.
func (g *generator) react(volume string) {
	switch n := g.IntN(10); {
	case n < 4:
		g.add("stop "+volume, "maintain") // the next round is minutes away
	case n < 5:
		g.add("status", fmt.Sprint("follow accept to=", g.IntN(2)))
	case n < 6:
		g.add("status")
		g.follow(100)
	}
}

// withTypo sometimes breaks the manifests during a restore.
func (g *generator) withTypo(percent int, step string) string {
	if g.chance(percent) {
		return step + " typo=1"
	}
	return step
}

// twoRecoveries adds an episode in which an accident follows a restore, often before the next restore point.
func (g *generator) twoRecoveries() {
	for range 1 + g.IntN(2) {
		g.add("write", g.pick("backup", "wait 24h; maintain"))
	}

	scope := g.pick("cluster", "claim a", "claims")
	if g.database && g.chance(50) {
		scope = "database"
	}
	g.add(g.withTypo(15, "restore "+scope+" point="+g.pick("0", "1", "1", "1")))
	g.follow(20)
	if g.chance(60) {
		g.add("write")
	}

	switch n := g.IntN(10); {
	case n < 3:
		g.add(g.disturbed(30, g.withTypo(30, "rescue")))
	case n < 5:
		g.accident()
	case scope == "database":
		g.add("lose database")
	default:
		g.add(g.pick("lose volume a", "lose claim a", "lose namespace; redeploy"))
	}
	g.add("recover")
}
