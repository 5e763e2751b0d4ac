//go:build soak

package region

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/sim/metal"
	"bastide/internal/sim/nodetest"
	"bastide/internal/sim/program"
)

// Fifty-two real nodes get their first configuration, four at a time, while their
// addresses arrive: each one gives a node in maintenance another key.
func TestFirstConfigurationsOfRealNodes(t *testing.T) {
	programs, err := metal.Find(func(name string) (string, error) { return program.Find(os.Getenv, name) })
	if err != nil {
		t.Skipf("this machine cannot run real Talos nodes: %v", err)
	}
	w := newWorldWith(t, nil, nil)
	farm, err := metal.New(metal.Options{Fabric: w.fabric, Dir: t.TempDir(), Self: nodetest.Program(), Programs: programs})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = farm.Close() })
	w.machines = farm
	for round := range 13 {
		w.rerun()
		id := fmt.Sprintf("-%d-%d", os.Getpid(), round)
		w.powerOnNew(id)
		ctx, stop := context.WithCancel(t.Context())
		var arriving sync.WaitGroup
		arrived := make([]int, len(w.estate.Nodes()))
		for i, n := range w.estate.Nodes() {
			arriving.Go(func() { arrived[i] = addresses(ctx, "bastide-"+n.Name+id) })
		}
		began := time.Now()
		w.configure()
		took := time.Since(began).Round(time.Second)
		stop()
		arriving.Wait()
		t.Logf("round %d: %s, new addresses %v", round, took, arrived)
		for _, n := range w.estate.Nodes() {
			farm.Remove(n.Name + id)
		}
	}
}

// addresses gives the machine in a control group another address every half second, and
// counts them.
func addresses(ctx context.Context, group string) (n int) {
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return n
		case <-tick.C:
		}
		if pid := member(group); pid != "" && exec.Command("nsenter", "-t", pid, "-n", "ip", "addr", "add", fmt.Sprintf("10.9.%d.9/24", n), "dev", "eth0").Run() == nil {
			n++
		}
	}
}

// member is a process in a control group.
func member(group string) string {
	all, _ := filepath.Glob("/proc/[0-9]*/cgroup")
	for _, file := range all {
		if raw, err := os.ReadFile(file); err == nil && strings.Contains(string(raw), "/"+group) {
			return filepath.Base(filepath.Dir(file))
		}
	}
	return ""
}
