package script

import (
	"slices"
	"strings"
)

// Shrink leaves out steps and faults for as long as the history still fails.
func Shrink(h History, fails func(History) bool) History {
	for size := max(1, len(h)/3); size > 0; size /= 2 {
		for i := len(h) - size - 1; i >= 0; i -= size { // the last step is the one that fails
			if shorter := slices.Concat(h[:i], h[i+size:]); fails(shorter) {
				h = shorter
			}
		}
	}
	for i, s := range h {
		if s.Fault().How == "" {
			continue
		}
		plain, _, _ := strings.Cut(string(s), " "+s.Fault().How+"=")
		if simpler := slices.Replace(slices.Clone(h), i, i+1, Step(plain)); fails(simpler) {
			h = simpler
		}
	}
	return h
}
