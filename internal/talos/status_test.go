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
