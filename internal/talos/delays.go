package talos

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/outcome"
)

// delays describes what delays a node: volumes that fail, and services that have not started or stopped yet. The
// node's stage names those services, but gives no reasons.
func (s *session) delays(ctx context.Context) string {
	text := s.failedVolumes(ctx)
	list, _ := ask(ctx, s, s.machine.ServiceList) // without an answer, there is nothing to add
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			events := v.GetEvents().GetEvents()
			switch health := v.GetHealth(); {
			case slices.Contains([]string{"Waiting", "Preparing", "Stopping", "Failed"}, v.GetState()) && len(events) > 0:
				text = and(text, v.GetId()+": "+events[len(events)-1].GetMsg())
			case v.GetState() == "Running" && !health.GetHealthy() && !health.GetUnknown() && health.GetLastMessage() != "":
				text = and(text, v.GetId()+": "+health.GetLastMessage())
			}
		}
	}
	return s.cleanText(text)
}

func (s *session) failedVolumes(ctx context.Context) (text string) {
	volumes, err := resourcesOf[*block.VolumeStatus](ctx, s)
	if err != nil {
		return ""
	}
	for v := range volumes.All() {
		if spec := v.TypedSpec(); spec.ErrorMessage != "" && spec.Phase != block.VolumePhaseReady {
			text = and(text, "volume "+v.Metadata().ID()+": "+spec.ErrorMessage)
		}
	}
	return s.cleanText(text)
}

func (s *session) cleanText(text string) string {
	if text == "" {
		return ""
	}
	return s.clean(errors.New(text)).Error()
}

// and joins two reasons, each of which can be empty.
func and(first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return strings.TrimSuffix(first, ".") + "; " + second
}

// causeOf is the reason of an error in one line, without its advice.
func causeOf(err error) string {
	text := err.Error()
	if told := (*outcome.Error)(nil); errors.As(err, &told) {
		text = and(told.What, told.Why)
	}
	line, _, _ := strings.Cut(text, "\n")
	return line
}
