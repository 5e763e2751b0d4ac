package rehearsal

import "bastide/internal/sim"

// HasVolumes puts empty block volumes into the region.
func (s *Stage) HasVolumes(all []sim.PreparedVolume) error {
	s.prepared.Volumes = all
	return s.keepSeed()
}
