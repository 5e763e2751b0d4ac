package plan

import (
	"slices"
	"testing"

	"bastide/internal/plan/blueprint"
)

// A run was killed while it waited for stock of the new type. A second server must not go off beside the first.
func TestAResizedServerStartsBeforeTheNextStops(t *testing.T) {
	g := graph(t)
	l := change(live(g), "server/staging-cp-2", func(o *Observed) {
		s := o.Spec.(blueprint.Server)
		s.Type = "DEV1-S"
		o.Spec = s
	})
	l = change(l, "power/staging-cp-1", func(o *Observed) {
		p := o.Spec.(blueprint.Power)
		p.State = "stopped"
		o.Spec = p
	})
	if a := action(t, Make(g, l), "server/staging-cp-2"); !slices.Contains(a.After, "power/staging-cp-1") {
		t.Errorf("it does not wait: %+v", a)
	}
}

// A server that an interrupted run stopped comes back before the next one stops, and starts only when it
// has changed.
func TestServersThatStop(t *testing.T) {
	g := graph(t)
	l := live(g)
	for _, node := range []string{"staging-cp-1", "staging-cp-2", "staging-cp-3"} {
		l = change(l, "server/"+node, func(o *Observed) {
			s := o.Spec.(blueprint.Server)
			s.Type = "DEV1-S"
			o.Spec = s
		})
	}
	l = change(l, "power/staging-cp-1", func(o *Observed) {
		p := o.Spec.(blueprint.Power)
		p.State = "stopped"
		o.Spec = p
	})
	p := Make(g, l)
	if a := action(t, p, "server/staging-cp-1"); a.Lane != (Lane{}) || a.Disruption != None || len(a.After) > 0 {
		t.Errorf("the server that is off: %+v", a)
	}
	if a := action(t, p, "power/staging-cp-1"); !slices.Contains(a.After, "server/staging-cp-1") {
		t.Errorf("it may start before it has changed: %+v", a)
	}
	for _, id := range []string{"server/staging-cp-2", "server/staging-cp-3"} {
		if a := action(t, p, id); a.Lane != ControlPlane || a.Disruption != Reboot || !slices.Contains(a.After, "machine/staging-cp-1") {
			t.Errorf("%+v", a)
		}
	}
}
