package once

import "sync"

// PerKey returns a function that remembers the result of f for each key, so that the nodes of a pool share the work.
// f has to depend only on its key, and the keys have to be few. Callers that come at the same time may each call f.
func PerKey[K comparable, V any](f func(K) V) func(K) V {
	var results sync.Map

	return func(key K) V {
		result, known := results.Load(key)
		if !known {
			result, _ = results.LoadOrStore(key, f(key))
		}
		return result.(V)
	}
}
