package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// piece is one run of the tier, or of as much as fits into some time.
type piece struct {
	length   time.Duration // 0 is no limit
	parallel int64
	timeout  time.Duration // of each test; 0 goes by its last duration
	commit   string        // empty if the results must not be recorded
	record   record
	run      func(ctx context.Context, t test, timeout time.Duration) outcome
	out      *log.Logger
}

func (p piece) play(ctx context.Context, tests []test) error {
	known, err := p.record.read()
	if err != nil {
		return err
	}
	known.sortByUrgency(tests)

	var (
		mu       sync.Mutex
		counts   = map[result]int{}
		failures []error
		running  sync.WaitGroup
	)
	end := time.Now().Add(p.length)
	slots := semaphore.NewWeighted(p.parallel)
	for _, t := range tests {
		weight := int64(1)
		if t.runsAlone() {
			weight = p.parallel
		}
		if slots.Acquire(ctx, weight) != nil || (p.length > 0 && !time.Now().Before(end)) {
			break
		}

		p.out.Printf("starting\t%s\t(%s)", t, known.standing(t))
		running.Go(func() {
			defer slots.Release(weight)
			r, err := p.playTest(ctx, t, cmp.Or(p.timeout, known[t.id].timeout()))

			mu.Lock()
			defer mu.Unlock()
			counts[r]++
			failures = append(failures, err)
		})
	}
	running.Wait()

	if counts[unmatched] > 0 && len(counts) == 1 {
		failures = append(failures, errors.New("no subtest matches RUN; correct its part after the slash"))
	}

	incomplete := counts[skipped] + counts[partial] + counts[unmatched]
	p.out.Printf("\n%d passed, %d failed, %d skipped wholly or in part, %d waiting", counts[passed], counts[failed],
		incomplete, len(tests)-counts[passed]-counts[failed]-incomplete)
	return errors.Join(append(failures, context.Cause(ctx))...)
}

func (p piece) playTest(ctx context.Context, t test, timeout time.Duration) (_ result, err error) {
	o := p.run(ctx, t, timeout)
	if ctx.Err() != nil && o.result == failed {
		return interrupted, nil
	}

	took := o.took.Round(time.Second)
	if p.commit != "" && t.only == "" {
		e := entry{result: o.result, commit: p.commit, at: time.Now(), took: took, source: t.source}
		if o.result == skipped || o.result == partial {
			e.reason = fmt.Sprintf("%.600s", o.output)
		}
		err = p.record.set(t.id, e)
	}

	p.out.Printf("%s\t%s\t%s\n%s", o.result, t, took, o.output)
	if o.result == failed {
		err = errors.Join(err, fmt.Errorf("FAIL %s", t))
	}
	return o.result, err
}
