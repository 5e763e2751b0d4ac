package talos

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cosi-project/runtime/pkg/resource"
	timeapi "github.com/siderolabs/talos/pkg/machinery/api/time"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/resources/network"
	timeres "github.com/siderolabs/talos/pkg/machinery/resources/time"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

// The servers that fake nodes know. All others work, except that a registry tells no time.
const (
	deadServer    = "240.0.0.1"
	unknowingDNS  = "192.0.2.1" // says that public names do not exist
	refusingDNS   = "192.0.2.2" // refuses them
	internalNames = ".internal"
)

// fakeTime answers queries of time servers with Talos's errors.
type fakeTime struct {
	timeapi.UnimplementedTimeServiceServer
	node *fakeNode
}

func (f *fakeTime) TimeCheck(_ context.Context, in *timeapi.TimeRequest) (*timeapi.TimeResponse, error) {
	f.node.farm.mu.Lock()
	defer f.node.farm.mu.Unlock()
	p, err := f.node.farm.parsed(f.node.active)
	if err != nil {
		return nil, err
	}

	why := fakeLookup(p, in.Server)
	if in.Server == deadServer || in.Server == "ghcr.io" || strings.HasPrefix(in.Server, "nts.") {
		why = cmp.Or(why, "read udp 172.16.0.4:40000->192.0.2.9:123: i/o timeout")
	}
	if why != "" {
		return nil, fmt.Errorf("error querying NTP server %q: %s", in.Server, why)
	}
	return &timeapi.TimeResponse{}, nil
}

// fakeLookup says why a node cannot resolve a host.
func fakeLookup(p config.Provider, host string) string {
	if _, err := netip.ParseAddr(host); err == nil || strings.HasPrefix(host, "/dev/") {
		return ""
	}
	for _, static := range p.NetworkStaticHostConfig() {
		if slices.Contains(static.Aliases(), host) {
			return ""
		}
	}

	server := ""
	if dns := p.NetworkResolverConfig(); dns != nil {
		for _, r := range dns.Resolvers() {
			if server = r.Addr.String(); server != deadServer {
				break
			}
		}
	}
	public := !strings.HasSuffix(host, internalNames)
	switch {
	case server == deadServer, server == refusingDNS && public:
		return "lookup " + host + " on 127.0.0.53:53: server misbehaving"
	case server == unknowingDNS && public, strings.HasSuffix(host, ".invalid"):
		return "lookup " + host + " on 127.0.0.53:53: no such host"
	}
	return ""
}

// timeResources are what a node says about its time servers.
func (n *fakeNode) timeResources() []resource.Resource {
	sync := timeres.NewStatus()
	servers := network.NewTimeServerStatus(network.NamespaceName, network.TimeServerID)
	servers.TypedSpec().NTPServers = []string{"time.cloudflare.com"}
	if n.active == nil {
		return nil
	}
	if p, err := n.farm.parsed(n.active); err == nil && p.NetworkTimeSyncConfig() != nil {
		own := p.NetworkTimeSyncConfig()
		sync.TypedSpec().SyncDisabled = own.Disabled()
		if len(own.Servers()) > 0 {
			servers.TypedSpec().NTPServers = own.Servers()
			servers.TypedSpec().UseNTS = strings.HasPrefix(own.Servers()[0], "nts.")
		}
	}
	return []resource.Resource{sync, servers}
}

func dnsPatch(servers string) string { return "machine: {network: {nameservers: [" + servers + "]}}\n" }

func timePatch(settings string) string {
	return "---\n{apiVersion: v1alpha1, kind: TimeSyncConfig, " + settings + "}\n"
}

// changes runs the plan of a patch for the control plane, and returns the nodes that it changed.
func (s *scene) changes(patch string) ([]string, error) {
	before := len(strings.Fields(s.changedInOrder()))
	err := s.change(patch).carryOut()
	return strings.Fields(s.changedInOrder())[before:], err
}

func TestWrongServersStopAtTheFirstNode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ patch, says string }{
		"name server": {dnsPatch(deadServer), "name servers: it cannot get the time"},
		"name server in a document": {
			"{apiVersion: v1alpha1, kind: ResolverConfig, nameservers: [{address: " + deadServer + "}]}", "misbehaving"},
		"name server, time by address": {dnsPatch(deadServer) + timePatch("ntp: {servers: [192.0.2.9]}"), "lookup ghcr.io"},
		"name server, time off":        {dnsPatch(deadServer) + timePatch("enabled: false"), "lookup ghcr.io"},
		"unknown default time server":  {dnsPatch(unknowingDNS), "time.cloudflare.com"},
		"time server's name":           {timePatch("ntp: {servers: [ntp.invalid]}"), "time servers: "},
		"time server's address":        {"machine: {time: {servers: [" + deadServer + "]}}", "i/o timeout"},
		"time server with a port":      {"machine: {time: {servers: ['ntp.example.org:123']}}", "has a port"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t).up()
			first, err := s.changes(c.patch)
			s.refuses(err, outcome.Failed, c.says, "no other node was changed", "correct the setting")
			if len(first) != 1 {
				t.Fatalf("changed: %v", first)
			}

			again, err := s.changes(c.patch)
			s.refuses(err, outcome.Refused, c.says, "do not work on staging-"+first[0])
			if len(again) != 0 {
				t.Errorf("the second run changed %v", again)
			}

			s.estate.Talos.Patches.ControlPlane = nil
			if err := s.rerun().carryOut(); err != nil || s.changedInOrder() != first[0]+" "+first[0] {
				t.Errorf("the reverted file: %v; changed: %s", err, s.changedInOrder())
			}
		})
	}
}

func TestServersThatWorkReachAllNodes(t *testing.T) {
	t.Parallel()
	const mirror = "---\n{apiVersion: v1alpha1, kind: RegistryMirrorConfig, name: '*', endpoints: [{url: 'https://%s'}]}\n"
	off := timePatch("enabled: false")
	s := newScene(t).up()
	for name, patch := range map[string]string{
		"one name server of two":    dnsPatch(deadServer + ", 192.0.2.53"),
		"one time server of three":  timePatch("ntp: {servers: [ntp.invalid, " + deadServer + ", ntp.example.org]}"),
		"time by address":           timePatch("ntp: {servers: [192.0.2.9]}"),
		"PTP":                       timePatch("ptp: {devices: [/dev/ptp0]}"),
		"NTS alone":                 timePatch("ntp: {servers: [nts.example.org]}"),
		"time off":                  "machine: {time: {disabled: true, servers: [ntp.invalid]}}",
		"no public names":           dnsPatch(unknowingDNS) + off,
		"internal time server":      dnsPatch(refusingDNS) + timePatch("ntp: {servers: [ntp.internal]}"),
		"internal mirror":           dnsPatch("192.0.2.2, "+deadServer) + off + fmt.Sprintf(mirror, "mirror.internal:5000"),
		"a node that needs no name": dnsPatch(refusingDNS) + off + fmt.Sprintf(mirror, "192.0.2.7"),
	} {
		if changed, err := s.changes(patch); err != nil || len(changed) != 3 {
			t.Errorf("%s: %v; changed: %v", name, err, changed)
		}
	}
}

// A correction begins with the broken node, so one that is wrong too costs no second node.
func TestCorrectedServersBeginWithTheBrokenNode(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change(dnsPatch(deadServer))
	s.refuses(s.apply("machine/staging-cp-3"), outcome.Failed, "name servers")

	changed, err := s.changes(timePatch("ntp: {servers: [ntp.invalid]}"))
	s.refuses(err, outcome.Failed, "staging-cp-3", "time servers")
	if !slices.Equal(changed, []string{"cp-3"}) {
		t.Errorf("the wrong correction changed %v", changed)
	}

	if changed, err = s.changes(dnsPatch("192.0.2.53")); err != nil || len(changed) != 3 || changed[0] != "cp-3" {
		t.Errorf("the right correction: %v; changed: %v", err, changed)
	}
}

func TestTriedServersThatFailAreUndone(t *testing.T) {
	t.Parallel()
	limits := quick
	limits.Try, limits.Patience = 3*time.Second, time.Hour
	s := newScene(t).up().change(dnsPatch(deadServer)).with(limits)
	before := len(s.farm.changes())

	s.refuses(s.carryOut(), outcome.Failed, "has undone it")
	if got := s.farm.changes()[before:]; len(got) != 1 || !strings.Contains(got[0], "TRY") {
		t.Errorf("sent %v", got)
	}
}

func TestServersThatCannotBeTestedDoNotPass(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	for _, n := range s.farm.order {
		s.farm.with(n.name, func(n *fakeNode) {
			n.before = func(_ *fakeNode, method string) error {
				if method == "TimeCheck" {
					return status.Error(codes.Unavailable, "connection reset")
				}
				return nil
			}
		})
	}

	for _, want := range []outcome.Code{outcome.Failed, outcome.Unknown} {
		_, err := s.changes(dnsPatch("192.0.2.53"))
		s.refuses(err, want, "could not be tested", "connection reset")
	}
	if got := s.changedInOrder(); len(strings.Fields(got)) != 1 {
		t.Errorf("changed: %s", got)
	}
}

// The first worker of the plan keeps its servers, so the others would change at the same time.
func TestWrongServersStopAtOneWorkerOfMany(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.estate.Pools = s.estate.Pools[:1]
	other := s.estate.Pools[0]
	other.Name, other.Count = "web", 3
	s.estate.Pools = append(s.estate.Pools, other)
	s.farm = newFarm(t, s.estate, talostest.Bundle(t))
	s.rerun().up()
	for _, n := range s.farm.order[3:] {
		s.must("machine/" + n.name)
		s.farm.with(n.name, func(n *fakeNode) { n.state = reach.Ours }) // its kubelet has joined
	}

	s.estate.Talos.Patches.Workers = []string{talostest.Write(t, s.estate, "workers.yaml", immediate)}
	web := talostest.Write(t, s.estate, "web.yaml", dnsPatch(deadServer))
	s.estate.Talos.Patches.Pools = map[string][]string{"web": {web}}
	for range 2 {
		if err := s.rerun().carryOut(); err == nil || !strings.Contains(err.Error(), "name servers") {
			t.Errorf("up: %v", err)
		}
		if got := s.changedInOrder(); strings.Count(got, "web-") != 1 {
			t.Fatalf("changed: %s", got)
		}
	}
}
