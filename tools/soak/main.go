// Command soak plays a piece of the soak tier: the tests that passed longest ago, for some minutes. Run it with
// make soak MINUTES=20, which builds the programs that the tests need.
//
// After those minutes it starts no further test. A test that has begun runs to its end, because a long one could
// otherwise never pass.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"
)

func main() {
	log.SetFlags(0)
	minutes := flag.Uint("minutes", 0, "how long to start tests")
	file := flag.String("record", "", "the file that says when each test passed")
	pattern := flag.String("run", "", "play only the tests whose name matches this regular expression")
	flag.Parse()
	if err := soak(time.Duration(*minutes)*time.Minute, record(*file), *pattern, flag.Args()); err != nil {
		log.Fatal(err)
	}
}

func soak(length time.Duration, r record, pattern string, parts []string) error {
	chosen, err := regexp.Compile(pattern)
	if err != nil {
		return fmt.Errorf("RUN is no regular expression: %w", err)
	}
	tests, err := listTests(parts)
	if err != nil {
		return err
	}
	tests = slices.DeleteFunc(tests, func(t test) bool { return !chosen.MatchString(t.Name) })
	if len(tests) == 0 {
		return fmt.Errorf("no test of %v matches %q; correct PARTS or RUN", parts, pattern)
	}
	dir, err := os.MkdirTemp("", "bastide-soak-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	p := piece{length: length, parallel: 3, record: r, run: newRunner(dir, tests).run, out: log.New(os.Stdout, "", 0)}
	if slices.Contains(parts, realNodes) {
		p.parallel = 1
	}
	return p.play(ctx, tests)
}

// piece is one run of limited length.
type piece struct {
	length   time.Duration
	parallel int
	record   record
	run      func(context.Context, test) (r result, output string)
	out      *log.Logger
}

func (p piece) play(ctx context.Context, tests []test) error {
	if err := p.record.sortOldestFirst(tests); err != nil {
		return err
	}
	var (
		mu       sync.Mutex
		counts   = map[result]int{}
		failures []error
		running  sync.WaitGroup
	)
	end := time.Now().Add(p.length)
	slots := make(chan struct{}, p.parallel)
	for _, t := range tests {
		slots <- struct{}{}
		if ctx.Err() != nil || !time.Now().Before(end) {
			break
		}
		running.Go(func() {
			defer func() { <-slots }()
			r, err := p.playTest(ctx, t)
			mu.Lock()
			defer mu.Unlock()
			counts[r]++
			failures = append(failures, err)
		})
	}
	running.Wait()
	p.out.Printf("\n%d passed, %d failed, %d skipped, %d waiting", counts[passed], counts[failed], counts[skipped],
		len(tests)-counts[passed]-counts[failed]-counts[skipped])
	return errors.Join(append(failures, context.Cause(ctx))...)
}

func (p piece) playTest(ctx context.Context, t test) (result, error) {
	began := time.Now()
	r, output := p.run(ctx, t)
	if ctx.Err() != nil {
		return interrupted, nil
	}
	took := time.Since(began).Round(time.Second)
	p.out.Printf("%s\t%s\t%s\n%s", r, t, took, output)
	err := p.record.add(entry{test: t, Result: r, At: began, Seconds: took.Seconds()})
	if r == failed {
		err = errors.Join(err, fmt.Errorf("FAIL %s", t))
	}
	return r, err
}
