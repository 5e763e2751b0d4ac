package script

import "fmt"

// deletedVolumes adds an episode in which claims are deleted under addons.storage.keepDeleted, and days pass before
// and after a restore.
func (g *generator) deletedVolumes() {
	g.edits = append(g.edits, "keep-deleted")
	g.add("edit keep-deleted to=0", "write")

	volume := g.pick("a", "b")
	if g.chance(30) {
		g.add("retain " + g.pick("a", "b"))
	}
	g.add(g.pick("lose claim "+volume, "lose namespace", "lose namespace; redeploy"), "wait 1h")
	g.daysOfWaiting()
	g.react(volume)
	g.daysOfWaiting()

	scope := g.pick("deleted "+volume, "deleted "+volume, "namespace", "namespace", "claim "+volume,
		g.pick("namespace", "claim "+volume, "cluster")+" point=0")
	g.add(g.disturbed(40, "restore "+scope))
	g.follow(70)
	g.add("start " + volume)
	if g.chance(30) {
		g.daysOfWaiting()
	}
	g.add(g.pick("again; recover", "recover"), "write")

	if g.chance(40) { // old marks come back
		g.add(g.pick("restore etcd", "restore cluster point=0"))
	}
	g.daysOfWaiting()
	g.add("recover")
}

func (g *generator) daysOfWaiting() {
	for range g.IntN(4) {
		switch n := g.IntN(10); {
		case n < 1:
			g.edit("keep-deleted")
		case n < 2:
			g.add(g.inSomeCheckout("maintain"))
		case n < 5:
			g.add(fmt.Sprintf("maintain %s=mark nth=%d", g.pick("kill-before", "kill-after"), 1+g.IntN(2)))
		default:
			g.add("maintain")
		}
		g.add("wait " + g.pick("24h", "72h", "192h"))
	}
}
