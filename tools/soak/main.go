// Command soak plays the soak tier, and records the latest result of each test. Run it with make soak, which gives it a
// clone of the checkout. It builds the programs that the tests need.
//
// It begins with the tests that failed, never ran or have changed. After -minutes it starts no further test. A test
// that has begun runs to its end, because a long one could otherwise never pass.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// recordFile is the path of the record in a checkout.
const recordFile = "tools/soak/soak.tsv"

type options struct {
	selection
	minutes  uint
	parallel int64
	checkout string
	timeout  time.Duration
	fuzzTime string
	summary  bool
	release  bool
}

func main() {
	log.SetFlags(0)
	var o options
	flag.UintVar(&o.minutes, "minutes", 0, "how long to start tests; 0 plays all")
	flag.Int64Var(&o.parallel, "parallel", 3, "how many tests run at a time")
	flag.StringVar(&o.checkout, "checkout", ".", "the checkout that gets the record, and the consoles of virtual machines")
	flag.StringVar(&o.run, "run", "", "play only the tests that go test -run would")
	flag.StringVar(&o.shard, "shard", "", "play only this shard of each part, such as 2/6")
	flag.StringVar(&o.nodes, "nodes", "", "real plays all stories on real nodes")
	flag.DurationVar(&o.timeout, "timeout", 0, "when a test counts as hanging; 0 goes by its last duration")
	flag.StringVar(&o.fuzzTime, "fuzztime", "60s", "how long to fuzz each target")
	flag.BoolVar(&o.summary, "summary", false, "only summarise the record")
	flag.BoolVar(&o.release, "release", false, "summarise the record, and fail if it does not allow a release")
	flag.Parse()
	o.parts = flag.Args()

	if err := soak(o); err != nil {
		log.Fatal(err)
	}
}

func soak(o options) error {
	if o.parallel < 1 {
		return fmt.Errorf("JOBS is %d, so no test could run; use 1 or more", o.parallel)
	}

	if o.minutes > 0 && o.shard != "" {
		return errors.New("MINUTES and SHARD both divide the soak tier; use one of them")
	}
	if i := slices.Index(o.parts, "first"); i >= 0 && o.nodes == realNodes {
		o.parts[i] = "first-real"
	}
	tests, err := o.tests()
	if err != nil {
		return err
	}
	results := record(filepath.Join(o.checkout, recordFile))
	out := log.New(os.Stdout, "", 0)
	if o.release {
		return results.checkRelease(out, tests)
	}
	if o.summary {
		return results.summarise(out, tests)
	}

	if err := o.prepare(); err != nil {
		return err
	}
	commit, err := cleanCommit()
	if err != nil {
		return err
	}
	if commit == "" {
		out.Print("nothing is recorded, because the checkout has uncommitted changes; COMMIT=HEAD leaves them out")
	}

	dir, err := os.MkdirTemp("", "bastide-soak-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	ctx, stop := untilInterrupted()
	defer stop()

	p := piece{length: time.Duration(o.minutes) * time.Minute, parallel: o.parallel, timeout: o.timeout, commit: commit,
		record: results, run: newRunner(dir, tests, o.fuzzTime).run, out: out}
	return p.play(ctx, tests)
}

// untilInterrupted returns a context that ends with a signal. A closed output counts too, as in make soak | head,
// because Go would otherwise exit at once and leave the tests running.
func untilInterrupted() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
}

// cleanCommit returns the commit of the working directory, or nothing if any file but the record differs from it.
func cleanCommit() (string, error) {
	changes, err := output("git", "status", "--porcelain", "--untracked-files=normal", "--", ".", ":!"+recordFile)
	if changes != "" || err != nil {
		return "", err
	}
	return output("git", "rev-parse", "--short=8", "HEAD")
}

func output(name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", name, args[0], err)
	}
	return strings.TrimSpace(string(out)), nil
}
