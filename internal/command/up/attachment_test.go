package up

import (
	"context"
	"net"
	"testing"
	"time"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

func TestOnlyAYoungAttachmentBehindWhichAllIsSilentIsRecreated(t *testing.T) {
	withEstate(t, func(w world) {
		newRun := func() *up {
			c, err := operation.NewConverger(w.Open(), "up")
			w.Must(err)
			return &up{Converger: c}
		}
		want := func(proposes bool, u *up, v *operation.Survey, when string) {
			p, err := u.reattach(w.Context(), v)
			w.Must(err)
			if got := p != nil; got != proposes {
				w.Errorf("%s: up proposes it: %t, want %t", when, got, proposes)
			}
		}
		want(false, newRun(), w.look(), "the nodes answer")

		session.PrivateNetwork = func(ctx context.Context, _, _ string) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		v := w.look()
		asked := newRun()
		want(true, asked, v, "all is silent")

		v.Locked = true
		want(true, asked, v, "under the lock, after the prompt")
		want(false, newRun(), v, "under the lock, without a prompt")

		time.Sleep(7 * 24 * time.Hour)
		want(false, asked, v, "a week later")
	})
}

func TestOnlyACompleteLoadBalancerListens(t *testing.T) {
	for _, c := range []struct {
		op   plan.Op
		kind blueprint.Kind
		want bool
	}{
		{plan.Keep, blueprint.KindLoadBalancer, true},
		{plan.Create, blueprint.KindServer, true},
		{plan.Create, blueprint.KindLBFrontend, false},
		{plan.Update, blueprint.KindLBAttachment, false},
	} {
		if got := balancerListens(planWith(c.op, c.kind)); got != c.want {
			t.Errorf("%s %s: got %t, want %t", c.op, c.kind, got, c.want)
		}
	}
}
