//go:build cluster || soak

package stories

import (
	"testing"

	"bastide/internal/tier"
)

// TestScenes plays the scripts that need a cluster or Scaleway's CLI. Their trouble is bound to calls of a
// run, never to a time.
//
//	go test -tags soak ./stories -run TestScenes/slow-learner
func TestScenes(t *testing.T) {
	t.Parallel()
	runScripts(t, clusterScenes)
	if tier.Soak {
		runScripts(t, soakScenes)
	}
}
