package health

import (
	"context"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"

	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
)

// Stage is how far a node is, and what it still waits for.
type Stage struct {
	Name  string // booting, running, rebooting...
	Ready bool   // the node waits for nothing
	unmet []string

	Holdup string // what its services and volumes say, if they were asked
}

// WaitingFor separates a stage's name from its unmet conditions. status splits the text there to reword it.
const WaitingFor = ", waiting for "

func (g Stage) String() string {
	if len(g.unmet) == 0 {
		return outcome.And(g.Name, g.Holdup)
	}
	return outcome.And(g.Name+WaitingFor+strings.Join(g.unmet, "; "), g.Holdup)
}

// Unless corrects ready. Talos calls a control plane node ready before its API server has
// started.
func (g Stage) Unless(a Ailment) Stage {
	if g.Ready && !a.Well() {
		g.Ready = false
		g.unmet = []string{a.String()}
	}
	return g
}

// ReadStage asks a node how far it is.
func ReadStage(ctx context.Context, s *reach.Session) (Stage, error) {
	res, err := reach.ResourceOf[*runtime.MachineStatus](ctx, s, runtime.MachineStatusID)
	if err != nil {
		return Stage{}, err
	}
	spec := res.TypedSpec()
	g := Stage{Name: spec.Stage.String(), Ready: spec.Status.Ready}
	for _, u := range spec.Status.UnmetConditions {
		g.unmet = append(g.unmet, u.Name+" ("+u.Reason+")")
	}
	return g, nil
}
