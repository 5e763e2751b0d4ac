//go:build linux

package metal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"sync"

	"bastide/internal/sim/hardware"
)

// Farm is all machines of a region.
type Farm struct {
	attached

	opt     Options
	outside *outside
	public  *public
	guests  hypervisor // optional

	mu       sync.Mutex
	machines map[string]*machine // by server id
	lans     map[string]*lan     // by network id
	closed   bool
}

var (
	_ hardware.Machines = (*Farm)(nil)
	_ hardware.Trouble  = (*Farm)(nil)
)

// New creates a farm without machines, and the file systems that they boot from.
func New(opt Options) (*Farm, error) {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	if !opt.Admin.IsValid() {
		opt.Admin = netip.AddrFrom4([4]byte{198, 51, 100, 7})
	}
	f := &Farm{opt: opt, machines: map[string]*machine{}, lans: map[string]*lan{}}
	f.attached = attached(filepath.Join(opt.Dir, "attached"))
	if err := os.RemoveAll(string(f.attached)); err != nil {
		return nil, err
	}
	if err := errors.Join(sweepGroups(), os.RemoveAll(filepath.Join(opt.Dir, "run")), os.MkdirAll(filepath.Join(opt.Dir, "volumes"), 0o700)); err != nil {
		return nil, err
	}
	var err error
	if f.outside, err = newOutside(opt); err != nil {
		return nil, err
	}
	if newHypervisor != nil {
		f.guests = newHypervisor(f)
	}
	for version, machined := range machineds {
		if opt.Programs[machined] == "" {
			continue
		}
		if err := buildRoot(f.root(version), machined, opt, f.outside.authority()); err != nil {
			return nil, fmt.Errorf("making the root file system of Talos %s: %w", version, err)
		}
	}
	if f.public, err = newPublic(opt); err != nil {
		return nil, fmt.Errorf("making the public network: %w", err)
	}
	if err := f.outside.serve(f.public.lan); err != nil {
		f.public.close()
		return nil, err
	}
	opt.Fabric.Route(f.public)
	opt.Fabric.OnChange(f.sync)
	return f, nil
}

// root is the file system that every node of a version of Talos boots from.
func (f *Farm) root(version string) string { return filepath.Join(f.opt.Dir, "talos-"+minor(version)) }

// sync updates a private network after a change of its simulated hosts.
func (f *Farm) sync(network string) {
	f.mu.Lock()
	l := f.lans[network]
	f.mu.Unlock()
	if l != nil {
		l.sync()
	}
}

// lan is a private network, which the first machine in it creates.
func (f *Farm) lan(id string) (*lan, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil, errors.New("the region ends")
	}
	if l := f.lans[id]; l != nil {
		return l, nil
	}
	l, err := newLAN(id, f.opt.Fabric, f.opt.Log)
	if err != nil {
		return nil, err
	}
	if err := f.outside.serve(l); err != nil {
		l.close()
		return nil, err
	}
	f.lans[id] = l
	go l.sync()
	return l, nil
}

// machine is the machine of a server, created on first use; nil if the farm is closed.
func (f *Farm) machine(id string) *machine {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	if f.machines[id] == nil {
		f.machines[id] = &machine{farm: f}
	}
	return f.machines[id]
}

// PowerOn implements hardware.Machines.
func (f *Farm) PowerOn(hw hardware.Machine) {
	if m := f.machine(hw.ServerID); m != nil {
		m.on(hw)
	}
}

// Reboot implements hardware.Machines.
func (f *Farm) Reboot(hw hardware.Machine) {
	if m := f.machine(hw.ServerID); m != nil {
		m.off()
		m.on(hw)
	}
}

// PowerOff implements hardware.Machines.
func (f *Farm) PowerOff(id string) {
	if m := f.machine(id); m != nil {
		m.off()
	}
}

// Shutdown implements hardware.Machines. Real nodes have no power button, so they lose their power.
func (f *Farm) Shutdown(id string) { f.PowerOff(id) }

// Remove implements hardware.Machines.
func (f *Farm) Remove(id string) {
	f.PowerOff(id)
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.machines, id)
}

// Join implements hardware.Machines. Real nodes have no VLANs.
func (f *Farm) Join(string, []hardware.NIC) {}

// DeleteVolume implements hardware.Machines.
func (f *Farm) DeleteVolume(id string) {
	if err := os.RemoveAll(f.disk(id)); err != nil {
		f.opt.Log.Warn("deleting a volume's contents", "volume", id, "err", err)
	}
}

func (f *Farm) disk(id string) string { return filepath.Join(f.opt.Dir, "volumes", filepath.Base(id)) }

// Close cuts the power of every machine.
func (f *Farm) Close() error {
	f.mu.Lock()
	f.closed = true
	machines, lans := f.machines, f.lans
	f.mu.Unlock()
	var all sync.WaitGroup
	for _, m := range machines {
		all.Go(m.off)
	}
	all.Wait()
	if f.guests != nil {
		f.guests.close()
	}
	if f.outside != nil {
		f.outside.acme.close()
	}
	for _, l := range lans {
		l.close()
	}
	f.public.close()
	return nil
}

// Check implements hardware.Trouble: real nodes have no simulated faults except power
// loss.
func (f *Farm) Check(e hardware.NodeEvent) error {
	switch e.Event {
	case "power-loss", "power-on", "reboot":
		return nil
	}
	return fmt.Errorf("node event %q is for simulated nodes; real ones know power-loss, power-on and reboot", e.Event)
}

// Event implements hardware.Trouble.
func (f *Farm) Event(_ context.Context, e hardware.NodeEvent) error {
	if err := f.Check(e); err != nil {
		return err
	}
	f.mu.Lock()
	var found *machine
	for _, m := range f.machines {
		if m.name() == e.Node {
			found = m
		}
	}
	f.mu.Unlock()
	if found == nil {
		return fmt.Errorf("no machine is called %s", e.Node)
	}
	switch e.Event {
	case "power-loss":
		found.losePower()
		return nil
	case "reboot":
		found.off()
	}
	found.on(found.hardware())
	return nil
}
