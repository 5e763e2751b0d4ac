package talos

import (
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/talos/talostest"
)

// inFakeTime runs a test whose time passes only while everything in it waits. So a wait takes no time, and a
// busy machine reaches no limit.
func inFakeTime(t *testing.T, test func(*testing.T)) {
	talostest.Bundle(t) // its certificates are of the real time
	now := time.Now()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(now)) // the fake clock starts in 2000
		test(t)
	})
}
