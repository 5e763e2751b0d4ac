package session

import (
	"context"

	"bastide/internal/store"
)

// SetChanging tells watchers, with the next renewal of the lock, what this run is changing.
func (h *Lock) SetChanging(c store.Changing) {
	if h.shared != nil {
		h.shared.setChanging(h, c)
	} else {
		h.held.SetChanging(c)
	}
}

// Renew renews the lock now.
func (h *Lock) Renew(ctx context.Context) { h.held.Renew(ctx) }
