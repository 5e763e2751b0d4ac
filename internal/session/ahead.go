package session

import (
	"context"
	"net"
	"sync"

	"bastide/internal/talos/reach"
)

// reach tells the early readings whether the way to the nodes is open. Only its first call counts.
func (v *Survey) reach(open bool) {
	select {
	case v.way <- open:
	default:
	}
}

// reaching wraps a dialer so that a connection to a node starts the early readings.
func (v *Survey) reaching(dial reach.Dialer) reach.Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err == nil {
			v.reach(true)
		}
		return conn, err
	}
}

// inTurn wraps ask so that one prompt ends before the next begins.
func inTurn(ask func(string) ([]byte, error)) func(string) ([]byte, error) {
	if ask == nil {
		return nil
	}

	var mu sync.Mutex
	return func(label string) ([]byte, error) {
		mu.Lock()
		defer mu.Unlock()
		return ask(label)
	}
}
