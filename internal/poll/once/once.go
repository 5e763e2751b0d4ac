// Package once shares one slow call, such as a request with retries, between goroutines.
//
// Its functions work like sync.OnceValue and sync.OnceValues, but later callers wait on a channel. In testing/synctest,
// a wait for a mutex stops the clock, so a test would hang if the call paused between two attempts.
package once

import "sync"

// Values returns a function that calls f only once, and returns its results each time.
func Values[A, B any](f func() (A, B)) func() (A, B) {
	call := sync.OnceValues(f)
	turn := make(chan struct{}, 1)

	return func() (A, B) {
		turn <- struct{}{}
		defer func() { <-turn }()
		return call()
	}
}

// Value is Values for a function with one result.
func Value[T any](f func() T) func() T {
	call := Values(func() (T, struct{}) { return f(), struct{}{} })

	return func() T {
		value, _ := call()
		return value
	}
}

// Start calls f in the background, and returns a function that waits for its results.
func Start[A, B any](f func() (A, B)) (await func() (A, B)) {
	await = Values(f)
	go await()
	return await
}
