package rehearse

import (
	"os"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/ui"
)

// realCilium lets real nodes run Cilium's real chart, if the rehearsal has it, and says what they run.
func (a *Options) realCilium(
	stage *rehearsal.Stage, e *estate.Estate, standIns []ui.NotRehearsed,
) ([]ui.NotRehearsed, error) {
	if !e.Addons.Cilium.On() ||
		slices.ContainsFunc(standIns, func(n ui.NotRehearsed) bool { return n.AddOn == estate.CiliumName }) {
		return standIns, nil
	}
	lack, err := stage.RealCilium(e, os.Getenv)
	if err != nil {
		return nil, err
	}
	if lack != "" {
		return append(standIns, ui.NotRehearsed{AddOn: estate.CiliumName, What: "the agent and the operator", Why: lack,
			Do: "see \"Real Talos nodes\" in docs/simulator.md; until then, routes and kube-proxy take their place, " +
				"and no network policy applies"}), nil
	}
	a.UI.Notice(
		"the nodes run the real Cilium, without WireGuard and Envoy: encryption between nodes, " +
			"Cilium's Gateways and rules for HTTP are not rehearsed")
	return standIns, nil
}
