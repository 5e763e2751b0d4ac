//go:build linux && soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/maintain"
	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/session"
	"bastide/internal/sim/nodetest"
	"bastide/internal/ui"
)

// footprint is what a process holds between two rounds.
type footprint struct {
	heap              uint64
	goroutines, files int
}

// measureFootprint returns the least of some readings, because connections take a moment to close.
func measureFootprint(b *testing.B) (least footprint) {
	b.Helper()
	for i := range 10 {
		time.Sleep(100 * time.Millisecond)
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		files, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			b.Fatal(err)
		}
		now := footprint{m.HeapAlloc, runtime.NumGoroutine(), len(files)}
		if i == 0 {
			least = now
		}
		least = footprint{min(least.heap, now.heap), min(least.goroutines, now.goroutines), min(least.files, now.files)}
	}
	return least
}

// BenchmarkRounds compares this process after 100 rounds of maintain with itself after all. They connect to
// the API, both stores, the bastion, Talos and Kubernetes. Give their number as -benchtime 1000x.
func BenchmarkRounds(b *testing.B) {
	nodetest.Kubernetes(b)
	check := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	e, err := estate.Load("testdata/estates/snapshots")
	check(err)
	s, err := rehearsal.Build(e, filepath.Join(b.TempDir(), "stage"), time.Now())
	check(err)
	p, err := rehearsal.Open(b.Context(), s, bastide, 20)
	check(err)
	b.Cleanup(func() { check(p.Close()) })
	for _, args := range [][]string{{"up", s.Env, "--yes"}, {"etcd", "snapshot", s.Env}} {
		if out, err := p.Command(b.Context(), args...).CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, out)
		}
	}
	for _, kv := range s.Environ(p.Access) {
		name, value, _ := strings.Cut(kv, "=")
		b.Setenv(name, value)
	}
	masks := ui.Redact(nil)
	keeper := maintain.Keeper{Every: time.Minute, Mask: masks.String, Config: session.Config{Path: s.Env, Need: estate.Running, LookupEnv: os.LookupEnv,
		Patience: time.Nanosecond, Notice: func(text string) { b.Log(text) }, Learnt: masks.Add}}
	var seen []footprint
	rounds, whole := 0, 0
	for b.Loop() {
		if r := keeper.Round(b.Context()); r.SawAll {
			whole++
		}
		rounds++
		if rounds == 10 || rounds%100 == 0 {
			b.StopTimer()
			f := measureFootprint(b)
			seen = append(seen, f)
			_, _ = fmt.Printf("after %4d rounds: live heap %d kB, %d goroutines, %d open files\n", rounds, f.heap>>10, f.goroutines, f.files)
			b.StartTimer()
		}
	}
	if whole < rounds*9/10 {
		b.Fatalf("only %d of %d rounds saw the cluster", whole, rounds)
	}
	if len(seen) < 2 {
		return
	}
	first := seen[min(1, len(seen)-2)]
	last := seen[len(seen)-1]
	if last.heap > first.heap+1<<20 || last.goroutines > first.goroutines+10 || last.files > first.files+5 {
		_ = pprof.Lookup("goroutine").WriteTo(os.Stdout, 1)
		b.Errorf("the process grew from %+v to %+v", first, last)
	}
}
