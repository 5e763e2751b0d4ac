package status

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAChangedAccessListIsNamedAndHidesNothing(t *testing.T) {
	for rules, want := range map[string]string{
		"allow 192.0.2.0/24 198.51.100.7/32; deny 0.0.0.0/0":     "wider than the file: it also admits 192.0.2.0/24",
		"allow 198.51.100.0/24; deny 0.0.0.0/0":                  "also admits 198.51.100.0/24",
		"allow all but 198.51.100.7/32; deny 0.0.0.0/0":          "also admits all but 198.51.100.7/32",
		"allow 198.51.100.7/32":                                  "also admits every address",
		"allow 198.51.100.7/32; deny 0.0.0.0/0; allow 0.0.0.0/0": "lb-frontend/staging-public-api: ",
	} {
		w := newWorld(t, func(e *estate.Estate) { e.Kubernetes.PublicAPI = &estate.PublicAPI{CIDRs: e.Admin.CIDRs} })
		w.change(func(s blueprint.Step) bool { return s.ID == "lb-frontend/staging-public-api" }, func(o *plan.Observed) bool {
			frontend := o.Spec.(blueprint.LBFrontend)
			frontend.Rules = strings.Split(rules, "; ")
			o.Spec = frontend
			return true
		})
		if got := w.wantCauses("differs-from-file").Causes[0].What; !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", rules, got, want)
		}
		w.loseAPI()
		if got := w.judge(); len(got.Causes) != 2 {
			t.Errorf("%s, and no API:\n%s", rules, printed(got, true))
		}
	}
}
