package api

import "time"

// metalMigrates is how long a change of the billing takes. Scaleway's manual says some minutes.
const metalMigrates = 2 * time.Minute

// migrateMetalServer changes hourly billing to monthly, while the machine runs. Nobody recorded the call, so
// the refusal is a guess.
func migrateMetalServer(c *call, s *metalServer) error {
	if err := s.delivered(); err != nil {
		return err
	}
	monthly, sold := findMetalOffer(s.offer().row["monthly_id"])
	if !sold || s.offer().Monthly {
		return invalid("server_id", "constraint", "the offer of the server has no monthly offer")
	}
	before := s.Status
	s.Status = "migrating"
	change(c.world, c.MetalServers, s)
	c.stages(s.step(metalMigrates, func(_ *world, s *metalServer) { s.Status, s.Offer = before, monthly.ID }))
	return nil
}

// keepsCancelled says whether a cancelled server stays until its month ends, as Scaleway's manual says. The manual does
// not say which status the API shows until then, so this sets the one that the fault script chooses.
func (c *call) keepsCancelled(s *metalServer) bool {
	shown := c.region.faults.Metal().Cancelled
	if shown == "" || !s.offer().Monthly {
		return false
	}
	if shown == "deleting" {
		s.Status = shown
		change(c.world, c.MetalServers, s)
	}
	return true
}
