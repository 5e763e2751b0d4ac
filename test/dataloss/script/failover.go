package script

import (
	"fmt"
	"math/rand/v2"
)

// WithSpareWorker makes a history in which hosts die, and maintain frees their volumes. Half of them have the pod.
func WithSpareWorker(seed uint64) History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 2))}
	g.add("with spare worker")
	g.database = g.chance(30)
	if !g.database {
		g.add("without database")
	}

	round := "maintain"
	if g.chance(50) {
		g.add("with pod")
		round = "round"
	}

	g.add("backup")
	for range 1 + g.IntN(2) {
		g.deadHost(round)
	}
	g.add("write", fmt.Sprint("restore cluster point=", g.IntN(4)), "recover")
	return g.history
}

// deadHost adds an episode from the death of a host to a healthy estate. round is the step that runs maintain.
func (g *generator) deadHost(round string) {
	g.add("write", "lose host")
	for range 1 + g.IntN(3) {
		g.add(g.disturbedAt(70, round, callsOf["release"]))
		if g.chance(20) {
			g.add(g.pick("backup", "status", "wait 1h", "repair hosts", g.disturbed(50, "up")))
		}
	}
	if g.chance(70) {
		g.add("wait 1h", round, "write")
	}
	if g.chance(40) { // this point may have the taint
		g.add("backup", "write")
	}
	if g.chance(15) {
		g.add("lose host", round)
	}

	switch g.IntN(3) {
	case 0:
		g.add("status", g.disturbedAt(40, "follow replace", callsOf["up"]), "repair hosts")
	case 1:
		g.add("repair hosts", g.disturbedAt(50, "up", callsOf["release"]))
	default:
		g.add("repair hosts", g.disturbed(40, fmt.Sprint("restore cluster point=", g.IntN(2))))
	}
	g.add(round, "recover")
}
