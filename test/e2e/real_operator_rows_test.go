//go:build linux && soak

package e2e

import (
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
)

// orderRow has a random part, because a database that has lost rows gives their numbers to others.
var orderRow = regexp.MustCompile(`\d+\|[-0-9a-f]{36}`)

// acknowledged waits until the client writes, and returns all rows that it has noted.
func (o operated) acknowledged() []string {
	o.t.Helper()
	before := -1
	grows := func(notes string) bool {
		if before < 0 {
			before = len(notes)
		}
		return len(notes) > before
	}
	return orderRow.FindAllString(o.await("a new row", grows, "exec", "client", "--", "cat", "/notes/rows"), -1)
}

// agreed waits until both instances have a row, and fails unless they have the same rows up to that one.
func (o operated) agreed(last string) sets.Set[string] {
	o.t.Helper()
	number, _, _ := strings.Cut(last, "|")
	read := func(instance string) []string {
		rows := o.await("the row "+number+" on "+instance, func(rows string) bool { return strings.Contains(rows, last) },
			"exec", "--namespace=shop", "--container=postgres", instance, "--", "psql", "-Atc", "select * from orders where n <= "+number+" order by n")
		return orderRow.FindAllString(rows, -1)
	}

	first := read("pg-1")
	second := read("pg-2")
	if !slices.Equal(first, second) {
		o.t.Errorf("the instances differ: pg-1 has %d rows, and pg-2 has %d", len(first), len(second))
	}
	return sets.New(first...)
}

func (o operated) contains(have sets.Set[string], want []string) {
	o.t.Helper()
	if lost := slices.DeleteFunc(slices.Clone(want), have.Has); len(lost) > 0 {
		o.t.Fatalf("%d of %d acknowledged rows are lost, beginning with %s", len(lost), len(want), lost[0])
	}

	o.t.Logf("both instances have all %d acknowledged rows", len(want))
	o.kubectl("wait", "--namespace=shop", "cluster/pg", "--for=condition=Ready", "--timeout=1h")
}

// forget empties the client's notes, because a restore has removed some of their rows.
func (o operated) forget() { o.shell("default/client", ": >/notes/rows") }

// keepsAllRows fails unless the database has every row that it has acknowledged.
func (o operated) keepsAllRows() {
	o.t.Helper()
	want := o.acknowledged()
	o.contains(o.agreed(want[len(want)-1]), want)
}

// goesBack fails unless a restore brings back all rows from before its point, and none from after it.
func (o operated) goesBack(restore func()) {
	o.t.Helper()
	o.forget()
	before := o.acknowledged()
	before = append(sets.List(o.agreed(before[len(before)-1])), o.acknowledged()...)
	o.bastide(0, "backup", "create", o.Stage.Env)
	o.forget()
	after := o.acknowledged()

	restore()

	now := o.acknowledged()
	have := o.agreed(now[len(now)-1])
	o.contains(have, before)
	if have.HasAny(after...) {
		o.t.Error("the database has rows from after the restore point")
	}

	o.forget()
	o.bastide(0, "status", o.Stage.Env)
}
