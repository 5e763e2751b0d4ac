package node

// Shutdown implements hardware.Machines. Talos takes the power button for a shutdown without a drain, which overrides
// any other sequence. A machine on which no Talos runs just loses its power.
func (f *Farm) Shutdown(serverID string) {
	f.mu.Lock()
	m := f.machines[serverID]
	f.mu.Unlock()
	if m == nil {
		return
	}

	m.mu.Lock()
	n := m.node
	m.mu.Unlock()
	if n != nil {
		n.console.printf("shutdown via ACPI received")
		beginSequence(n, "shutdown", "")
		shutDown(n, "")
	}
	m.powerOff(errHalting)
}
