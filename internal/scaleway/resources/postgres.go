package resources

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListPostgres lists the database instances, filtered by tags.
func (c *Client) ListPostgres(ctx context.Context, tags []string) ([]*rdb.Instance, error) {
	return api.List(ctx, c.Caller, "database instances", func(p api.Page) (*rdb.ListInstancesResponse, error) {
		return c.databases.ListInstances(&rdb.ListInstancesRequest{Region: c.Region, ProjectID: &c.Project, Tags: tags,
			Page:     p.Number,
			PageSize: p.Size, OrderBy: rdb.ListInstancesRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *rdb.ListInstancesResponse) ([]*rdb.Instance, uint64) { return r.Instances, uint64(r.TotalCount) })
}

// ListDatabases lists the databases of an instance.
func (c *Client) ListDatabases(ctx context.Context, instance string) ([]*rdb.Database, error) {
	return api.ListBy(ctx, c.Caller, "databases of the instance "+instance, func(v *rdb.Database) string { return v.Name },
		func(p api.Page) (*rdb.ListDatabasesResponse, error) {
			return c.databases.ListDatabases(&rdb.ListDatabasesRequest{Region: c.Region, InstanceID: instance, Page: p.Number,
				PageSize: p.Size}, p.With)
		}, func(r *rdb.ListDatabasesResponse) ([]*rdb.Database, uint64) { return r.Databases, uint64(r.TotalCount) })
}

// ListDatabaseUsers lists the users of an instance.
func (c *Client) ListDatabaseUsers(ctx context.Context, instance string) ([]*rdb.User, error) {
	return api.ListBy(ctx, c.Caller, "users of the database instance "+instance,
		func(v *rdb.User) string { return v.Name },
		func(p api.Page) (*rdb.ListUsersResponse, error) {
			return c.databases.ListUsers(&rdb.ListUsersRequest{Region: c.Region, InstanceID: instance, Page: p.Number,
				PageSize: p.Size}, p.With)
		}, func(r *rdb.ListUsersResponse) ([]*rdb.User, uint64) { return r.Users, uint64(r.TotalCount) })
}

// ListPrivileges lists what the users of an instance may do in its databases.
func (c *Client) ListPrivileges(ctx context.Context, instance string) ([]*rdb.Privilege, error) {
	id := func(p *rdb.Privilege) string { return p.UserName + " in " + p.DatabaseName }
	return api.ListBy(ctx, c.Caller, "privileges on the instance "+instance, id,
		func(p api.Page) (*rdb.ListPrivilegesResponse, error) {
			return c.databases.ListPrivileges(&rdb.ListPrivilegesRequest{Region: c.Region, InstanceID: instance, Page: p.Number,
				PageSize: p.Size}, p.With)
		}, func(r *rdb.ListPrivilegesResponse) ([]*rdb.Privilege, uint64) {
			return r.Privileges, uint64(r.TotalCount)
		})
}

// ListDatabaseSnapshots lists the snapshots of the project's database instances.
func (c *Client) ListDatabaseSnapshots(ctx context.Context) ([]*rdb.Snapshot, error) {
	return api.List(ctx, c.Caller, "snapshots of databases", func(p api.Page) (*rdb.ListSnapshotsResponse, error) {
		return c.databases.ListSnapshots(&rdb.ListSnapshotsRequest{Region: c.Region, ProjectID: &c.Project, Page: p.Number,
			PageSize: p.Size}, p.With)
	}, func(r *rdb.ListSnapshotsResponse) ([]*rdb.Snapshot, uint64) { return r.Snapshots, uint64(r.TotalCount) })
}

// FindUser looks for a user of an instance by name.
func (c *Client) FindUser(ctx context.Context, instance, name string) (*rdb.User, bool, error) {
	all, err := c.ListDatabaseUsers(ctx, instance)
	i := slices.IndexFunc(all, func(u *rdb.User) bool { return u.Name == name })
	if err != nil || i < 0 {
		return nil, false, err
	}
	return all[i], true, nil
}

// ReadPostgres returns a function that reads a database instance.
func (c *Client) ReadPostgres(id string) func(context.Context) (*rdb.Instance, error) {
	return func(ctx context.Context) (*rdb.Instance, error) {
		return c.databases.GetInstance(&rdb.GetInstanceRequest{Region: c.Region, InstanceID: id}, scw.WithContext(ctx))
	}
}

// PostgresReady waits until the instance takes changes.
func (c *Client) PostgresReady(ctx context.Context, name, id string) (*rdb.Instance, error) {
	return api.Until(ctx, c.Caller, api.Wait{What: name, To: "become ready", Limit: ForPostgres}, c.ReadPostgres(id),
		PostgresVerdict)
}

// OnPostgres makes a change of what is on an instance when it is ready, and
// again while it is busy: nothing else is taken meanwhile.
func (c *Client) OnPostgres(ctx context.Context, name, id string, change func(context.Context) error) error {
	return c.Steady(ctx, ForPostgres, func(ctx context.Context) error {
		if _, err := c.PostgresReady(ctx, name, id); err != nil {
			return err
		}
		return change(ctx)
	})
}

// PostgresVerdict judges the status of a database instance.
func PostgresVerdict(i *rdb.Instance) api.Verdict {
	v := Verdict(i.Status, rdb.InstanceStatusReady)
	if i.Status == rdb.InstanceStatusDiskFull {
		v.Failed = fmt.Sprintf("its volume of %s is full, so it accepts no writes; raise services.postgres.volume.size",
			estate.Size(SizeOf(i)))
	}
	return v
}

// SizeOf is the size of a database instance's volume.
func SizeOf(i *rdb.Instance) scw.Size {
	if i.Volume == nil {
		return 0
	}
	return i.Volume.Size
}
