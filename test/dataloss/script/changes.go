package script

import (
	"fmt"
	"maps"
	"slices"

	"bastide/test/dataloss/surface"
)

// changeOfTheFile adds an episode of edits, days of work, and commands from any checkout. It ends with a restore.
func (g *generator) changeOfTheFile() {
	if g.chance(40) {
		g.add("copy")
	}
	for range 2 + g.IntN(3) {
		g.edit(g.pick(slices.Sorted(maps.Keys(surface.Edits))...))
	}
	for range 1 + g.IntN(5) {
		g.add("write", "wait 24h", "maintain")
	}

	for range 2 + g.IntN(3) {
		g.add("write")
		switch n := g.IntN(10); {
		case n < 2:
			g.edit(g.pick(g.edits...))
		case n < 4: // a day of migrations
			g.add("backup", "write")
			g.edit(g.pick(g.edits...))
			g.add("backup", g.inSomeCheckout("backup"))
		case n < 5: // a revert
			g.add(g.disturbed(15, fmt.Sprint("up checkout=", 1+g.IntN(len(g.edits)))))
		case n < 8:
			g.add(g.disturbed(15, g.inSomeCheckout(g.anyCommand())))
		case n < 9:
			g.other()
		default:
			g.accident()
			g.add("recover")
		}
	}

	point := fmt.Sprint(" point=", g.IntN(4))
	destroy := fmt.Sprint("destroy", point, " to=", g.IntN(len(surface.DeletedData)),
		g.pick("", " keys=1"), g.pick("", " file=1"))
	last := g.pick("restore cluster"+point, "restore cluster"+point, "restore etcd", "restore etcd", destroy, destroy)
	g.add("write", g.disturbed(20, g.inSomeCheckout(last)))
	if Step(last).Number("keys") > 0 && g.chance(70) { // the others wait for the advice
		g.add("iam")
	}
	g.add("recover")
}

// edit mostly takes the versions of an edit in their order, so that the second removes what the first has added.
func (g *generator) edit(name string) {
	version := len(slices.DeleteFunc(slices.Clone(g.edits), func(earlier string) bool { return earlier != name }))
	if g.chance(25) {
		version = g.IntN(len(surface.Edits[name]))
	}

	g.edits = append(g.edits, name)
	g.add(g.disturbed(15, fmt.Sprint("edit ", name, " to=", version%len(surface.Edits[name]))))
}

func (g *generator) anyCommand() string {
	command := g.pick(slices.Sorted(maps.Keys(surface.Commands))...)
	if command == "delete" {
		command += fmt.Sprint(" point=", g.IntN(4))
	}
	return command
}

func (g *generator) inSomeCheckout(command string) string {
	if len(g.edits) == 0 || g.chance(40) {
		return command
	}
	return fmt.Sprint(command, " checkout=", 1+g.IntN(len(g.edits)))
}
