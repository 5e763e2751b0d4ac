package sim

// NetworkVariable names the environment variable with the network namespace of a region with real
// nodes. Its public addresses exist only there, so bastide's commands enter it.
const NetworkVariable = "BASTIDE_SIM_NETWORK"

// share offers the region's own ports in that namespace.
func (r *Region) share() error {
	if r.real == nil {
		return nil
	}
	r.Access.Network = r.real.Network()
	for _, address := range r.ports {
		if err := r.real.Share(address); err != nil {
			return err
		}
	}
	return nil
}
