package reach

import (
	"context"
	"strings"

	"bastide/internal/estate"
)

// RejectsOurAuthority reports whether a node does not accept the authority of this client's certificate. That happens
// if its rotation has gone further than that of the secrets bundle.
//
// TLS 1.3 sends that alert after the handshake. This connection only reads, because a request could fail at its first
// write and never see the alert. A node that accepts the certificate sends its HTTP/2 settings at once.
func (c *Client) RejectsOurAuthority(ctx context.Context, n estate.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, c.Limits.Contact)
	defer cancel()

	at := c.At()
	_, conn := c.shakeAny(ctx, at.Nodes[n.Name], at.VLANs[n.Name].Public)
	if conn == nil {
		return false
	}
	context.AfterFunc(ctx, func() { Drop(conn) }) // a tunnel has no deadlines

	_, err := conn.Read(make([]byte, 1))
	return err != nil && strings.Contains(err.Error(), "unknown certificate authority") // its type is not exported
}
