package door

import (
	"errors"
	"testing"
	"time"
)

func TestProhibitedChannelsMoveToAtMostEightConnections(t *testing.T) {
	key := newKey(t)
	b := startBastion(t, key)
	b.targets["172.16.0.11:50000"] = echo(t)
	b.channels = 2
	d := open(t, config(t, b, key))

	for i := range 16 {
		if _, err := dial(t, d, "172.16.0.11:50000"); err != nil {
			t.Fatalf("channel %d: %v", i+1, err)
		}
	}
	if _, err := d.DialContext(timeout(t, time.Second), "tcp", "172.16.0.11:50000"); err == nil || b.count() != 8 {
		t.Errorf("one channel too many: %v, with %d connections", err, b.count())
	}
}

func TestAProhibitedAddressCostsOneMoreConnection(t *testing.T) {
	key := newKey(t)
	b := startBastion(t, key)
	b.targets["172.16.0.11:50000"] = echo(t)
	b.targets["172.16.0.11:3"] = forbidden
	d := open(t, config(t, b, key))
	if _, err := dial(t, d, "172.16.0.11:50000"); err != nil {
		t.Fatal(err)
	}

	for range 5 {
		_, err := dial(t, d, "172.16.0.11:3")
		var failed *DialError
		if !errors.As(err, &failed) || failed.Failure != Prohibited || b.count() != 2 {
			t.Fatalf("got %v, with %d connections", err, b.count())
		}
	}
}
