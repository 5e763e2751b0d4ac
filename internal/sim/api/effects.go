package api

import (
	"net/netip"
	"sync"

	"bastide/internal/sim/hardware"
)

// effects sends changes from the world to the hardware. Calls for one key (a server, a
// balancer, a gateway) run in order, and calls for different keys at the same time. None
// holds the region's lock: to power a machine off can take as long as its processes need.
type effects struct {
	machines  hardware.Machines
	metals    hardware.Metals
	balancers hardware.Balancers
	gateways  hardware.Gateways
	databases hardware.Databases

	rescued sync.Map // IDs of the Instances that run a rescue system

	mu      sync.Mutex
	changed *sync.Cond
	queues  map[string][]func()
}

func newEffects(o Options) *effects {
	e := &effects{machines: o.Machines, metals: o.Metals, balancers: o.Balancers, gateways: o.Gateways, databases: o.Databases, queues: map[string][]func(){}}
	e.changed = sync.NewCond(&e.mu)
	if e.machines == nil {
		e.machines = noMachines{}
	}
	if e.metals == nil {
		e.metals = noMetals{}
	}
	if e.balancers == nil {
		e.balancers = noBalancers{}
	}
	if e.gateways == nil {
		e.gateways = noGateways{}
	}
	if e.databases == nil {
		e.databases = noDatabases{}
	}
	return e
}

// do queues a call for a key. A key is in the map for as long as its queue runs.
func (e *effects) do(key string, call func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_, running := e.queues[key]
	e.queues[key] = append(e.queues[key], call)
	if !running {
		go e.drain(key)
	}
}

func (e *effects) drain(key string) {
	for {
		e.mu.Lock()
		if len(e.queues[key]) == 0 {
			delete(e.queues, key)
			e.changed.Broadcast()
			e.mu.Unlock()
			return
		}
		call := e.queues[key][0]
		e.queues[key] = e.queues[key][1:]
		e.mu.Unlock()
		call()
	}
}

// idle returns when no call for the key is queued or running.
func (e *effects) idle(key string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for {
		if _, running := e.queues[key]; !running {
			return
		}
		e.changed.Wait()
	}
}

// wait returns when nothing is queued or running at all.
func (e *effects) wait() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for len(e.queues) > 0 {
		e.changed.Wait()
	}
}

func (e *effects) powerOn(m hardware.Machine) {
	e.do(m.ServerID, func() { e.boot(m, e.machines.PowerOn) })
}
func (e *effects) powerOff(id string) { e.do(id, func() { e.endRescue(id); e.machines.PowerOff(id) }) }
func (e *effects) shutdown(id string) { e.do(id, func() { e.endRescue(id); e.machines.Shutdown(id) }) }
func (e *effects) reboot(m hardware.Machine) {
	e.do(m.ServerID, func() { e.boot(m, e.machines.Reboot) })
}
func (e *effects) removeMachine(id string) {
	e.do(id, func() { e.endRescue(id); e.machines.Remove(id) })
}
func (e *effects) filter(id string, g *hardware.SecurityGroup) {
	e.do(id, func() { e.machines.Filter(id, g) })
}
func (e *effects) deleteVolume(id string)   { e.do(id, func() { e.machines.DeleteVolume(id) }) }
func (e *effects) metalOn(m hardware.Metal) { e.do(m.ServerID, func() { e.metals.PowerOn(m) }) }
func (e *effects) metalOff(id string)       { e.do(id, func() { e.metals.PowerOff(id) }) }
func (e *effects) joinMetal(id string, vlans []hardware.NIC) {
	e.do(id, func() { e.metals.Join(id, vlans) })
}
func (e *effects) removeMetal(id string) { e.do(id, func() { e.metals.Remove(id) }) }
func (e *effects) balance(b hardware.Balancer) {
	e.do(b.ID, func() { e.balancers.Apply(b) })
}
func (e *effects) unbalance(id string)     { e.do(id, func() { e.balancers.Remove(id) }) }
func (e *effects) open(g hardware.Gateway) { e.do(g.ID, func() { e.gateways.Apply(g) }) }
func (e *effects) closeGateway(id string)  { e.do(id, func() { e.gateways.Remove(id) }) }

// allDatabases is the one key for all databases: an endpoint that moves has to close at
// one instance before it opens at the other.
const allDatabases = "databases"

func (e *effects) runDatabase(d hardware.Database) {
	e.do(allDatabases, func() { e.databases.Apply(d) })
}
func (e *effects) dropDatabase(id string) { e.do(allDatabases, func() { e.databases.Remove(id) }) }

// A region without hardware still answers. Its servers do nothing.
type (
	noMachines  struct{}
	noMetals    struct{}
	noBalancers struct{}
	noGateways  struct{}
	noDatabases struct{}
)

func (noMachines) PowerOn(hardware.Machine) {}
func (noMachines) PowerOff(string)          {}
func (noMachines) Shutdown(string)          {}
func (noMachines) Reboot(hardware.Machine)  {}
func (noMachines) Remove(string)            {}
func (noMachines) DeleteVolume(string)      {}

func (noMachines) Filter(string, *hardware.SecurityGroup) {}
func (noMachines) Join(string, []hardware.NIC)            {}

func (noMetals) PowerOn(hardware.Metal)      {}
func (noMetals) PowerOff(string)             {}
func (noMetals) Join(string, []hardware.NIC) {}
func (noMetals) Remove(string)               {}
func (noBalancers) Apply(hardware.Balancer)  {}
func (noBalancers) Remove(string)            {}
func (noGateways) Apply(hardware.Gateway)    {}
func (noGateways) Remove(string)             {}
func (noDatabases) Apply(hardware.Database)  {}
func (noDatabases) Remove(string)            {}

func (noBalancers) Health(string, hardware.Backend, netip.Addr) hardware.Health {
	return hardware.Health{}
}

func (noDatabases) Dump(string, string) ([]byte, error)                     { return nil, nil }
func (noDatabases) Load(string, string, []byte, hardware.LoadOptions) error { return nil }
func (noDatabases) CustomGrants(string) []hardware.DatabaseGrant            { return nil }
func (noDatabases) Sizes(string) map[string]int64                           { return nil }
