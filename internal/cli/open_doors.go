package cli

import (
	"errors"
	"maps"
	"slices"
	"sync"
)

// openDoors remembers the ways to the nodes that a command has failed to shut.
type openDoors struct {
	mu       sync.Mutex
	failures map[string]error // of the last attempt, by way
}

func (d *openDoors) note(way string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.failures == nil {
		d.failures = map[string]error{}
	}
	d.failures[way] = err
}

// check returns the result of the command, which has failed if it leaves one open.
func (d *openDoors) check(result error) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	open := errors.Join(slices.Collect(maps.Values(d.failures))...)
	if open == nil {
		return result
	}
	if _, quiet := errors.AsType[exit](result); quiet {
		return open
	}
	return errors.Join(result, open)
}
