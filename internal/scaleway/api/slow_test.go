package api

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/outcome/transfer"
)

// files is a protocol that moves files, as object storage does.
type files struct{ jsonAPI }

// slowLine is a server that receives and sends 4 KiB a second.
type slowLine struct {
	up, down int           // sizes of the request and the answer
	stopsAt  int           // bytes after which a connection stalls
	stalls   int32         // how many connections do that
	buffered time.Duration // between the last byte of the request and the answer
}

func (l slowLine) serve(ctx context.Context, conn net.Conn, stalls bool) error {
	req, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return err
	}
	piece := make([]byte, 4<<10)
	move := func(size int, step func([]byte) (int, error)) error {
		for at := 0; at < size; at += len(piece) {
			if stalls && at == l.stopsAt {
				<-ctx.Done()
			}
			if err := Sleep(ctx, time.Second); err != nil {
				return err
			}
			if _, err := step(piece); err != nil {
				return err
			}
		}
		return nil
	}
	if err := move(l.up, func(p []byte) (int, error) { return io.ReadFull(req.Body, p) }); err != nil {
		return err
	}
	if err := Sleep(ctx, l.buffered); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n", l.down); err != nil {
		return err
	}
	return move(l.down, conn.Write)
}

func (l slowLine) call(ctx context.Context) error {
	var connections atomic.Int32
	network := &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() { _ = l.serve(ctx, far, connections.Add(1) <= l.stalls) }() // the client reports a failure
		return near, nil
	}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, "http://line.test/user_data/file", bytes.NewReader(make([]byte, l.up)))
	if err != nil {
		return err
	}
	res, err := (&retrying{protocol: files{}, next: network, retry: Retry{}.orDefaults()}).RoundTrip(req)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

func TestATransferFailsOnlyWhenItStalls(t *testing.T) {
	const size = 1 << 20
	for name, c := range map[string]struct {
		line  slowLine
		fails bool
	}{
		"a slow upload":                {slowLine{up: size}, false},
		"a slow download":              {slowLine{down: size}, false},
		"the end waits in a buffer":    {slowLine{up: size, buffered: 100 * time.Second}, false},
		"one stall, after the budget":  {slowLine{up: size, stopsAt: size / 2, stalls: 1}, false},
		"each upload stalls":           {slowLine{up: size, stopsAt: size / 2, stalls: 100}, true},
		"each download stalls":         {slowLine{down: size, stopsAt: size / 2, stalls: 100}, true},
		"the upload is never answered": {slowLine{up: size, buffered: time.Hour}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if err := c.line.call(t.Context()); (err != nil) != c.fails || transfer.Stalled(err) != c.fails {
					t.Errorf("got %v", err)
				}
			})
		})
	}
}
