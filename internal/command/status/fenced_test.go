package status

import (
	"testing"

	"bastide/internal/outcome/advice"
	"bastide/internal/workload/cnpg"
)

func TestAFencedDatabaseIsAProblemOfItsApplication(t *testing.T) {
	w := newWorld(t)
	w.fenced = []cnpg.Fenced{{Title: "shop/pg", Next: advice.Say("give it a new archive")}}

	p := w.wantCauses("database-fenced").Causes[0]
	if p.Advice.Text != "give it a new archive" || !OfApplication(p) {
		t.Errorf("the problem is %+v", p)
	}
}
