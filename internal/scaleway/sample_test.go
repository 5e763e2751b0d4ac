package scaleway_test

import (
	"iter"

	"bastide/internal/tier"
)

// killPoints counts the calls at which a table kills a run, without an end. The soak tier takes every call.
// The others take every nth, and not the same ones before and after a call.
func killPoints(nth int64, after bool) iter.Seq[int64] {
	step := tier.Pick(nth, nth, 1)
	first := int64(1)
	if after {
		first += step / 2
	}
	return func(yield func(int64) bool) {
		for n := first; yield(n); n += step {
		}
	}
}
