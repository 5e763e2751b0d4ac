package fault

import (
	"cmp"
	"fmt"
)

// Seeded are the keys of a script that a seed may have too. They stay when a script is loaded or removed.
type Seeded struct {
	Disprove []Belief `json:"disprove,omitempty"`
	Bastion  Bastion  `json:"bastion,omitzero"`
}

// Check refuses values that the region does not know.
func (s Seeded) Check() error {
	if err := checkBeliefs(s.Disprove); err != nil {
		return fmt.Errorf("disprove: %w", err)
	}
	if err := s.Bastion.check(); err != nil {
		return fmt.Errorf("bastion: %w", err)
	}
	return nil
}

// Seed adds the keys of a seed.
func (e *Engine) Seed(s Seeded) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.seeded.Disprove = append(e.seeded.Disprove, s.Disprove...)
	e.seeded.Bastion = cmp.Or(s.Bastion, e.seeded.Bastion)
}
