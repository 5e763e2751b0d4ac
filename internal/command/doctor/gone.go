package doctor

import (
	"context"

	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// isGone reports whether an estate has neither servers nor its bucket, as after a destroy. It needs no copies of its
// secrets then, and the up that creates them would buy everything again. What cannot be read is not gone.
func isGone(ctx context.Context, s *session.Session, inv *scaleway.Inventory) bool {
	if inv == nil || inv.HasServers() {
		return false
	}
	bucket, err := s.Store()
	if err != nil {
		return false
	}
	exists, err := bucket.Exists(ctx)
	return err == nil && !exists
}
