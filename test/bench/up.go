package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"text/tabwriter"
	"time"
)

// upSpeeds are the speeds at which up is measured. Waits of real processes do not scale:
// etcd, for example, admits a member only when all others have been healthy for five
// seconds. The comparison shows their share.
var upSpeeds = []float64{20, 4, 1}

// delay is an entry of the region's page of delays.
type delay struct {
	What       string
	Begin, End time.Time
	Real       bool
}

// upResult has the results of up at one speed.
type upResult struct {
	speed     float64
	wall      time.Duration
	simulated time.Duration // the longest chain of delays that the region made
	held      time.Duration // the longest chain that counts waiting for real etcd too
	servers   time.Duration // CPU time of the region and its etcd and kube-apiserver processes
	links     []span
}

func measureUp(ctx context.Context, c config) ([]upResult, error) {
	var all []upResult
	for _, speed := range upSpeeds {
		r, err := measureUpAt(ctx, c, speed)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

func measureUpAt(ctx context.Context, c config, speed float64) (upResult, error) {
	r := upResult{speed: speed}
	s, err := open(ctx, c, size{3, 2}, speed)
	if err != nil {
		return r, err
	}
	defer s.Close()
	fmt.Fprintf(os.Stderr, "bench: up at speed %g\n", speed)
	o, err := s.bastide(ctx, "up", s.Stage.Env, "--yes")
	if err != nil {
		return r, err
	}
	r.wall = o.wall()
	r.servers = treeCPU(s.Access.PID)
	simulated, all, err := s.delays(ctx, o)
	if err != nil {
		return r, err
	}
	_, r.simulated = chain(simulated)
	r.links, r.held = chain(all)
	explain(o, r.links)
	return r, nil
}

// explain prints a command's chain of delays and its output, if BENCH_CHAIN is set.
func explain(o outcomeOf, links []span) {
	if os.Getenv("BENCH_CHAIN") == "" {
		return
	}
	for _, l := range links {
		fmt.Fprintf(os.Stderr, "  %8.2f s  %6.2f s  %s\n", l.begin.Sub(o.begin).Seconds(), l.took().Seconds(), l.what)
	}
	fmt.Fprint(os.Stderr, o.output)
}

// delays are those that the region made during a command, without and with the waits of real processes.
func (s *scene) delays(ctx context.Context, o outcomeOf) (simulated, all []span, err error) {
	var delays []delay
	if err := s.Page(ctx, "/sim/delays", &delays); err != nil {
		return nil, nil, err
	}
	for _, d := range delays {
		if d.Begin.Before(o.begin) || d.End.After(o.end) {
			continue
		}
		all = append(all, span{d.What, d.Begin, d.End})
		if !d.Real {
			simulated = append(simulated, span{d.What, d.Begin, d.End})
		}
	}
	return simulated, all, nil
}

func printUps(w io.Writer, results []upResult) {
	fmt.Fprintln(w, "\nup of 5 nodes from nothing, against the longest chain of delays")
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "speed\twall\tsimulated delays\twall/chain\twith real etcd's waits\twall/chain\tCPU of the region's processes\t\n")
	for _, r := range results {
		fmt.Fprintf(t, "%g\t%.1f s\t%.1f s\t%.2f\t%.1f s\t%.2f\t%.0f s\t\n", r.speed, r.wall.Seconds(), r.simulated.Seconds(), r.wall.Seconds()/r.simulated.Seconds(),
			r.held.Seconds(), r.wall.Seconds()/r.held.Seconds(), r.servers.Seconds())
	}
	_ = t.Flush()
}
