//go:build soak

package dataloss

import (
	"slices"
	"testing"
)

func TestOtherEndingsOfRestores(t *testing.T) {
	playEndings(t, func(name string) bool { return !slices.Contains(quickEndings, name) })
}
