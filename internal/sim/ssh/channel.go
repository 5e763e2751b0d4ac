package ssh

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	xssh "golang.org/x/crypto/ssh"

	"bastide/internal/sim/fault"
)

// dialLimit is the time limit of a connection attempt.
const dialLimit = 30 * time.Second

// forwardRequest is the content of a direct-tcpip request (RFC 4254, 7.2).
type forwardRequest struct {
	Host       string
	Port       uint32
	Originator string
	From       uint32
}

// openChannel answers a client's request for a channel.
func (b *bastion) openChannel(ctx context.Context, asked xssh.NewChannel) {
	refusal := b.gateway.behaves().Refusal
	if refusal == fault.RefusalAfterAccept && asked.ChannelType() == "direct-tcpip" {
		b.acceptFirst(ctx, asked)
		return
	}

	target, reason, text := b.connect(ctx, asked)
	if target == nil {
		b.gateway.log.Debug("bastion refuses a channel", "type", asked.ChannelType(), "reason", reason, "text", text)
		if refusal == fault.RefusalBare {
			text = "open failed"
		}
		_ = asked.Reject(reason, text)
		return
	}
	channel, requests, err := asked.Accept()
	if err != nil {
		_ = target.Close()
		return
	}
	splice(ctx, channel, requests, target)
}

// acceptFirst accepts a channel, and closes it if the connection then fails.
func (b *bastion) acceptFirst(ctx context.Context, asked xssh.NewChannel) {
	channel, requests, err := asked.Accept()
	if err != nil {
		return
	}

	target, _, _ := b.connect(ctx, asked)
	if target == nil {
		_ = channel.Close()
		xssh.DiscardRequests(requests)
		return
	}
	splice(ctx, channel, requests, target)
}

// connect opens the connection for a channel, or returns the refusal.
func (b *bastion) connect(ctx context.Context, asked xssh.NewChannel) (net.Conn, xssh.RejectionReason, string) {
	switch asked.ChannelType() {
	case "direct-tcpip":
	case "session":
		return nil, xssh.Prohibited, "this bastion has no shell, it only forwards connections"
	default:
		return nil, xssh.UnknownChannelType, "unsupported channel type"
	}
	var want forwardRequest
	if err := xssh.Unmarshal(asked.ExtraData(), &want); err != nil || want.Port < 1 || want.Port > 65535 {
		return nil, xssh.ConnectionFailed, "malformed request"
	}
	to, err := netip.ParseAddr(want.Host)
	if err != nil {
		return nil, xssh.ConnectionFailed, "Name or service not known"
	}
	to = to.Unmap()
	leg, ok := b.gateway.rules.Load().leg(to)
	if !ok {
		return nil, xssh.Prohibited, "the gateway is not attached to a private network with that address"
	}
	ctx, cancel := context.WithTimeout(ctx, dialLimit)
	defer cancel()
	from := leg.Address
	if other := b.gateway.other; other != nil && other() {
		from = from.Prev()
	}
	conn, err := b.gateway.fabric.Dial(ctx, leg.NetworkID, from, to, int(want.Port))
	if err != nil {
		return nil, xssh.ConnectionFailed, failureText(err)
	}
	return conn, 0, ""
}

// failureText is the reason of a failed connection in the C library's words, which
// OpenSSH's server passes on.
func failureText(err error) string {
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "Connection refused"
	case errors.Is(err, syscall.EHOSTUNREACH):
		return "No route to host"
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded), errors.Is(err, syscall.ETIMEDOUT):
		return "Connection timed out"
	}
	return err.Error()
}

// splice copies in both directions. It forwards the end of one direction. A failure, a
// channel that the client closes and a lost client end both.
func splice(ctx context.Context, channel xssh.Channel, requests <-chan *xssh.Request, target net.Conn) {
	defer channel.Close()
	defer target.Close()
	stop := context.AfterFunc(ctx, func() { _ = target.Close() })
	defer stop()

	sent := make(chan struct{})
	go func() {
		defer close(sent)
		if _, err := io.Copy(target, channel); err != nil {
			_ = target.Close()
			return
		}
		if half, ok := target.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
	}()
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		// The requests end when the client closes the channel, not when it only ends its
		// direction. The data that it sent before still has to arrive.
		xssh.DiscardRequests(requests)
		<-sent
		_ = target.Close()
	}()

	if _, err := io.Copy(channel, target); err == nil {
		_ = channel.CloseWrite()
		<-sent
	}
	_ = channel.Close()
	_ = target.Close()
	<-closed
}
