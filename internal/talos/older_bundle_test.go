package talos

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"bastide/internal/vault"
)

// A bundle from the middle of a rotation opens the nodes, but lacks their key for Secrets.
func TestAnOlderBundleDoesNotUndoTheKeyForSecrets(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	broken := func(b *vault.Bundle) string {
		s.bundle = b
		live, err := s.rerun().observe()
		if err != nil {
			t.Fatal(err)
		}
		return live.Steps[controlPlane[0]].Broken
	}
	var middle *vault.Bundle
	next, err := s.bundle.Begin("v1.13.5", time.Now())
	for ; err == nil; next, err = next.Advance("v1.13.5", time.Now()) {
		if why := broken(next); why != "" {
			t.Fatalf("the stage %q is refused: %s", next.Stage(), why)
		}
		s.must(controlPlane...)
		if next.Stage() == vault.Finish {
			middle = next
		}
		if next.Stage() == vault.Settled {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	if why := broken(middle); !strings.Contains(why, "a key for Secrets that your secrets bundle lacks") {
		t.Errorf("the older bundle gets %q", why)
	}
	if why := broken(next); why != "" {
		t.Errorf("the newest bundle is refused: %s", why)
	}
}

func TestOnlyAnAnswerShowsThatANodeAcceptsARetiringAuthority(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	node := s.estate.Nodes()[0]

	for range 3 {
		client := &s.rerun().cluster.Reach
		client.Place(cloud(s.estate))
		if client.MayRejectOurAuthority(t.Context(), node) {
			t.Errorf("at the stage %q, a node that answers is in doubt", s.bundle.Stage())
		}

		client.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF }
		want := s.bundle.Stage() != vault.Settled
		if got := client.MayRejectOurAuthority(t.Context(), node); got != want {
			t.Errorf("at the stage %q, a node without an answer is in doubt: %t", s.bundle.Stage(), got)
		}

		next, err := s.bundle.Advance("v1.13.5", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		s.bundle = next
	}

	// The bundle now uses an authority that the nodes never got. Their rejection outlasts a broken connection.
	cluster := s.rerun().cluster
	cluster.Reach.Place(cloud(s.estate))
	for _, line := range []string{"working", "broken"} {
		if member := cluster.Etcd().Health(t.Context()).Of(node.Name); !member.Foreign {
			t.Errorf("on a %s line, the rejection is not reported: %s", line, member.Problem)
		}
		cluster.Reach.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF }
	}
}
