// Package garbage makes commands collect garbage less often than Go's default, because most take a few seconds. It
// imports almost nothing, so that it starts before the packages that fill the heap.
package garbage

import (
	"os"
	"runtime/debug"
	"slices"
)

// percent is the value of GOGC, with which a plan of 50 nodes stays under 200 MB.
const percent = 250

func init() {
	// A region runs for long, and keeps the default. So do its etcd members, which get a GOGC even if that is empty.
	_, isSet := os.LookupEnv("GOGC")
	if !isSet && !slices.Contains(os.Args, "sim") {
		debug.SetGCPercent(percent)
	}
}
