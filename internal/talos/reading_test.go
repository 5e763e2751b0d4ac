package talos

import (
	"testing"
	"time"

	"bastide/internal/talos/quorum"
)

func TestAReadingSaysOnlyWhatWasAnswered(t *testing.T) {
	list := []EtcdMember{{ID: 1}, {ID: 2}, {ID: 3}}
	well := func(id uint64) EtcdNode { return EtcdNode{MemberID: id, Members: list} }
	silent, alone := EtcdNode{Problem: "no answer"}, EtcdNode{MemberID: 1, lost: true, Problem: "it sees no leader"}
	for i, c := range []struct {
		nodes []EtcdNode
		want  quorum.State
	}{
		{[]EtcdNode{well(1), well(2), silent}, quorum.Held},
		{[]EtcdNode{well(1), silent, silent}, quorum.Unknown},
		{[]EtcdNode{silent, silent, silent}, quorum.Unknown},
		{[]EtcdNode{alone, silent, silent}, quorum.Lost},
		{[]EtcdNode{alone, well(2), well(3)}, quorum.Held},
		{[]EtcdNode{{empty: true}}, quorum.Unborn},
	} {
		h := EtcdHealth{Nodes: c.nodes}
		h.Members, h.Split = membership(c.nodes, nil)
		if got := h.reading(time.Now()); got.State != c.want {
			t.Errorf("case %d: %s (%s), want %s", i, got.State, got.Text, c.want)
		}
	}
}
