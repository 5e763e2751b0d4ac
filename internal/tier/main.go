package tier

import (
	"flag"
	"os"
	"runtime/debug"
	"testing"
)

// Run is m.Run for a package whose tests wait for simulated servers and make much garbage. It runs more
// tests at a time than there are cores, unless -parallel says otherwise, and collects garbage less often.
func Run(m *testing.M) int {
	if !flag.Parsed() {
		if err := flag.Set("test.parallel", "8"); err != nil {
			panic(err)
		}
	}
	if !Soak {
		// Dozens of programs share the cores, and their idle threads would spin. This affects only child processes.
		if err := os.Setenv("GOMAXPROCS", "1"); err != nil {
			panic(err)
		}
	}
	debug.SetGCPercent(400)
	return m.Run()
}
