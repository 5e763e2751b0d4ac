package health

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/resources/config"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/estate"
	"bastide/internal/estate/component"
	"bastide/internal/talos/reach"
)

// failing judges a service that fails. Failures from before the present configuration do not
// count: Talos has yet to start the service with it.
func (c *Checker) failing(ctx context.Context, s *reach.Session, n estate.Node, v *machine.ServiceInfo) Ailment {
	since, err := configuredSince(ctx, s)
	if err != nil {
		return Ailment{Part: v.GetId(), Why: err.Error()}
	}
	events := v.GetEvents().GetEvents()
	if last := events[len(events)-1]; v.GetState() == "Failed" {
		a := c.revive(ctx, s, n, v.GetId(), last.GetMsg())
		if a.Final && last.GetTs().AsTime().Before(since) {
			a.Final, a.likely = false, true
		}
		return a
	}
	failed, why := Failures(events, since)
	if failed == 0 {
		return Ailment{Part: v.GetId(), Why: "it does not use its new settings yet"}
	}
	return Ailment{Part: v.GetId(), Why: why, Final: failed >= crashes}
}

// configuredSince is when a node got its present configuration, by its own clock.
func configuredSince(ctx context.Context, s *reach.Session) (time.Time, error) {
	r, err := reach.Read(ctx, s, func(ctx context.Context) (resource.Resource, error) {
		return s.COSI.Get(ctx,
			resource.NewMetadata(config.NamespaceName, config.MachineConfigType, config.ActiveID, resource.VersionUndefined),
			state.WithGetUnmarshalOptions(state.WithSkipProtobufUnmarshal()))
	})
	if err != nil {
		return time.Time{}, fmt.Errorf("could not read when it applied its configuration: %w", err)
	}
	return r.Metadata().Updated(), nil
}

// Failures counts how often a service ended after a time and since it was last healthy. why is
// the last reason.
func Failures(events []*machine.ServiceEvent, after time.Time) (n int, why string) {
	for _, e := range slices.Backward(events) {
		switch {
		case e.GetMsg() == "Health check successful" || e.GetTs().AsTime().Before(after):
			return n, why
		case strings.Contains(e.GetMsg(), "going to restart"):
			if n++; why == "" {
				why = e.GetMsg()
			}
		}
	}
	return n, why
}

// revive restarts a service that Talos gave up on, once: two minutes without a registry are
// enough for that. Talos allows it for a kubelet, not for etcd.
func (c *Checker) revive(ctx context.Context, s *reach.Session, n estate.Node, id, why string) Ailment {
	a := Ailment{Part: id, Why: "Talos gave up on it: " + why, Final: true}
	if _, again := c.Revived.LoadOrStore(n.Name+" "+id, true); again {
		return a
	}
	call, cancel := context.WithTimeout(ctx, c.Reach.Limits.Send)
	defer cancel()
	if _, err := s.Machine.ServiceStart(call, &machine.ServiceStartRequest{Id: id}); err != nil {
		return a
	}
	c.Reach.Note(n.Name, id+" failed and restarts: "+why)
	a.Final = false
	return a
}

// RuntimeLog is where Talos reports what it cannot do.
const RuntimeLog = "controller-runtime"

// adopted says whether Talos applied the kubelet's settings of the machine configuration. It
// ignores what it cannot read, and the kubelet keeps its old settings.
func adopted(ctx context.Context, s *reach.Session, runs map[string]any) Ailment {
	asked, err := reach.ResourceOf[*k8s.KubeletConfig](ctx, s, k8s.KubeletID)
	if err != nil {
		return Ailment{Why: "could not read the settings of its kubelet: " + err.Error()}
	}
	if field := component.Dropped(asked.TypedSpec().ExtraConfig, runs); field != "" {
		return Ailment{Part: RuntimeLog,
			Why:    "Talos did not apply " + field + " of machine.kubelet.extraConfig, and the kubelet keeps its old settings",
			likely: true}
	}
	return Ailment{}
}
