package store

import (
	"slices"
	"sync"
	"testing"
	"time"
)

func TestTheLockSaysWhatChanges(t *testing.T) {
	p := newPlace(t)
	s := p.store(Terms{})
	h := p.acquire(s)
	h.SetChanging(Changing{Nodes: map[string]time.Time{"w-1": time.Now().Add(-time.Hour)}})
	var steps sync.WaitGroup
	for range 4 {
		steps.Go(func() { h.Renew(t.Context()) })
	}
	steps.Wait()
	lock, err := s.Current(t.Context())
	if err != nil || h.Err() != nil {
		t.Fatal(err, h.Err())
	}
	if since := lock.Since(lock.Changing.Nodes["w-1"]); since < time.Hour || lock.Since(lock.Acquired) >= since {
		t.Errorf("w-1 changes for %s, under a lock of %s", since, lock.Since(lock.Acquired))
	}
	h.Release(t.Context())
	if got := p.keys(s.Bucket); !slices.Equal(got, []string{proofKey}) {
		t.Errorf("after the release the bucket holds %v", got)
	}
}
