//go:build linux && soak

package talos

import (
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
)

func (c configuredGuest) rolledBack(t *testing.T) configuredGuest {
	return c.upgraded(t).then(t, "rollback", func(g *guest) {
		g.hasNoWarning(g.runs(newerTalos))
		g.rollBack()
		g.hasData(c.data)
		g.shutDown()
	})
}

// rollBack makes the calls of node rollback. It leaves out the drain and the waits for etcd and Kubernetes.
func (g *guest) rollBack() {
	b := &rollingBack{c: g.cluster}
	g.await("bastide plans the rollback", func() (err error) {
		b.Rollback, err = g.cluster.PlanRollback(g.ctx, g.node.Name, "")
		if outcome.CodeOf(err) == outcome.Refused {
			g.t.Fatal(err)
		}
		return err
	})
	if b.Booted || b.From != newerTalos || b.To != olderTalos {
		g.t.Fatalf("the plan is %+v", b.Rollback)
	}
	g.restart("it takes the rollback", func(*reach.Session) error {
		fatalIf(g.t, b.call(g.ctx, g.say))
		return nil
	})
	g.hasNoWarning(g.runs(olderTalos))
}
