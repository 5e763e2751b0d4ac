package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"text/tabwriter"
	"time"
)

// added is the additional time of each API call.
const added = 100 * time.Millisecond

// planResult has the results of plan for one size.
type planResult struct {
	nodes  int
	raised time.Duration
	rounds []planRound
}

// planRound adds the delay to Scaleway's API, or also to the nodes' API.
type planRound struct {
	what  string
	calls int // of Scaleway's API
	rpcs  int // of the nodes' Talos API
	deep  int // links of the chain
	chain time.Duration
	wall  time.Duration
	cpu   time.Duration
	peak  int64
}

func (r planRound) ratio() float64 { return float64(r.wall) / float64(r.chain) }

// measurePlan creates an estate, plans it with slow APIs and stops its region.
func measurePlan(ctx context.Context, c config, nodes int) (planResult, error) {
	result := planResult{nodes: nodes}
	s, err := open(ctx, c, size{3, nodes - 3}, c.raise)
	if err != nil {
		return result, err
	}
	defer s.Close()
	// The calls of the maintenance pod would count as those of the plan.
	if err := addToFile(s.Stage.Env, "maintenance: {inCluster: false}"); err != nil {
		return result, err
	}
	fmt.Fprintf(os.Stderr, "bench: raising %d nodes\n", nodes)
	o, err := s.bastide(ctx, "up", s.Stage.Env, "--yes", "--timeout", "30m")
	if err != nil {
		return result, err
	}
	result.raised = o.wall()
	for _, way := range []struct {
		what string
		rpc  time.Duration
	}{{"Scaleway", 0}, {"Scaleway and Talos", added}} {
		if err := s.slow(ctx, c.raise, added, way.rpc, 0); err != nil {
			return result, err
		}
		r, err := s.round(ctx, c)
		if err != nil {
			return result, err
		}
		r.what = way.what
		result.rounds = append(result.rounds, r)
	}
	return result, nil
}

// round runs plan several times and returns the run with the median time.
func (s *scene) round(ctx context.Context, c config) (planRound, error) {
	var all []planRound
	var walls []time.Duration
	for range c.runs {
		r, err := s.once(ctx)
		if err != nil {
			return r, err
		}
		all, walls = append(all, r), append(walls, r.wall)
	}
	middle := median(walls)
	for _, r := range all {
		if r.wall == middle {
			return r, nil
		}
	}
	return all[0], nil
}

func (s *scene) once(ctx context.Context) (planRound, error) {
	if _, err := s.calls(ctx); err != nil { // those before
		return planRound{}, err
	}
	// Exit code 0 means that the estate is up to date.
	o, err := s.bastide(ctx, "plan", s.Stage.Env, "--exit-code")
	if err != nil {
		return planRound{}, err
	}
	calls, err := s.calls(ctx)
	if err != nil {
		return planRound{}, err
	}
	r := planRound{wall: o.wall(), cpu: o.cpu, peak: o.peak}
	var spans []span
	for _, call := range calls {
		if call.rpc() {
			r.rpcs++
		} else {
			r.calls++
		}
		spans = append(spans, call.span())
	}
	links, took := chain(spans)
	r.deep, r.chain = len(links), took
	if os.Getenv("BENCH_CHAIN") != "" {
		for _, l := range links {
			fmt.Fprintf(os.Stderr, "  %8.1f ms  %6.1f ms  %s\n", ms(l.begin.Sub(o.begin)), ms(l.took()), l.what)
		}
		fmt.Fprintf(os.Stderr, "  ended %8.1f ms, cpu %s\n", ms(o.wall()), o.cpu)
	}
	return r, nil
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func printPlans(w io.Writer, results []planResult) {
	if len(results) == 0 {
		return
	}
	fmt.Fprintf(w, "\nplan of a live estate, %s added to every call of\n", added)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	_, _ = fmt.Fprint(t, "nodes\tAPIs\tcalls\tRPCs\tchain\tlinks\twall\twall/chain\tCPU\tpeak memory\tup took\t\n")
	for _, r := range results {
		for _, p := range r.rounds {
			fmt.Fprintf(t, "%d\t%s\t%d\t%d\t%.2f s\t%d\t%.2f s\t%.2f\t%.2f s\t%d MB\t", r.nodes, p.what, p.calls, p.rpcs, p.chain.Seconds(), p.deep, p.wall.Seconds(), p.ratio(), p.cpu.Seconds(), p.peak>>20)
			fmt.Fprintf(t, "%.0f s\t\n", r.raised.Seconds())
		}
	}
	_ = t.Flush()
}
