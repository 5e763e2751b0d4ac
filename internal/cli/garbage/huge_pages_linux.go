package garbage

import (
	"runtime"
	"runtime/debug"
	"syscall"
)

// hugeHeap is about the largest heap of a plan of 50 nodes.
const hugeHeap = 64 << 20

// preferHugePages asks the kernel to back the next hugeHeap bytes of the heap with huge pages, which many distributions
// use only on request. Without them, page faults take an eighth of a plan's processor time.
//
// The advice has to follow the runtime's own mmap. So this allocates the range without touching it, and frees it again.
// The runtime fills free ranges before it maps more.
func preferHugePages() {
	before := debug.SetGCPercent(-1)
	_ = syscall.Madvise(make([]byte, hugeHeap), syscall.MADV_HUGEPAGE) // a kernel without huge pages is only slower
	debug.SetGCPercent(before)

	runtime.GC() // after the percent is restored, or the runtime would prepare for an endless heap
}
