package podprocess

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strconv"
	"syscall"

	"bastide/internal/sim/fabric"
)

// Dial connects as the pod's node does.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// The numbers of SOCKS5 (RFC 1928).
const (
	socksVersion     = 5
	socksConnect     = 1
	socksIPv4        = 1
	socksName        = 3
	socksIPv6        = 4
	socksUnreachable = 4
	socksRefused     = 5
)

// ServeProxy is the pod's network until the context ends, and returns the variables that lead to it. It connects
// clients of SOCKS5 and refuses those of HTTP, so that the pod's calls of HTTP reach only loopback.
func ServeProxy(ctx context.Context, dial Dial) ([]string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go forward(ctx, c, dial)
		}
	}()
	at := l.Addr().String()
	return []string{"BASTIDE_POD_PROXY=socks5://" + at, "HTTP_PROXY=http://" + at, "HTTPS_PROXY=http://" + at,
		"http_proxy=http://" + at, "https_proxy=http://" + at, "NO_PROXY=", "no_proxy="}, nil
}

func forward(ctx context.Context, c net.Conn, dial Dial) {
	defer func() { _ = c.Close() }()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	in := &handshake{conn: c}
	if in.take(1)[0] != socksVersion {
		_, _ = io.WriteString(c, "HTTP/1.1 403 a pod in the simulated region has no internet\r\n"+
			"Connection: close\r\nContent-Length: 0\r\n\r\n")
		_, _ = io.Copy(io.Discard, c) // unread bytes would reset the connection
		return
	}
	address := in.target()
	if in.err != nil {
		return
	}
	reply := []byte{socksVersion, 0, 0, socksIPv4, 0, 0, 0, 0, 0, 0}
	up, err := dial(ctx, "tcp", address)
	if errors.Is(err, syscall.ECONNREFUSED) {
		reply[1] = socksRefused
	} else if err != nil {
		reply[1] = socksUnreachable
	}
	_, _ = c.Write(reply) // Splice notices a client that has left
	if err == nil {
		defer context.AfterFunc(ctx, func() { _ = up.Close() })()
		fabric.Splice(c, up)
	}
}

// handshake reads from a client until the first error.
type handshake struct {
	conn net.Conn
	err  error
}

func (h *handshake) take(n byte) []byte {
	out := make([]byte, n)
	if h.err == nil {
		_, h.err = io.ReadFull(h.conn, out)
	}
	return out
}

// target accepts the client without authentication, and returns the address that it asks for.
func (h *handshake) target() string {
	h.take(h.take(1)[0])
	_, _ = h.conn.Write([]byte{socksVersion, 0}) // the next read fails too
	request := h.take(4)
	var host string
	switch request[3] {
	case socksIPv4:
		host = net.IP(h.take(net.IPv4len)).String()
	case socksIPv6:
		host = net.IP(h.take(net.IPv6len)).String()
	case socksName:
		host = string(h.take(h.take(1)[0]))
	}
	if request[1] != socksConnect || host == "" {
		h.err = errors.ErrUnsupported
	}
	return net.JoinHostPort(host, strconv.Itoa(int(binary.BigEndian.Uint16(h.take(2)))))
}
