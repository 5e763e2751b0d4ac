package fabric

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
)

// socketPair returns both ends of a TCP connection.
func socketPair(t *testing.T) (near, far *net.TCPConn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }() // it is only listening

	if near, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)); err != nil {
		t.Fatal(err)
	}
	if far, err = l.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { Reset(near) })
	t.Cleanup(func() { Reset(far) })
	return near, far
}

func TestSplicePassesOnDataAHalfCloseAndAReset(t *testing.T) {
	client, front := socketPair(t)
	back, server := socketPair(t)
	go Splice(front, back)

	sent := bytes.Repeat([]byte(rand.Text()), 1<<19) // more than the sockets hold
	written := make(chan error, 1)
	go func() {
		_, err := client.Write(sent)
		written <- errors.Join(err, client.CloseWrite())
	}()

	got, err := io.ReadAll(server)
	if err := errors.Join(err, <-written); err != nil || !bytes.Equal(got, sent) {
		t.Fatalf("the server got %d of %d bytes: %v", len(got), len(sent), err)
	}

	Reset(server)
	if _, err := io.ReadAll(client); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the client got %v, not a reset", err)
	}
}
