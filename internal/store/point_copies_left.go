package store

import (
	"context"
	"slices"
	"strings"
)

// Stored returns the IDs of the copies of which anything is left. Unlike List, it also finds one that has only old
// versions or unfinished uploads.
func (c PointCopies) Stored(ctx context.Context) (ids []string, _ error) {
	versions, uploads, err := c.Store.under(ctx, c.root())
	if err != nil {
		return nil, c.unread(err)
	}

	add := func(key string) {
		id, _, _ := strings.Cut(strings.TrimPrefix(key, c.root()), "/")
		ids = append(ids, id)
	}
	for _, v := range versions {
		if !v.IsDeleteMarker {
			add(v.Key)
		}
	}
	for _, u := range uploads {
		add(u.Key)
	}

	slices.Sort(ids)
	return slices.Compact(ids), nil
}
