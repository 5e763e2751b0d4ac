package vault

import (
	"slices"
	"testing"
	"time"
)

func TestTheLaterCopyOfALedgerCounts(t *testing.T) {
	admin := KeyRecord{Digest: "1", Name: "ada", Use: AdminKey}
	member := KeyRecord{Digest: "1", Name: "ada", Use: MemberKey}
	history := []Ledger{{admin}}
	for _, step := range []struct {
		name                  string
		change                func(Ledger) Ledger
		barsAdmin, barsMember bool
	}{
		{"stays", func(l Ledger) Ledger { return l.Retire(Ledger{admin}, Ledger{admin}, nil) }, false, false},
		{"is demoted", func(l Ledger) Ledger { return l.Retire(Ledger{admin}, Ledger{member}, nil) }, true, false},
		{"leaves", func(l Ledger) Ledger { return l.Retire(Ledger{member}, nil, nil) }, true, true},
		{"is demoted by an old checkout", func(l Ledger) Ledger { return l.Retire(Ledger{admin}, Ledger{member}, nil) }, true, true},
		{"comes back as a reader", func(l Ledger) Ledger { return l.Readmit(Ledger{member}) }, true, false},
		{"comes back as an admin", func(l Ledger) Ledger { return l.Readmit(Ledger{admin}) }, false, false},
		{"leaves again", func(l Ledger) Ledger { return l.Retire(Ledger{admin}, nil, nil) }, true, true},
	} {
		now := step.change(history[len(history)-1])
		for _, old := range history {
			for _, l := range []Ledger{now, now.Merge(old...), old.Merge(now.Changed()...)} {
				if l.Bars(admin) != step.barsAdmin || l.Bars(member) != step.barsMember {
					t.Errorf("after ada %s, a merge with %v gives %v", step.name, old, l)
				}
			}
		}
		history = append(history, now)
	}
}

// An admin leaves at each stage of a rotation. Only a whole rotation that begins afterwards ends what they know.
func TestARotationIsDueUntilAWholeOneHasEnded(t *testing.T) {
	b, err := Generate("v1.13.5", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var ledger Ledger
	leave := func(name string) { ledger = ledger.Retire(Ledger{{Digest: name, Name: name, Use: AdminKey}}, nil, b) }
	rotate := func(begin func(string, time.Time) (*Bundle, error), atEachStage func()) {
		for b, err = begin("v1.13.5", time.Now()); err == nil && b.Stage() != Settled; b, err = b.Advance("v1.13.5", time.Now()) {
			atEachStage()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	want := func(names ...string) {
		t.Helper()
		if got := ledger.Knowing(b); !slices.Equal(got, slices.Sorted(slices.Values(names))) {
			t.Errorf("at the stage %q, %q know the secrets, want %q", b.Stage(), got, names)
		}
	}
	leave("before")
	rotate(b.Advance, func() { want("before") }) // only the authorities
	var during []string
	rotate(b.Begin, func() {
		leave(string(b.Stage()))
		during = append(during, string(b.Stage()))
		want(append(during, "before")...)
	})
	want(during...)
	rotate(b.Begin, func() { want(during...) })
	want()
}
