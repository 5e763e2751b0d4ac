package door

import (
	"testing"
	"time"
)

func TestKeepalivesHaveTheNameThatServersKnow(t *testing.T) {
	key := newKey(t)
	b := startBastion(t, key)
	cfg := config(t, b, key)
	cfg.KeepAlive = time.Second
	l, err := connect(t.Context(), cfg, open(t, config(t, b, key)).hosts)
	if err != nil {
		t.Fatal(err)
	}
	defer l.close()
	go l.keepAlive(cfg.KeepAlive)

	select {
	case <-b.alive:
	case <-l.dead:
		t.Error("the bastion ignored the keepalive, and the connection was closed")
	}
}
