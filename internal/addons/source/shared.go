package source

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// Shared reads a chart from a cache that belongs to no environment, and downloads it if it is not there. If
// the environment pins the chart, the digests must agree. The error is ErrUnavailable if the chart may
// exist, but this machine cannot get it now.
func Shared(ctx context.Context, o Options, cache string, e *estate.Estate, c Chart) ([]byte, error) {
	// Each chart has a folder of its own, because two repositories can have charts of the same name.
	dir := filepath.Join(cache, short(strings.Join([]string{c.Repository, c.Name, c.Version, c.Digest}, " ")))
	pins, err := readLock(e.Dir)
	if err != nil {
		return nil, err
	}
	pinned := pins.find(c)
	cached, err := c.read(dir)
	if err != nil && !errors.Is(err, ErrMissing) {
		return nil, err
	}
	if err == nil && (pinned == nil || pinned.Digest == digestOf(cached)) {
		return cached, nil
	}
	archive, err := refill(ctx, o, dir, c, pinned)
	if cached != nil && errors.Is(err, ErrUnavailable) {
		return nil, outcome.Refuse(c.String()+" in the cache is not the one that "+LockFile+" pins",
			"it has the digest "+digestOf(cached)+", and "+LockFile+" says "+pinned.Digest,
			"run the command without --offline where you can reach "+c.Repository)
	}
	return archive, err
}

// refill downloads a chart into its folder of the shared cache.
func refill(ctx context.Context, o Options, dir string, c Chart, pinned *entry) ([]byte, error) {
	if o.Offline {
		return nil, c.offline()
	}
	d, err := newClient(o)
	if err != nil {
		return nil, err
	}
	found, archive, err := d.fetch(ctx, c, pinned)
	switch {
	case err != nil:
		return nil, err
	case d.simulated && isStandIn(archive):
		return nil,
			outcome.Refuse("cannot download "+c.String(), Variable+" leads to a simulated region, which has only a stand-in",
				"run the command in a shell without the variables of that region").Because(ErrUnavailable)
	case d.simulated:
		return archive, nil
	}
	if err := c.keep(dir, archive); err != nil {
		return nil, err
	}
	return archive, lockOf([]entry{found}).write(dir)
}
