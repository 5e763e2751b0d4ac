// Package garbage makes every command, including a simulated region, collect garbage less often than Go's default.
// That saves processor time and costs memory. It imports almost nothing, so that it starts before the packages that
// fill the heap.
package garbage

import (
	"os"
	"runtime/debug"
)

// percent is the value of GOGC, with which a plan of 50 nodes stays under 200 MB.
const percent = 250

func init() {
	// The etcd members of a region keep the default, because they get a GOGC even if that is empty.
	if _, isSet := os.LookupEnv("GOGC"); !isSet {
		debug.SetGCPercent(percent)
	}
}
