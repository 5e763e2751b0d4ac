package node

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"bastide/internal/sim/hardware"
)

// troubles are the node events of fault scripts. A duration is a text such as 90s, in
// simulated time. Events for a boot take effect at the next one.
func troubles() map[string]trouble {
	return map[string]trouble{
		// The machine loses power. With `for` it comes back after that time.
		"power-loss": func(f *Farm, m *instance, e hardware.NodeEvent) error {
			back, err := duration(e, "for")
			if err != nil {
				return err
			}
			m.powerOff(errPoweredOff)
			if back > 0 {
				f.opt.Clock.After(back, func() { f.switchOn(m) })
			}
			return nil
		},
		"power-on": func(f *Farm, m *instance, _ hardware.NodeEvent) error { f.switchOn(m); return nil },
		// The machine stops, and no reboot starts it until the event comes again with `off: true`.
		"hardware-fails": func(f *Farm, m *instance, e hardware.NodeEvent) error {
			m.mu.Lock()
			m.quirks.Dead = !off(e)
			m.mu.Unlock()
			if off(e) {
				f.switchOn(m)
			} else {
				m.powerOff(errPoweredOff)
			}
			return nil
		},
		// All disks but the system disk are replaced with empty ones, and the machine starts again.
		"data-disk-fails": func(_ *Farm, m *instance, _ hardware.NodeEvent) error {
			m.mu.Lock()
			m.quirks.Forget = dataDisks
			m.mu.Unlock()
			m.reset(m.hardware())
			return nil
		},
		// The machine is reset.
		"reboot": func(_ *Farm, m *instance, _ hardware.NodeEvent) error { m.reset(m.hardware()); return nil },
		// The process of bastide's own pod gets SIGKILL, if it runs on this machine.
		"container-killed": killContainers,
		// No packet passes between the machine and others; `from` lists their names.
		"partition": func(f *Farm, m *instance, e hardware.NodeEvent) error { return f.cut(m, e) },
		"heal":      func(f *Farm, m *instance, _ hardware.NodeEvent) error { f.healAll(m); return nil },
		// At the next boot the disks have other device names.
		"disk-order": quirk(func(q *quirks, _ hardware.NodeEvent) error { q.DiskOrder = true; return nil }),
		// The next boot uses an older version: the other boot entry, as after an upgrade
		// that failed to boot, or `version`.
		"boot-old-version": quirk(func(q *quirks, e hardware.NodeEvent) error {
			q.OldVersion, _ = e.Params["version"].(string)
			q.FallBack = q.OldVersion == ""
			return nil
		}),
		// The kubelet ends at each start while the machine runs the Talos of `version`.
		"broken-version": quirk(func(q *quirks, e hardware.NodeEvent) error {
			q.BrokenVersion, _ = e.Params["version"].(string)
			return nil
		}),
		// The installer does not end until the event comes again with `off: true`.
		"installer-stuck": quirk(func(q *quirks, e hardware.NodeEvent) error { q.StuckInstaller = !off(e); return nil }),
		// The installer fails with `message`; without one it works again.
		"installer-fails": quirk(func(q *quirks, e hardware.NodeEvent) error {
			q.InstallerSays, _ = e.Params["message"].(string)
			return nil
		}),
		// A server of a type EM-A11* is not of the chassis that needs iommu=pt.
		"other-chassis": quirk(func(q *quirks, _ hardware.NodeEvent) error { q.OtherChassis = true; return nil }),
		// The next member that joins stays a learner for the time `for`, counted from when a
		// client sees it.
		"etcd-stuck-learner": quirk(func(q *quirks, e hardware.NodeEvent) (err error) {
			q.LearnerFor, err = duration(e, "for")
			return err
		}),
		// Power fails between adding the node's etcd member and starting it.
		"etcd-join-power-loss": quirk(func(q *quirks, _ hardware.NodeEvent) error { q.LostAtJoin = true; return nil }),
		// etcd gets a member for a machine that never comes, as with `etcdctl member add`.
		"etcd-member-added": func(_ *Farm, m *instance, _ hardware.NodeEvent) error { return m.addMember() },
		"etcd-scale":        scaleEtcd,
		"etcd-full":         fillEtcd,
		// etcd stays in Preparing until the event comes again with `off: true`.
		"etcd-stuck-preparing": quirk(func(q *quirks, e hardware.NodeEvent) error { q.StuckPreparing = !off(e); return nil }),
		"etcd-unknown-phase":   hidePhase,
		// An uploaded snapshot is cut short, until the event comes again with `off: true`.
		"etcd-snapshot-damaged": quirk(func(q *quirks, e hardware.NodeEvent) error {
			q.DamagedSnapshot = !off(e)
			return nil
		}),
		// A new EPHEMERAL volume has at most `bytes`.
		"small-ephemeral": quirk(func(q *quirks, e hardware.NodeEvent) error {
			n, ok := number(e.Params["bytes"])
			if !ok {
				return fmt.Errorf("small-ephemeral needs bytes")
			}
			q.SmallEphemeral = n
			return nil
		}),
		// The Talos API answers with a certificate of another authority.
		"foreign-certificate": quirk(func(q *quirks, e hardware.NodeEvent) error { q.ForeignCert = !off(e); return nil }),
		// A pod on another node of the private network tries to configure the machine in maintenance mode.
		"pod-hijack": quirk(func(q *quirks, e hardware.NodeEvent) error { q.PodHijack = !off(e); return nil }),
		// In maintenance every connection sees another certificate.
		"maintenance-cert-change": quirk(func(q *quirks, e hardware.NodeEvent) error { q.CertChanges = !off(e); return nil }),
		// A machine without a public address reaches the metadata service through the
		// gateway.
		"metadata-by-gateway": quirk(func(q *quirks, e hardware.NodeEvent) error { q.GatewayMetadata = !off(e); return nil }),
		// The next boot finds some data missing: `what` is etcd (the default), ephemeral
		// or state.
		"forget-after-reboot": quirk(func(q *quirks, e hardware.NodeEvent) error {
			q.Forget = "etcd"
			if what, ok := e.Params["what"].(string); ok {
				q.Forget = what
			}
			if q.Forget != "etcd" && q.Forget != "ephemeral" && q.Forget != "state" {
				return fmt.Errorf("what is etcd, ephemeral or state, not %s", q.Forget)
			}
			return nil
		}),
		// ApplyConfiguration takes the time `for`.
		"slow-apply": quirk(func(q *quirks, e hardware.NodeEvent) (err error) {
			q.SlowApply, err = duration(e, "for")
			return err
		}),
	}
}

// trouble applies an event to a machine.
type trouble func(*Farm, *instance, hardware.NodeEvent) error

// immediateTroubles are the events that need a machine that has run.
var immediateTroubles = map[string]bool{"power-loss": true, "power-on": true, "reboot": true, "partition": true,
	"heal": true, "etcd-member-added": true, "data-disk-fails": true,
	"etcd-full": true, "hardware-fails": true, "container-killed": true}

// Events lists the names of the node events.
func Events() []string {
	return slices.Sorted(maps.Keys(troubles()))
}

// Check implements hardware.Trouble. It tries an event that only sets a quirk on a machine
// that does not exist.
func (f *Farm) Check(e hardware.NodeEvent) error {
	act, ok := troubles()[e.Event]
	if !ok {
		return fmt.Errorf("no node event %q: there are %s", e.Event, strings.Join(Events(), ", "))
	}
	if immediateTroubles[e.Event] {
		_, err := duration(e, "for")
		return err
	}
	return act(&Farm{}, &instance{}, e)
}

// Event implements hardware.Trouble. An event for a name without a machine waits until one
// first boots.
func (f *Farm) Event(ctx context.Context, e hardware.NodeEvent) error {
	act, ok := troubles()[e.Event]
	if !ok {
		return fmt.Errorf("no node event %q: there are %s", e.Event, strings.Join(Events(), ", "))
	}
	found := f.named(e.Node)
	if len(found) == 0 {
		f.mu.Lock()
		f.pending[e.Node] = append(f.pending[e.Node], e)
		f.mu.Unlock()
		return nil
	}
	for _, m := range found {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := act(f, m, e); err != nil {
			return fmt.Errorf("event %s of node %s: %w", e.Event, e.Node, err)
		}
	}
	return nil
}

// armPending applies the events that waited for a machine of this name. Those for a
// running machine happen a moment after its boot starts.
func (f *Farm) armPending(m *instance) {
	hw := m.hardware()
	f.mu.Lock()
	var events []hardware.NodeEvent
	for _, name := range []string{hw.Name, hw.Hostname} {
		events = append(events, f.pending[name]...)
		delete(f.pending, name)
	}
	f.mu.Unlock()
	for _, e := range events {
		act := func() {
			if err := troubles()[e.Event](f, m, e); err != nil {
				f.opt.Log.Error("node event", "node", e.Node, "event", e.Event, "err", err)
			}
		}
		if immediateTroubles[e.Event] {
			f.opt.Clock.After(firmwareTime, act)
		} else {
			act()
		}
	}
}

// switchOn switches a machine on, if it still exists.
func (f *Farm) switchOn(m *instance) {
	f.mu.Lock()
	closed := f.closed
	f.mu.Unlock()
	if !closed {
		m.powerOn(m.hardware())
	}
}

func (m *instance) hardware() hardware.Machine {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.hw
}

func quirk(set func(*quirks, hardware.NodeEvent) error) trouble {
	return func(_ *Farm, m *instance, e hardware.NodeEvent) error {
		m.mu.Lock()
		defer m.mu.Unlock()
		return set(&m.quirks, e)
	}
}

func off(e hardware.NodeEvent) bool { v, _ := e.Params["off"].(bool); return v }

func duration(e hardware.NodeEvent, key string) (time.Duration, error) {
	switch v := e.Params[key].(type) {
	case nil:
		return 0, nil
	case string:
		return time.ParseDuration(v)
	}
	return 0, fmt.Errorf("%s is not a duration such as 90s", key)
}

func number(v any) (int64, bool) {
	switch x := v.(type) {
	case int:
		return int64(x), true
	case int64:
		return x, true
	case uint64:
		return int64(x), true
	case float64:
		return int64(x), true
	}
	return 0, false
}

// cut separates a machine from others.
func (f *Farm) cut(m *instance, e hardware.NodeEvent) error {
	only := map[string]bool{}
	if list, ok := e.Params["from"].([]any); ok {
		for _, v := range list {
			name, ok := v.(string)
			if !ok {
				return fmt.Errorf("from is not a list of machine names")
			}
			only[name] = true
		}
	}
	hw := m.hardware()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cutAddresses(hw.Name, places(hw.NICs, hw.PublicIPs), only)
	for _, other := range f.machines {
		o := other.hardware()
		if other == m || (len(only) > 0 && !only[o.Name]) {
			continue
		}
		for _, a := range places(hw.NICs, hw.PublicIPs) {
			for _, b := range places(o.NICs, o.PublicIPs) {
				if a.network == b.network {
					f.cutPair(hw.Name, a.network, a.addr, b.addr)
				}
			}
		}
	}
	return nil
}

// cutAddresses cuts a machine off from those peers that are named by an address, such as a load balancer.
func (f *Farm) cutAddresses(name string, own []at, peers map[string]bool) {
	for peer := range peers {
		if address, err := netip.ParseAddr(peer); err == nil {
			for _, at := range own {
				f.cutPair(name, at.network, at.addr, address)
			}
		}
	}
}

// cutPair remembers how to undo itself; the caller holds mu.
func (f *Farm) cutPair(name, network string, a, b netip.Addr) {
	f.opt.Fabric.Cut(network, a, b)
	f.opt.Fabric.Cut(network, b, a)
	f.partition[name] = append(f.partition[name], func() {
		f.opt.Fabric.Heal(network, a, b)
		f.opt.Fabric.Heal(network, b, a)
	})
}

func (f *Farm) healAll(m *instance) {
	name := m.hardware().Name
	f.mu.Lock()
	undo := f.partition[name]
	delete(f.partition, name)
	f.mu.Unlock()
	for _, u := range undo {
		u()
	}
}
