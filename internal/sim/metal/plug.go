//go:build linux

package metal

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// plug connects a machine to its networks. The public device comes first, and has the default route. Call
// unplug also after an error.
func (m *machine) plug(ns *namespace, hw hardware.Machine) (unplug func(), err error) {
	var undo []func()
	unplug = func() {
		for _, do := range slices.Backward(undo) {
			do()
		}
	}
	f := m.farm
	publicDevices := 0
	attach := func(network string, a netip.Addr, dial fabric.Real) {
		f.opt.Fabric.Attach(network, a, dial)
		undo = append(undo, func() { f.opt.Fabric.HostDown(network, a) })
	}
	if addresses := routed(hw); len(addresses) > 0 {
		publicDevices = 1
		if err := m.filter(); err != nil {
			return unplug, err
		}
		undo = append(undo, func() { f.public.pullOut(addresses) })
		if err := f.public.plugIn(ns, addresses); err != nil {
			return unplug, err
		}
		for _, a := range addresses {
			attach(fabric.Public, a, func(ctx context.Context, from netip.Addr, port int) (net.Conn, error) {
				return f.public.Dial(ctx, from, netip.AddrPortFrom(a, uint16(port)))
			})
		}
	}
	for i, nic := range hw.NICs {
		if !nic.Address.IsValid() || nic.VLAN != 0 {
			continue
		}
		l, err := f.lan(nic.NetworkID)
		if err == nil && fabric.Routed.Contains(nic.Masquerade) {
			err = f.public.connect(l.ns, nic.Masquerade)
		}
		if err != nil {
			return unplug, err
		}
		if publicDevices > 0 {
			nic.Gateway = netip.Addr{}
		}
		if err := l.plug(ns, fmt.Sprintf("eth%d", publicDevices+i), nic.MAC, nic.Address, nic.Gateway); err != nil {
			return unplug, err
		}
		undo = append(undo, func() { l.unplug(nic.Address.Addr()) })
		attach(nic.NetworkID, nic.Address.Addr(), l.dialer(nic.Address.Addr()))
	}
	return unplug, nil
}

// filter applies the machine's current security group.
func (m *machine) filter() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if addresses := routed(m.hw); len(addresses) > 0 {
		return m.farm.public.filter(addresses, m.hw.Group)
	}
	return nil
}

// Filter implements hardware.Machines.
func (f *Farm) Filter(id string, g *hardware.SecurityGroup) {
	f.mu.Lock()
	m := f.machines[id]
	f.mu.Unlock()
	if m == nil {
		return // it gets the group when it is switched on
	}
	m.mu.Lock()
	m.hw.Group = g
	m.mu.Unlock()
	if err := m.filter(); err != nil {
		f.opt.Log.Error("a security group does not change", "node", m.name(), "err", err)
	}
}
