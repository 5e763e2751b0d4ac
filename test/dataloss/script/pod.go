package script

import (
	"math/rand/v2"
	"strings"
)

// WithPod is the history of [Generate] on an estate with the pod of maintain, which does most of the upkeep.
func WithPod(seed uint64) History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 1))}
	g.add("with pod")
	for _, step := range Generate(seed) {
		g.add(g.withRounds(step))
	}
	return g.history
}

func (g *generator) withRounds(step Step) string {
	line := string(step)
	switch verb := step.Words()[0]; {
	case step.Option("checkout") != "":
	case verb == "maintain" && g.chance(20):
		return g.disturbed(30, "edit pod") + "; round old; round"
	case verb == "maintain" && g.chance(80):
		return g.disturbed(35, "round")
	case verb == "restore" && step.Fault().How != "" && g.chance(40):
		return line + g.pick("; round", "; wait 24h; round")
	case verb == "lose" && g.chance(40): // nobody looks, until the last point with the data is too old
		if strings.HasSuffix(line, " b") && g.chance(70) {
			line = "lose application b"
		}
		return line + strings.Repeat("; wait 168h; round", 3)
	}
	return line
}
