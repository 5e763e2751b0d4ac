package talos

import (
	"context"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"bastide/internal/plan"
	"bastide/internal/talos/diagnosis"
)

// Look asks each control plane node twice at the same time. A node that has just booted may refuse only one of them.
func TestANodeThatComesUpDuringALookIsNotSilent(t *testing.T) {
	t.Parallel()
	patient := quick
	patient.Patience = time.Hour
	s := newScene(t).with(patient)
	live := plan.Live{Steps: cloud(s.estate)}
	for range 20 { // either question may come first
		var first sync.Once
		s.cluster.Reach.Dial = func(ctx context.Context, network, address string) (conn net.Conn, err error) {
			if address == s.cluster.Reach.At().Nodes["staging-cp-1"].String()+":50000" {
				first.Do(func() { err = syscall.ECONNREFUSED })
			}
			if err != nil {
				return nil, err
			}
			return s.farm.dial(ctx, network, address)
		}
		seen := s.cluster.Look(t.Context(), live)
		if silent := s.cluster.ControlPlane(live, seen.health).In(diagnosis.Silent); len(silent) > 0 {
			t.Fatalf("%v answered, and counts as silent:\n%s", silent, seen.health.Describe())
		}
	}
}
