package health

import (
	"context"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
)

// Delays describes what delays a node: volumes that fail, and services that have not started or stopped yet. The
// node's stage names those services, but gives no reasons.
func Delays(ctx context.Context, s *reach.Session) string {
	text := FailedVolumes(ctx, s)
	list, _ := reach.Ask(ctx, s, s.Machine.ServiceList) // without an answer, there is nothing to add
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			events := v.GetEvents().GetEvents()
			switch health := v.GetHealth(); {
			case slices.Contains([]string{"Waiting", "Preparing", "Stopping", "Failed"}, v.GetState()) && len(events) > 0:
				text = outcome.And(text, v.GetId()+": "+events[len(events)-1].GetMsg())
			case v.GetState() == "Running" && !health.GetHealthy() && !health.GetUnknown() && health.GetLastMessage() != "":
				text = outcome.And(text, v.GetId()+": "+health.GetLastMessage())
			}
		}
	}
	return s.CleanText(text)
}

// FailedVolumes names the volumes that are not ready, with their errors.
func FailedVolumes(ctx context.Context, s *reach.Session) (text string) {
	volumes, err := reach.ResourcesOf[*block.VolumeStatus](ctx, s)
	if err != nil {
		return ""
	}
	for v := range volumes.All() {
		if spec := v.TypedSpec(); spec.ErrorMessage != "" && spec.Phase != block.VolumePhaseReady {
			text = outcome.And(text, "volume "+v.Metadata().ID()+": "+spec.ErrorMessage)
		}
	}
	return s.CleanText(text)
}
