package ssh

import (
	"bytes"
	"context"
	"net"
	"time"
)

// delayedConn is a connection whose answers arrive a round trip late. Many can be on their way at once.
type delayedConn struct {
	net.Conn
	ctx       context.Context // ends with the connection
	roundTrip time.Duration
	accepted  time.Time // when TCP's handshake would have ended
	onTheWay  chan packet
}

type packet struct {
	due  time.Time
	data []byte
}

// withDelay delays a connection until end is called.
func withDelay(ctx context.Context, c net.Conn, roundTrip time.Duration) (_ net.Conn, end func()) {
	if roundTrip <= 0 {
		return c, func() {}
	}
	ctx, end = context.WithCancel(ctx)
	d := &delayedConn{c, ctx, roundTrip, time.Now().Add(roundTrip), make(chan packet, 4096)}
	go func() {
		defer end()
		d.deliver()
	}()
	return d, end
}

func (d *delayedConn) Write(data []byte) (int, error) {
	due := time.Now().Add(d.roundTrip + max(time.Until(d.accepted), 0))
	select {
	case d.onTheWay <- packet{due, bytes.Clone(data)}:
		return len(data), nil
	case <-d.ctx.Done():
		return 0, net.ErrClosed
	}
}

func (d *delayedConn) deliver() {
	for {
		select {
		case p := <-d.onTheWay:
			time.Sleep(time.Until(p.due))
			if _, err := d.Conn.Write(p.data); err != nil {
				return
			}
		case <-d.ctx.Done():
			return
		}
	}
}
