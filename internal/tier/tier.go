// Package tier tells a test which tier runs. Only tests import it.
//
// The build tag of a file chooses the first tier that runs its tests, and each tier includes those before it:
//
//	no tag            make test       needs Go alone
//	cluster || soak   make test-all   also needs Kubernetes's control plane
//	soak              make soak       also needs real Talos nodes, real charts, OpenTofu and a browser
//
// A test with a large table uses this package to play a fixed sample of it, and all of it in the soak tier.
package tier

import (
	"iter"
	"maps"
	"slices"
)

// Pick returns the value for the tier that runs.
func Pick[T any](quick, cluster, soak T) T {
	switch {
	case Soak:
		return soak
	case Cluster:
		return cluster
	}
	return quick
}

// Sample yields every nth of all, starting with the first. The soak tier gets all.
func Sample[T any](n int, all []T) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		for i := 0; i < len(all); i += Pick(n, n, 1) {
			if !yield(i, all[i]) {
				return
			}
		}
	}
}

// Rows yields every nth row of a table in the order of the names. The soak tier gets all. Tests that share a
// table get other rows with another offset.
func Rows[T any](n, offset int, table map[string]T) iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		for i, name := range slices.Sorted(maps.Keys(table)) {
			if (Soak || (i+offset)%n == 0) && !yield(name, table[name]) {
				return
			}
		}
	}
}
