package once

import (
	"slices"
	"strings"
	"testing"
)

func TestEachKeyIsComputedOnce(t *testing.T) {
	var computed []string
	upper := PerKey(func(key string) string {
		computed = append(computed, key)
		return strings.ToUpper(key)
	})

	got := []string{upper("a"), upper("b"), upper("a")}

	if want := []string{"A", "B", "A"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if want := []string{"a", "b"}; !slices.Equal(computed, want) {
		t.Errorf("computed %q, want %q", computed, want)
	}
}
