package status

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/talos/diagnosis"
)

func TestWatchSaysWhatBeginsAndEnds(t *testing.T) {
	var watch Watch
	now := time.Now()
	next := func(r Reading, want ...string) {
		t.Helper()
		if got := watch.Next(r); !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("%q, want %q", got, want)
		}
	}
	read := func(change func(world)) Reading {
		w := newWorld(t)
		change(w)
		return Reading{Status: w.judge(), At: now}
	}
	notReady := func(why string) Reading {
		return read(func(w world) { w.Kubernetes[3].Ready, w.Kubernetes[3].Why = false, why })
	}
	healthy := read(func(world) {})
	next(healthy, "healthy")
	next(healthy)
	next(notReady("one reason"), "problem: staging-system-1 is NotReady")
	next(notReady("another reason"))
	next(read(func(w world) { w.lose("staging-system-1", diagnosis.Off) }), "problem: staging-system-1 is off")

	// A worse problem hides the others. That does not solve them.
	next(read(func(w world) { w.loseQuorum(diagnosis.Off) }), "problem: etcd has no quorum")
	next(read(func(w world) { w.loseQuorum(diagnosis.Gone) }), "problem: etcd has lost its quorum")
	next(healthy, "solved: staging-system-1", "solved: the control plane", "healthy")

	next(Unread("", errors.New("the file is wrong")), "problem: the status could not be read: the file is wrong")
	if last := watch.Last; last.Healthy || last.Estate != "staging" || !last.At.Equal(now) {
		t.Errorf("the metrics get %+v", last)
	}
	next(read(func(w world) { w.Survey.Inventory.Items = nil }), "problem: staging has no resources")
}
