package resources

import (
	"context"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListBlockSnapshots lists the snapshots of Block Storage, filtered by tags.
func (c *Client) ListBlockSnapshots(ctx context.Context, tags []string) ([]*block.Snapshot, error) {
	return c.snapshotsBy(ctx, block.ListSnapshotsRequest{Tags: tags})
}

// listSnapshots lists the project's snapshots whose name contains a text.
func (c *Client) listSnapshots(ctx context.Context, name string) ([]*block.Snapshot, error) {
	return c.snapshotsBy(ctx, block.ListSnapshotsRequest{Name: &name})
}

// snapshotsBy lists the snapshots by the name and the tags of a filter.
func (c *Client) snapshotsBy(ctx context.Context, filter block.ListSnapshotsRequest) ([]*block.Snapshot, error) {
	return api.List(ctx, c.Caller, "snapshots", func(p api.Page) (*block.ListSnapshotsResponse, error) {
		return c.blocks.ListSnapshots(&block.ListSnapshotsRequest{Zone: c.Zone, ProjectID: &c.Project, Name: filter.Name,
			Tags: filter.Tags,
			Page: p.Number, PageSize: p.Size, OrderBy: block.ListSnapshotsRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *block.ListSnapshotsResponse) ([]*block.Snapshot, uint64) { return r.Snapshots, r.TotalCount })
}

// SnapshotsNamed filters exactly; the API's own name filter matches parts.
func (c *Client) SnapshotsNamed(ctx context.Context, name string) ([]*block.Snapshot, error) {
	all, err := c.listSnapshots(ctx, name)
	if err != nil {
		return nil, err
	}
	var exact []*block.Snapshot
	for _, s := range all {
		if s.Name == name {
			exact = append(exact, s)
		}
	}
	return exact, nil
}

// ReadSnapshot returns a function that reads a snapshot of a disk.
func (c *Client) ReadSnapshot(id string) func(context.Context) (*block.Snapshot, error) {
	return func(ctx context.Context) (*block.Snapshot, error) {
		return c.blocks.GetSnapshot(&block.GetSnapshotRequest{Zone: c.Zone, SnapshotID: id}, scw.WithContext(ctx))
	}
}
