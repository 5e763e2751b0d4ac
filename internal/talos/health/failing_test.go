package health

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/cosi-project/runtime/pkg/state"
	"github.com/cosi-project/runtime/pkg/state/impl/inmem"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/resources/config"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"bastide/internal/estate"
	"bastide/internal/talos/reach"
)

// serving is a node with one service and its events.
type serving struct {
	machine.MachineServiceClient
	service *machine.ServiceInfo
}

func (s serving) ServiceList(context.Context, *emptypb.Empty, ...grpc.CallOption) (*machine.ServiceListResponse, error) {
	return &machine.ServiceListResponse{Messages: []*machine.ServiceList{{Services: []*machine.ServiceInfo{s.service}}}}, nil
}

func (serving) ServiceStart(context.Context, *machine.ServiceStartRequest, ...grpc.CallOption) (*machine.ServiceStartResponse, error) {
	return &machine.ServiceStartResponse{}, nil
}

// configuredNow is what a node that has just taken its configuration tells of it.
func configuredNow(t *testing.T) state.State {
	t.Helper()
	p, err := container.New(&v1alpha1.Config{ConfigVersion: "v1alpha1"})
	if err != nil {
		t.Fatal(err)
	}
	st := state.WrapCore(inmem.NewState())
	if err := st.Create(t.Context(), config.NewMachineConfigWithID(p, config.ActiveID)); err != nil {
		t.Fatal(err)
	}
	return st
}

// A corrected setting is not blamed for what the wrong one did: real Talos stops the
// failing kubelet up to a second after it took the correction, and tells of its health
// two seconds after it started it again.
func TestOldFailuresDoNotCount(t *testing.T) {
	const restarts = "Error running Containerd(kubelet), going to restart forever: exit code 1"
	for _, c := range []struct {
		name, state, message string
		before, after        int // failures, seen from the change
		final, likely        bool
	}{
		{"wrong before the change", "Waiting", restarts, 9, 0, false, false},
		{"wrong before, and once after", "Waiting", restarts, 9, 1, false, false},
		{"wrong after the change", "Waiting", restarts, 0, crashes, true, false},
		{"given up before the change", "Failed", "Failed to run pre stage: not found", 1, 0, false, true},
		{"given up after the change", "Failed", "Failed to run pre stage: not found", 0, 1, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := &machine.ServiceInfo{Id: "kubelet", State: c.state, Events: &machine.ServiceEvents{}}
			for i := range c.before + c.after {
				at := time.Now().Add(-time.Hour)
				if i >= c.before {
					at = time.Now().Add(time.Hour)
				}
				v.Events.Events = append(v.Events.Events, &machine.ServiceEvent{State: c.state, Msg: c.message, Ts: timestamppb.New(at)})
			}
			s := &reach.Session{Machine: serving{service: v}, COSI: configuredNow(t), Limits: reach.Limits{Call: time.Minute},
				Clean: func(err error) error { return err }}
			cluster := &Checker{Reach: &reach.Client{Limits: reach.Limits{Send: time.Minute}, Note: func(string, string) {}}, Revived: &sync.Map{}}
			cluster.Revived.Store("staging-cp-1 kubelet", true)
			a := cluster.services(t.Context(), s, estate.Node{Name: "staging-cp-1"})
			if a.Well() || a.Part != "kubelet" || a.Final != c.final || a.likely != c.likely {
				t.Errorf("%+v, want final %v, likely %v", a, c.final, c.likely)
			}
		})
	}
}
