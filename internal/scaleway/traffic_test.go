package scaleway_test

import (
	"sync"
	"time"
)

// traffic counts the calls that a region is working on.
type traffic struct {
	mu      sync.Mutex
	open    int
	changed time.Time
}

func (t *traffic) change(by int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open += by
	t.changed = time.Now()
}

// drain waits until no call is open and none has come or gone for a moment:
// what a killed process had sent still lands.
func (t *traffic) drain() {
	const moment = 5 * time.Millisecond
	for {
		t.mu.Lock()
		quiet := t.open == 0 && time.Since(t.changed) > moment
		t.mu.Unlock()
		if quiet {
			return
		}
		time.Sleep(moment)
	}
}
