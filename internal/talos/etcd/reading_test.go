package etcd

import (
	"testing"
	"time"

	"bastide/internal/talos/quorum"
)

func TestAReadingSaysOnlyWhatWasAnswered(t *testing.T) {
	list := []Member{{ID: 1}, {ID: 2}, {ID: 3}}
	well := func(id uint64) Node { return Node{MemberID: id, Members: list} }
	silent, alone := Node{Problem: "no answer"}, Node{MemberID: 1, Lost: true, Problem: "it sees no leader"}
	for i, c := range []struct {
		nodes []Node
		want  quorum.State
	}{
		{[]Node{well(1), well(2), silent}, quorum.Held},
		{[]Node{well(1), silent, silent}, quorum.Unknown},
		{[]Node{silent, silent, silent}, quorum.Unknown},
		{[]Node{alone, silent, silent}, quorum.Lost},
		{[]Node{alone, well(2), well(3)}, quorum.Held},
		{[]Node{{Empty: true}}, quorum.Unborn},
	} {
		h := Health{Nodes: c.nodes}
		h.Members, h.Split = Membership(c.nodes, nil)
		if got := h.reading(time.Now()); got.State != c.want {
			t.Errorf("case %d: %s (%s), want %s", i, got.State, got.Text, c.want)
		}
	}
}
