package resources

import (
	"context"
	"errors"
	"slices"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListServers lists servers that have all of the tags.
func (c *Client) ListServers(ctx context.Context, tags []string) ([]*instance.Server, error) {
	return api.List(ctx, c.Caller, "servers", func(p api.Page) (*instance.ListServersResponse, error) {
		return c.instances.ListServers(&instance.ListServersRequest{Zone: c.Zone, Project: &c.Project, Tags: tags,
			Page:    p.Number,
			PerPage: p.Size, Order: instance.ListServersRequestOrderCreationDateAsc}, p.With)
	}, func(r *instance.ListServersResponse) ([]*instance.Server, uint64) {
		for _, s := range r.Servers {
			Prune(s)
		}
		return r.Servers, uint64(r.TotalCount)
	})
}

// ListInstanceIPs lists the public addresses for Instances, filtered by tags.
func (c *Client) ListInstanceIPs(ctx context.Context, tags []string) ([]*instance.IP, error) {
	return api.List(ctx, c.Caller, "flexible addresses in "+string(c.Zone),
		func(p api.Page) (*instance.ListIPsResponse, error) {
			return c.instances.ListIPs(&instance.ListIPsRequest{Zone: c.Zone, Project: &c.Project, Tags: tags, Page: p.Number,
				PerPage: p.Size}, p.With)
		}, func(r *instance.ListIPsResponse) ([]*instance.IP, uint64) { return r.IPs, uint64(r.TotalCount) })
}

// ReadServer returns a function that reads an Instance.
func (c *Client) ReadServer(id string) func(context.Context) (*instance.Server, error) {
	return func(ctx context.Context) (*instance.Server, error) {
		r, err := c.instances.GetServer(&instance.GetServerRequest{Zone: c.Zone, ServerID: id}, scw.WithContext(ctx))
		if err != nil {
			return nil, err
		}
		return Given(Prune(r.Server))
	}
}

// Prune drops empty entries from a server, so that nothing further down has to
// reckon with them.
func Prune(s *instance.Server) *instance.Server {
	if s != nil {
		s.PrivateNics = slices.DeleteFunc(s.PrivateNics, func(n *instance.PrivateNIC) bool { return n == nil })
	}
	return s
}

// Given turns an answer whose envelope is empty into an error: whether there is
// anything cannot be told from it.
func Given[T any](v *T) (*T, error) {
	if v == nil {
		return nil, &api.LostError{Method: "the", Path: "call", Err: errors.New("the answer is empty")}
	}
	return v, nil
}
