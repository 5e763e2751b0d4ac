package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"
)

// rollSpeed is the real one: bastide watches each node for some seconds, and a faster region does not shorten that.
const rollSpeed = 1

// rollEstate has no add-ons. With them, five API servers on two cores would measure the machine.
const rollEstate = "test/bench/testdata/roll"

// rolled has the result of an upgrade that reboots every node.
type rolled struct {
	of      size
	wall    time.Duration
	minimum time.Duration // the longest chain of delays: all reboots, one after the other, without bastide's own time
}

// measureRoll upgrades Talos, so that each node reboots.
func measureRoll(ctx context.Context, c config, of size) (rolled, error) {
	r := rolled{of: of}
	c.env = rollEstate
	s, err := open(ctx, c, of, rollSpeed)
	if err != nil {
		return r, err
	}
	defer s.Close()
	fmt.Fprintf(os.Stderr, "bench: up of %d nodes, then an upgrade of each\n", of.nodes())
	if _, err := s.bastide(ctx, "up", s.Stage.Env, "--yes"); err != nil {
		return r, err
	}
	o, err := s.bastide(ctx, "upgrade", s.Stage.Env, "--to", "v1.14.1", "--yes")
	if err != nil {
		return r, err
	}
	_, all, err := s.delays(ctx, o)
	r.wall = o.wall()
	links, minimum := chain(all)
	r.minimum = minimum
	explain(o, links)
	return r, err
}

func (r rolled) print(w io.Writer) {
	fmt.Fprintf(w, "\n%d control plane nodes and %d workers upgraded one by one at speed %d: %.1f s, %.2f times the minimum of %.1f s\n",
		r.of.controlPlane, r.of.workers, rollSpeed, r.wall.Seconds(), r.wall.Seconds()/r.minimum.Seconds(), r.minimum.Seconds())
}
