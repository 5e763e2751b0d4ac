package ledger

// Move is a volume that Kubernetes has taken from a node without asking its kubelet, and attached to another one.
type Move struct {
	Volume, From, To string
	State            string // of the first node's server at Scaleway when it lost the volume
}

// Judge fails if the first node could still write. That it is silent proves nothing.
func (m Move) Judge() error {
	if m.State == "stopped" || m.State == "stopped in place" {
		return nil
	}
	return WriterRule.Broken("the volume %s went from %s to %s while the first server was %s", m.Volume, m.From, m.To,
		m.State)
}
