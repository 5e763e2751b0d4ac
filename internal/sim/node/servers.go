package node

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	timeapi "github.com/siderolabs/talos/pkg/machinery/api/time"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// nowhere is a reserved range in which no server answers. The region cannot know the servers of a real file, so it
// assumes that all others work.
var nowhere = netip.MustParsePrefix("240.0.0.0/4")

// netClient is a node as the client of name servers and time servers.
type netClient struct{ node *node }

// servers returns the node's name servers and time servers: those of its configuration, or else Talos's defaults.
func (c netClient) servers() (names []netip.Addr, clocks []string) {
	names = []netip.Addr{netip.MustParseAddr("1.1.1.1"), netip.MustParseAddr("8.8.8.8")}
	clocks = []string{"time.cloudflare.com"}
	cfg := c.node.config()
	if cfg == nil || cfg.Machine() == nil {
		return names, clocks
	}

	if own := cfg.NetworkResolverConfig(); own != nil && len(own.Resolvers()) > 0 {
		names = nil
		for _, r := range own.Resolvers() {
			names = append(names, r.Addr)
		}
	}
	if own := cfg.NetworkTimeSyncConfig(); own != nil && len(own.Servers()) > 0 {
		clocks = own.Servers()
	}
	return names, clocks
}

// syncsTime says whether the configuration leaves time synchronisation on.
func (c netClient) syncsTime() bool {
	cfg := c.node.config()
	return cfg == nil || cfg.NetworkTimeSyncConfig() == nil || !cfg.NetworkTimeSyncConfig().Disabled()
}

// lookUp resolves a name through Talos's own cache, which reports a failure if no name server answers it. Names below
// .invalid do not exist.
func (c netClient) lookUp(name string) error {
	if cfg := c.node.config(); cfg != nil {
		for _, host := range cfg.NetworkStaticHostConfig() {
			if slices.Contains(host.Aliases(), name) {
				return nil
			}
		}
	}

	names, _ := c.servers()
	switch {
	case !slices.ContainsFunc(names, func(a netip.Addr) bool { return !nowhere.Contains(a) }):
		return fmt.Errorf("lookup %s on 127.0.0.53:53: server misbehaving", name)
	case strings.HasSuffix(name, ".invalid"):
		return fmt.Errorf("lookup %s on 127.0.0.53:53: no such host", name)
	}
	return nil
}

// askTime sends one query to a time server, or reads a PTP device.
func (c netClient) askTime(server string) error {
	if strings.HasPrefix(server, "/dev/") {
		if strings.HasPrefix(server, "/dev/ptp") {
			return nil
		}
		return fmt.Errorf("error querying PTP device %q: open %s: no such file or directory", server, server)
	}

	var why error
	switch address, err := netip.ParseAddr(server); {
	case !c.node.defaultRoute():
		return fmt.Errorf("error querying NTP server %q: network is unreachable", server)
	case err != nil:
		why = c.lookUp(server)
	case nowhere.Contains(address):
		why = fmt.Errorf("read udp %s:123: i/o timeout", address)
	}
	if why != nil {
		return fmt.Errorf("error querying NTP server %q: %w", server, why)
	}
	return nil
}

// firstSync asks the time servers in turn, and returns the last error if none answers.
func (c netClient) firstSync() (err error) {
	_, clocks := c.servers()
	for _, server := range clocks {
		if err = c.askTime(server); err == nil {
			return nil
		}
	}
	return err
}

type timeAPI struct {
	timeapi.UnimplementedTimeServiceServer
	node *node
}

// Time asks only the first time server.
func (a *timeAPI) Time(ctx context.Context, _ *emptypb.Empty) (*timeapi.TimeResponse, error) {
	_, clocks := netClient{a.node}.servers()
	return a.TimeCheck(ctx, &timeapi.TimeRequest{Server: clocks[0]})
}

// TimeCheck asks any server, even if time synchronisation is off.
func (a *timeAPI) TimeCheck(_ context.Context, in *timeapi.TimeRequest) (*timeapi.TimeResponse, error) {
	if in.Server == "" {
		return nil, status.Error(codes.InvalidArgument, "ntp server is required")
	}
	if err := (netClient{a.node}).askTime(in.Server); err != nil {
		return nil, err
	}

	now := timestamppb.Now()
	return &timeapi.TimeResponse{Messages: []*timeapi.Time{{Server: in.Server, Localtime: now, Remotetime: now}}}, nil
}
