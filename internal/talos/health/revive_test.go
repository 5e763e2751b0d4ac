package health

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"bastide/internal/estate"
	"bastide/internal/talos/reach"
)

// givenUp is a node on which Talos has given up a service, as it does when the
// registry was away for two minutes.
type givenUp struct {
	machine.MachineServiceClient
	service string
	started int
}

func (g *givenUp) ServiceList(context.Context, *emptypb.Empty, ...grpc.CallOption) (*machine.ServiceListResponse, error) {
	return &machine.ServiceListResponse{Messages: []*machine.ServiceList{{Services: []*machine.ServiceInfo{{Id: g.service, State: "Failed",
		Events: &machine.ServiceEvents{Events: []*machine.ServiceEvent{{State: "Failed", Msg: "Failed to run pre stage: not found",
			Ts: timestamppb.New(time.Now().Add(time.Hour))}}}}}}}}, nil
}

func (g *givenUp) ServiceStart(context.Context, *machine.ServiceStartRequest, ...grpc.CallOption) (*machine.ServiceStartResponse, error) {
	if g.started++; g.service != "kubelet" {
		return nil, errors.New("service doesn't support start operation via API")
	}
	return &machine.ServiceStartResponse{}, nil
}

// A service that has failed is started again once, and named with its reason when
// that did not help or is not allowed.
func TestFailedServiceRestartsOnce(t *testing.T) {
	for _, c := range []struct {
		service string
		final   []bool // by look
	}{{"kubelet", []bool{false, true, true}}, {"etcd", []bool{true, true}}} {
		node := &givenUp{service: c.service}
		s := &reach.Session{Machine: node, COSI: configuredNow(t), Limits: reach.Limits{Call: time.Minute}, Clean: func(err error) error { return err }}
		cluster := &Checker{Reach: &reach.Client{Limits: reach.Limits{Send: time.Minute}, Note: func(string, string) {}}, Revived: &sync.Map{}}
		for i, want := range c.final {
			a := cluster.services(context.Background(), s, estate.Node{Name: "staging-cp-1"})
			if a.Final != want || a.Part != c.service || !strings.Contains(a.Why, "Failed to run pre stage: not found") {
				t.Errorf("%s, look %d: %+v, want final %v", c.service, i+1, a, want)
			}
		}
		if node.started != 1 {
			t.Errorf("%s was started %d times", c.service, node.started)
		}
	}
}
