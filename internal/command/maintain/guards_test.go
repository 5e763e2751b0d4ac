package maintain

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAChangedGuardOfAnyStepIsAWarning(t *testing.T) {
	for _, c := range []struct {
		guards   []string
		nodeGone bool
	}{{nil, false}, {[]string{"the guard"}, false}, {[]string{"the guard"}, true}} {
		s := newSite(t)
		nodes := blueprint.ID(blueprint.KindKubernetesNodes, s.estate.Name)
		addOn := blueprint.ID(blueprint.KindAddOn, estate.KubeletCertificatesName)
		relabel, _ := s.healthy[nodes].Spec.(blueprint.KubernetesNodes)
		relabel.Relabel = s.workers[:1]
		specs := map[string]blueprint.Spec{nodes: relabel, addOn: content{blueprint.KindAddOn, "less"}}
		for id, spec := range specs {
			o := s.healthy[id]
			o.Spec = spec
			o.Detail = append(plan.Notes("a", "b", "c"), plan.Notes(c.guards...).With(plan.Guards)...)
			s.healthy[id] = o
		}
		if c.nodeGone {
			s.off = map[string]bool{s.workers[1]: true}
			delete(s.healthy, blueprint.ID(blueprint.KindServer, s.workers[1]))
			delete(s.healthy, blueprint.ID(blueprint.KindMachine, s.workers[1]))
		}
		all := alertsOf(runTasks(t.Context(), roundOf(s.estate), s.read(alert.Reader), nil), strings.Clone)
		guarded := c.guards != nil
		for id := range specs {
			i := slices.IndexFunc(all, func(a alert.Alert) bool { return a.Subject == id })
			if i < 0 || (all[i].Severity == problem.Warning) != guarded || strings.Contains(all[i].Summary, "the guard") != guarded {
				t.Errorf("%s with %+v: %+v", id, c, all)
			}
		}
	}
}
