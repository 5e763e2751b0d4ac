package talos

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"bastide/internal/talos/reach"
)

// A service says why it does not work, in the words of real nodes: the last event of one
// that does not run, and the health check of one that does. "Unknown" and "service not
// running", which Talos notes about the health of such services, help nobody.
func TestServiceMessage(t *testing.T) {
	const crashed = `Error running Containerd(etcd), going to restart forever: task "etcd" failed: exit code 1 (last log "invalid value")`
	for _, c := range []struct {
		state, event string
		health       *machine.ServiceHealth
		want         string
	}{
		{"Waiting", crashed, &machine.ServiceHealth{LastMessage: "service not running"}, crashed},
		{"Running", "Started task etcd (PID 226) for container etcd", &machine.ServiceHealth{Unknown: true, LastMessage: "Unknown"}, "Started task etcd (PID 226) for container etcd"},
		{"Running", "Health check failed: etcdserver: rpc not supported for learner", &machine.ServiceHealth{LastMessage: "etcdserver: no leader"}, "etcdserver: no leader"},
		{"Running", "Health check successful", &machine.ServiceHealth{Healthy: true}, "Health check successful"},
	} {
		v := &machine.ServiceInfo{Id: "etcd", State: c.state, Health: c.health, Events: &machine.ServiceEvents{Events: []*machine.ServiceEvent{{State: c.state, Msg: c.event}}}}
		s := &reach.Session{Machine: serving{service: v}, Limits: reach.Limits{Call: time.Minute}, Clean: func(err error) error { return err }}
		got, err := s.Service(t.Context(), "etcd")
		if err != nil || got.Message != c.want || !strings.HasPrefix(got.String(), c.state) {
			t.Errorf("%s, %s: %q, %v, want %q", c.state, c.event, got.Message, err, c.want)
		}
	}
}

// serving is a node with one service and its events.
type serving struct {
	machine.MachineServiceClient
	service *machine.ServiceInfo
}

func (s serving) ServiceList(context.Context, *emptypb.Empty, ...grpc.CallOption) (*machine.ServiceListResponse, error) {
	return &machine.ServiceListResponse{Messages: []*machine.ServiceList{{Services: []*machine.ServiceInfo{s.service}}}}, nil
}
