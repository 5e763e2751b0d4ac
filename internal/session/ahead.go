package session

import (
	"context"
	"net"
	"sync"

	"bastide/internal/talos/reach"
)

// reach signals that the way to the nodes is open. The reading of the add-ons waits for that, and never opens the door.
func (v *Survey) reach() {
	if v.arrive != nil {
		v.arrive()
	}
}

// afterEachDial wraps a dialer so that it calls note after each successful connection.
func afterEachDial(dial reach.Dialer, note func()) reach.Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err == nil {
			note()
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
