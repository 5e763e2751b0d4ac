package talos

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
)

// failing judges a service that fails. Failures from before the present configuration do not
// count: Talos has yet to start the service with it.
func (c *Cluster) failing(ctx context.Context, s *session, n estate.Node, v *machine.ServiceInfo) ailment {
	since, err := s.configuredSince(ctx)
	if err != nil {
		return ailment{part: v.GetId(), why: err.Error()}
	}
	events := v.GetEvents().GetEvents()
	if last := events[len(events)-1]; v.GetState() == "Failed" {
		a := c.revive(ctx, s, n, v.GetId(), last.GetMsg())
		if a.final && last.GetTs().AsTime().Before(since) {
			a.final, a.likely = false, true
		}
		return a
	}
	failed, why := failures(events, since)
	if failed == 0 {
		return ailment{part: v.GetId(), why: "it does not use its new settings yet"}
	}
	return ailment{part: v.GetId(), why: why, final: failed >= crashes}
}

// configuredSince is when a node got its present configuration, by its own clock.
func (s *session) configuredSince(ctx context.Context) (time.Time, error) {
	r, err := read(ctx, s, func(ctx context.Context) (resource.Resource, error) {
		return s.cosi.Get(ctx, resource.NewMetadata(config.NamespaceName, config.MachineConfigType, config.ActiveID, resource.VersionUndefined),
			state.WithGetUnmarshalOptions(state.WithSkipProtobufUnmarshal()))
	})
	if err != nil {
		return time.Time{}, fmt.Errorf("could not read when it applied its configuration: %w", err)
	}
	return r.Metadata().Updated(), nil
}

// failures counts how often a service ended after a time and since it was last healthy. why is
// the last reason.
func failures(events []*machine.ServiceEvent, after time.Time) (n int, why string) {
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
func (c *Cluster) revive(ctx context.Context, s *session, n estate.Node, id, why string) ailment {
	a := ailment{part: id, why: "Talos gave up on it: " + why, final: true}
	if _, again := c.revived.LoadOrStore(n.Name+" "+id, true); again {
		return a
	}
	call, cancel := context.WithTimeout(ctx, c.limits.Send)
	defer cancel()
	if _, err := s.machine.ServiceStart(call, &machine.ServiceStartRequest{Id: id}); err != nil {
		return a
	}
	c.note(n.Name, id+" failed and restarts: "+why)
	a.final = false
	return a
}

// runtimeLog is where Talos reports what it cannot do.
const runtimeLog = "controller-runtime"

// adopted says whether Talos applied the kubelet's settings of the machine configuration. It
// ignores what it cannot read, and the kubelet keeps its old settings.
func (s *session) adopted(ctx context.Context, runs map[string]any) ailment {
	asked, err := resourceOf[*k8s.KubeletConfig](ctx, s, k8s.KubeletID)
	if err != nil {
		return ailment{why: "could not read the settings of its kubelet: " + err.Error()}
	}
	if field := component.Dropped(asked.TypedSpec().ExtraConfig, runs); field != "" {
		return ailment{part: runtimeLog,
			why: "Talos did not apply " + field + " of machine.kubelet.extraConfig, and the kubelet keeps its old settings", likely: true}
	}
	return ailment{}
}
