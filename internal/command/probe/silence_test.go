package probe

import (
	"context"
	"testing"
)

func TestOnlyLastingSilenceCountsAsARefusal(t *testing.T) {
	for lost, want := range map[int]bool{0: false, 1: false, 2: false, 3: true} {
		tries := 0
		answers := func(context.Context) bool {
			tries++
			return tries > lost
		}

		if got := staysSilent(t.Context(), 0, answers); got != want {
			t.Errorf("after %d lost connections, silent is %t, want %t", lost, got, want)
		}
	}
}
