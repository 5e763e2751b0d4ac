package reach

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"bastide/internal/estate"
)

// A node of Elastic Metal filters by itself, so after a move it does not let the admin in until it has
// the new admin.cidrs. Control plane nodes do, because Scaleway's API opens their firewall. Their Talos
// API passes on requests that name another node.

// FindDetour looks for a control plane node that reaches a node, and remembers it.
func (c *Client) FindDetour(ctx context.Context, n estate.Node) bool {
	if !c.Estate.Public() || !OnlyDoor(n) {
		return false
	}
	for _, via := range c.ControlPlaneNodes() {
		if s, err := c.around(via, n); err == nil {
			_, err = s.Version(ctx)
			s.Close()
			if err == nil {
				c.detours.Store(n.Name, via)
				return true
			}
		}
	}
	return false
}

// detour opens a session by the way that FindDetour found. It is nil if there is none.
func (c *Client) detour(n estate.Node) (*Session, error) {
	if via, found := c.detours.Load(n.Name); found {
		return c.around(via.(estate.Node), n)
	}
	return nil, nil
}

// around opens a session through another node.
func (c *Client) around(via, n estate.Node) (*Session, error) {
	at := c.At().Nodes
	name := func(ctx context.Context) context.Context {
		return metadata.AppendToOutgoingContext(ctx, "node", at[n.Name].String())
	}
	return c.Admit(at[via.Name], nil,
		grpc.WithUnaryInterceptor(func(ctx context.Context, method string, in, out any, conn *grpc.ClientConn,
			call grpc.UnaryInvoker, o ...grpc.CallOption) error {
			return call(name(ctx), method, in, out, conn, o...)
		}),
		grpc.WithStreamInterceptor(func(ctx context.Context, d *grpc.StreamDesc, conn *grpc.ClientConn, method string,
			open grpc.Streamer, o ...grpc.CallOption) (grpc.ClientStream, error) {
			return open(name(ctx), d, conn, method, o...)
		}))
}

// OnlyDoor says whether a node's own firewall could shut bastide out for good. An Instance has a
// security group instead, which the cloud's API opens again.
func OnlyDoor(n estate.Node) bool { return n.Metal != nil }
