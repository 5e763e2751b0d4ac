//go:build cluster || soak

package dataloss

import (
	"slices"
	"strings"
	"testing"

	"bastide/test/dataloss/script"
)

// restoreKind is a restore with the calls at which it is stopped, one in each of its stages.
type restoreKind struct {
	name, start string
	stages      []string
}

// recorded is the last call of the first write of the entry.
const recorded = "record nth=3"

var restoreKinds = []restoreKind{
	{"rescue", "rescue", []string{recorded, "bootstrap"}},
	{"etcd", "restore etcd", []string{recorded, "reset", "bootstrap"}},
	{"point", "restore cluster point=0", []string{recorded, "server", "load", "reset", "bootstrap"}},
	{"database", "restore database point=0", []string{recorded, "rights", "load"}},
	{"claim", "restore claim a point=0", []string{recorded, "mark"}},
	{"namespace", "lose namespace; restore namespace point=0", []string{recorded, "volume"}},
}

// endings are the commands that can finish a restore. up refuses in some stages, and then the resume command does it.
var endings = []string{"again", "resume", "up"}

// endingRow is a restore that is killed in a stage, continued and interrupted, and then finished.
type endingRow struct {
	kind          restoreKind
	stage, ending string
}

func (r endingRow) name() string {
	return r.kind.name + "-" + strings.Fields(r.stage)[0] + "-" + r.ending
}

// history returns the row's steps. After the ending, the resume command runs once more, and then etcd is lost.
func (r endingRow) history(t *testing.T) script.History {
	steps := []string{"backup", "write", r.kind.start + " kill-after=" + r.stage, "status", "resume interrupt=journal",
		"write", r.ending, "status", "write", "resume", "status", "write", "rescue", "recover"}

	h, err := script.Parse(strings.ReplaceAll(strings.Join(steps, "\n"), "; ", "\n"))
	must(t, err)
	return h
}

func endingRows() (all []endingRow) {
	for _, kind := range restoreKinds {
		for _, stage := range kind.stages {
			for _, ending := range endings {
				all = append(all, endingRow{kind, stage, ending})
			}
		}
	}
	return all
}

// quickEndings are the rows that every run of the tests plays. The soak tier plays the others too.
var quickEndings = []string{"rescue-bootstrap-resume", "point-bootstrap-up", "etcd-reset-again"}

func TestEndingsOfRestores(t *testing.T) {
	playEndings(t, func(name string) bool { return slices.Contains(quickEndings, name) })
}

func playEndings(t *testing.T, chosen func(name string) bool) {
	for _, row := range endingRows() {
		if !chosen(row.name()) {
			continue
		}

		t.Run(row.name(), func(t *testing.T) {
			counts := map[string]int{}
			h := row.history(t)
			v := playInProcess(t, h, counts)
			t.Log("\n" + v.log)
			must(t, v.err)

			if counts[kills] != 1 || counts[interrupts] != 1 {
				t.Errorf("%d kills and %d interrupts have struck, want one of each", counts[kills], counts[interrupts])
			}
			if counts["rescue"] < strings.Count(h.String(), "rescue") {
				t.Error("the rescue was not played, because the restore has not ended")
			}
		})
	}
}
