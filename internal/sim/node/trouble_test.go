package node_test

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/cosi-project/runtime/pkg/safe"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/client"
	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"
	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/host"
	"bastide/internal/sim/node"
)

// event makes something happen to a machine.
func (r *region) event(machine, event string, params map[string]any) {
	r.t.Helper()
	if err := r.farm.Event(context.Background(), hardware.NodeEvent{Node: machine, Event: event, Params: params}); err != nil {
		r.t.Fatal(err)
	}
}

// members lists etcd's members as a node sees them.
func members(ctx context.Context, c *client.Client) (map[string]uint64, error) {
	resp, err := c.EtcdMemberList(ctx, &machine.EtcdMemberListRequest{})
	if err != nil {
		return nil, err
	}
	ids := map[string]uint64{}
	for _, m := range resp.Messages[0].Members {
		ids[m.Hostname] = m.Id
	}
	return ids, nil
}

// etcdUp tells whether a node says that its etcd is healthy.
func etcdUp(ctx context.Context, c *client.Client) error {
	defer c.Close()
	info, err := c.ServiceInfo(ctx, "etcd")
	if err != nil {
		return err
	}
	if len(info) != 1 || !info[0].Service.GetHealth().GetHealthy() {
		return errors.New("etcd is not healthy")
	}
	return nil
}

func TestAnUnknownEtcdArgumentFails(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	raw := r.machineConfig(machinetype.TypeControlPlane, func(c *v1alpha1.Config) {
		c.ClusterConfig.EtcdConfig.EtcdExtraArgs = meta.Args{"no-such-argument": meta.NewArgValue("1", nil)}
	})
	r.apply2(hardwareOf("cp-1", "172.16.0.11"), raw)
	c := r.talos("172.16.0.11")
	r.bootstrap(c)
	r.until("etcd fails and is restarted", func(ctx context.Context) error {
		info, err := c.ServiceInfo(ctx, "etcd")
		if err != nil || len(info) != 1 {
			return fmt.Errorf("no etcd: %w", err)
		}
		for _, e := range info[0].Service.Events.Events {
			if strings.Contains(e.Msg, "restart forever") {
				return nil
			}
		}
		return errors.New(info[0].Service.State)
	})
}

// If a process ends because this machine's disk is full, that is not the node's fault, and
// the region reports it as such.
func TestAProcessOnAFullDiskIsReported(t *testing.T) {
	t.Parallel()
	h := host.New(t.TempDir(), nil)
	r := newRegion(t, func(o *node.Options) {
		o.Host = h
		o.EtcdProgram = []string{"/bin/sh", "-c", `echo '{"msg":"failed to create WAL","error":"no space left on device"}' >&2; exit 2`}
	})
	r.apply2(hardwareOf("cp-1", "172.16.0.11"), r.machineConfig(machinetype.TypeControlPlane, nil))
	r.bootstrap(r.talos("172.16.0.11"))
	r.until("etcd's end is reported", func(context.Context) error {
		if got := h.Trouble(); !strings.Contains(got, "etcd of cp-1") || !strings.Contains(got, "no space left on device") {
			return fmt.Errorf("it is %q", got)
		}
		return nil
	})
}

func TestDisks(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	m := hardwareOf("cp-1", "172.16.0.11")
	m.Volumes = append(m.Volumes, hardware.Volume{ID: "data", SizeBytes: 40e9})
	raw := append(r.machineConfig(machinetype.TypeControlPlane, nil), "---\napiVersion: v1alpha1\nkind: VolumeConfig\nname: EPHEMERAL\nprovisioning:\n  diskSelector:\n    match: disk.size >= 30u * GB && !system_disk\n  minSize: 2GB\n  grow: true\n"...)
	where := func(addr string) func(context.Context) (string, uint64) {
		return func(ctx context.Context) (string, uint64) {
			c := r.talos(addr)
			defer c.Close()
			v, err := safe.StateGetByID[*block.VolumeStatus](client.WithNode(ctx, addr), c.COSI, "EPHEMERAL")
			if err != nil {
				return err.Error(), 0
			}
			return v.TypedSpec().ParentLocation, v.TypedSpec().Size
		}
	}
	expect := func(addr, disk string, least, most uint64) {
		t.Helper()
		r.until("EPHEMERAL on "+disk, func(ctx context.Context) error {
			at, size := where(addr)(ctx)
			if at != disk || size < least || size > most {
				return fmt.Errorf("on %s with %d bytes", at, size)
			}
			return nil
		})
	}
	r.apply2(m, raw)
	expect("172.16.0.11", "/dev/vdb", 39e9, 40e9)
	r.event("cp-1", "disk-order", nil)
	r.farm.Reboot(m)
	expect("172.16.0.11", "/dev/vda", 39e9, 40e9)

	r.event("cp-2", "small-ephemeral", map[string]any{"bytes": 3 << 30})
	r.apply2(hardwareOf("cp-2", "172.16.0.12"), r.machineConfig(machinetype.TypeControlPlane, nil))
	expect("172.16.0.12", "/dev/vda", 3<<30, 3<<30)
}

func TestCertificatesThatAreNotWhatTheyShouldBe(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	r.event("cp-1", "maintenance-cert-change", nil)
	r.waitMaintenance(hardwareOf("cp-1", "172.16.0.11"))
	seen := func() [32]byte { return r.keyOf("172.16.0.11") }
	if before, after := seen(), seen(); before == after {
		t.Error("the maintenance certificate did not change")
	}
	r.event("cp-1", "maintenance-cert-change", map[string]any{"off": true})
	r.keepsItsKey("172.16.0.11")
	r.event("cp-1", "foreign-certificate", nil)
	r.apply("172.16.0.11", r.machineConfig(machinetype.TypeControlPlane, nil))
	r.until("a stranger's certificate", func(ctx context.Context) error {
		_, err := r.talos("172.16.0.11").Version(ctx)
		if err == nil || !strings.Contains(err.Error(), "certificate signed by unknown authority") {
			return fmt.Errorf("got %v", err)
		}
		return nil
	})
}

// An event for a deleted machine's name happens to the next machine of that name. The old
// one does not come back.
func TestEventsOfADeletedMachine(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	first, second := hardwareOf("cp-1", "172.16.0.11"), hardwareOf("cp-1", "172.16.0.12")
	second.ServerID, second.Volumes[0].ID = "server-again", "volume-again"
	other := hardwareOf("cp-2", "172.16.0.13")
	r.waitMaintenance(first)
	r.waitMaintenance(other)
	r.event("cp-1", "partition", nil)
	r.event("cp-1", "maintenance-cert-change", nil)
	r.event("cp-1", "power-loss", map[string]any{"for": "1s"})
	r.farm.Remove(first.ServerID)
	// These are for the next machine of that name.
	r.event("cp-1", "slow-apply", map[string]any{"for": "1s"})
	r.event("cp-1", "power-on", nil)
	absent, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if raw, err := r.fabric.Dial(absent, testNetwork, admin, netip.MustParseAddr("172.16.0.11"), 50000); err == nil {
		_ = raw.Close()
		t.Error("a deleted machine answers, or an event gave it power again")
	}
	r.waitMaintenance(second)
	r.keepsItsKey("172.16.0.12") // the deleted one did not
	r.event("cp-1", "maintenance-cert-change", nil)
	if before, after := r.keyOf("172.16.0.12"), r.keyOf("172.16.0.12"); before == after {
		t.Error("the event did not reach the new machine")
	}
	raw, err := r.fabric.Dial(short(t), testNetwork, netip.MustParseAddr("172.16.0.11"), netip.MustParseAddr("172.16.0.13"), 50000)
	if err != nil {
		t.Errorf("the address of the deleted machine is still cut off: %v", err)
	} else {
		_ = raw.Close()
	}
}

// keepsItsKey waits until two connections see the same key. A node in maintenance mode
// changes it once, when it learns the time.
func (r *region) keepsItsKey(addr string) {
	r.t.Helper()
	r.until("one key for two contacts of "+addr, func(context.Context) error {
		if one, other := r.keyOf(addr), r.keyOf(addr); one != other {
			return errors.New("it changed")
		}
		return nil
	})
}

// keyOf is the public key that a node shows to one contact.
func (r *region) keyOf(addr string) [32]byte {
	r.t.Helper()
	return sha256.Sum256(r.leafOf(addr).RawSubjectPublicKeyInfo)
}

func TestUnknownEventsAreRefused(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	for want, e := range map[string]hardware.NodeEvent{
		"power-loss":       {Node: "cp-1", Event: "meteor"},
		"needs bytes":      {Node: "cp-1", Event: "small-ephemeral"},
		"what is etcd":     {Node: "cp-1", Event: "forget-after-reboot", Params: map[string]any{"what": "everything"}},
		"not a duration":   {Node: "cp-1", Event: "power-loss", Params: map[string]any{"for": 3}},
		"invalid duration": {Node: "cp-1", Event: "slow-apply", Params: map[string]any{"for": "soon"}},
	} {
		if err := r.farm.Check(e); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v passes the check with %v, want %q", e, err, want)
		}
	}
	if err := r.farm.Check(hardware.NodeEvent{Node: "cp-1", Event: "power-loss", Params: map[string]any{"for": "3s"}}); err != nil {
		t.Error(err)
	}
	err := r.farm.Event(context.Background(), hardware.NodeEvent{Node: "cp-1", Event: "meteor"})
	if err == nil || !strings.Contains(err.Error(), "power-loss") {
		t.Errorf("got %v", err)
	}
}

// leafOf is the certificate that a node shows to one contact.
func (r *region) leafOf(addr string) *x509.Certificate {
	r.t.Helper()
	raw, err := r.fabric.Dial(short(r.t), testNetwork, admin, netip.MustParseAddr(addr), 50000)
	if err != nil {
		r.t.Fatal(err)
	}
	defer func() { _ = raw.Close() }()
	conn := tls.Client(raw, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	if err := conn.Handshake(); err != nil {
		r.t.Fatal(err)
	}
	return conn.ConnectionState().PeerCertificates[0]
}
