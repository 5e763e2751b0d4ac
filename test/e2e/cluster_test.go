//go:build cluster || soak

package e2e

import (
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/tier"
)

// TestScenes plays the scripts that need a cluster or Scaleway's CLI. Their trouble is bound to calls of a
// run, never to a time.
//
//	make quick SCENE=slow-learner
func TestScenes(t *testing.T) {
	t.Parallel()
	runScripts(t, clusterScenes)
	if tier.Soak {
		runScripts(t, soakScenes)
	}
}

// TestLongScenes starts scenes of some minutes early. Parallel subtests would start after all other tests, and
// then run alone.
func TestLongScenes(t *testing.T) {
	t.Parallel()
	var running sync.WaitGroup
	defer running.Wait()
	testscript.RunT(atOnce{t, &running, make(chan struct{}, longAtOnce)}, scriptsIn(longScenes))
}

// longAtOnce spreads them over the run, because a cluster costs processor time also while it waits for its share.
const longAtOnce = 3

// atOnce is a test whose scripts wait only for each other.
type atOnce struct {
	*testing.T
	running *sync.WaitGroup
	slots   chan struct{}
}

func (atOnce) Parallel()     {}
func (atOnce) Verbose() bool { return testing.Verbose() }

func (a atOnce) Run(name string, script func(testscript.T)) {
	a.slots <- struct{}{}
	a.running.Go(func() {
		defer func() { <-a.slots }()
		a.T.Run(name, func(t *testing.T) { script(atOnce{t, a.running, a.slots}) })
	})
}
