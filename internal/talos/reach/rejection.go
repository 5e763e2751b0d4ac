package reach

import (
	"context"
	"strings"

	"bastide/internal/estate"
)

// MayRejectOurAuthority reports whether a node may have failed a call because it does not accept the authority of this
// client's certificate. That happens if its rotation has gone further than that of the secrets bundle. If the bundle
// itself is about to retire that authority, only an answer of the node rules this out.
//
// TLS 1.3 sends that alert after the handshake. This connection only reads, because a request could fail at its first
// write and never see the alert. A node that accepts the certificate sends its HTTP/2 settings at once.
func (c *Client) MayRejectOurAuthority(ctx context.Context, n estate.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, c.Limits.Contact)
	defer cancel()

	retiring := c.Reader == nil && c.Bundle.UsesRetiringAuthority()
	at := c.At()
	seen, conn := c.shakeAny(ctx, at.Nodes[n.Name], at.VLANs[n.Name].Public)
	if conn == nil {
		return retiring && seen.State != Ours // otherwise the node's own certificate is invalid, which explains the call
	}
	context.AfterFunc(ctx, func() { Drop(conn) }) // a tunnel has no deadlines

	_, err := conn.Read(make([]byte, 1))
	if err == nil {
		return false
	}

	if strings.Contains(err.Error(), "unknown certificate authority") { // its type is not exported
		c.rejections.Store(n.Name, true)
		return true
	}
	return retiring
}

// HasRejectedOurAuthority reports whether a node has sent that alert to this client.
func (c *Client) HasRejectedOurAuthority(n estate.Node) bool {
	_, has := c.rejections.Load(n.Name)
	return has
}
