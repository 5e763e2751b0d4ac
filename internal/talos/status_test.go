package talos

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc"

	"bastide/internal/estate"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// complaining is a node whose one service logs an error.
type complaining struct{ serving }

func (complaining) Logs(context.Context, *machine.LogsRequest, ...grpc.CallOption) (machine.MachineService_LogsClient, error) {
	return &complaint{}, nil
}

type complaint struct {
	grpc.ClientStream
	sent bool
}

func (c *complaint) Recv() (*common.Data, error) {
	if c.sent {
		return nil, io.EOF
	}
	c.sent = true
	return &common.Data{Bytes: []byte("Error: invalid argument for --max-pods\nUsage:\n")}, nil
}

func TestStatusFindsTheErrorOfAFailingService(t *testing.T) {
	for _, c := range []struct {
		state, event string
		fails        bool
	}{
		{"Waiting", "Error running Containerd(kubelet), going to restart forever", true},
		{"Failed", "Failed to run pre stage", true},
		{"Running", "Health check successful", false},
	} {
		v := &machine.ServiceInfo{Id: "kubelet", State: c.state, Events: &machine.ServiceEvents{Events: []*machine.ServiceEvent{{Msg: c.event}}}}
		s := &reach.Session{Machine: complaining{serving{service: v}}, Limits: reach.Limits{Call: time.Hour}, Clean: func(err error) error { return err }}
		if got := failingService(t.Context(), s, estate.Node{}).String(); strings.HasSuffix(got, "--max-pods") != c.fails {
			t.Errorf("%s: %q", c.state, got)
		}
	}
}

func TestAQuotedLogHidesTheOlderValueOfASecret(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	value := "--max-pods" // the node logs this
	s.estate.Secrets.Values = map[string]estate.SecretValue{"A": {}}
	s.estate = s.estate.Reading(func(string) (string, bool) { return value, true })
	s.change("machine: {sysctls: {a: '${A}'}}\n").must("machine/staging-cp-1")

	value = "the next value"
	s.rerun()
	node, _ := s.cluster.Reach.Node("staging-cp-1")
	session, err := s.cluster.Reach.Open(node)
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	session.Machine = complaining{}

	got := health.LastWords(t.Context(), session, node, "kubelet")
	if !strings.Contains(got, "invalid argument for ") || strings.Contains(got, "max-pods") {
		t.Error(got)
	}
}
