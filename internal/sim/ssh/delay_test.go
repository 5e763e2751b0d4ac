package ssh

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// The first answer also waits for TCP's handshake, and answers do not wait for each other.
func TestDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const trip = 30 * time.Millisecond
		client, near := net.Pipe()
		server, end := withDelay(t.Context(), near, trip)
		defer end()
		for _, want := range []time.Duration{2 * trip, trip} {
			began := time.Now()
			for _, word := range []string{"one", "two"} {
				if _, err := io.WriteString(server, word); err != nil {
					t.Fatal(err)
				}
			}
			got := make([]byte, len("onetwo"))
			if _, err := io.ReadFull(client, got); err != nil || string(got) != "onetwo" || time.Since(began) != want {
				t.Errorf("%q, %v after %s, and not after %s", got, err, time.Since(began), want)
			}
		}
	})
}
