package render

import (
	"bastide/internal/estate"
	"bastide/internal/talos/config"
)

// PatchNotes are the remarks on the patches of an estate that Check has accepted.
func PatchNotes(e *estate.Estate) []string {
	r, err := config.NewRenderer(e, nil) // notes need no secrets
	if err != nil {
		return nil // Check says why
	}
	return r.Notes()
}
