package vault

import (
	"path/filepath"

	"bastide/internal/estate/checkout"
	"bastide/internal/outcome/advice"
)

// MayChange refuses to change the bundle or the values in a temporary checkout. After a rotation, the only copy of the
// cluster's keys would go with the runner.
func (f File) MayChange(name string) error {
	if !f.Temporary {
		return nil
	}
	return checkout.Refusal(filepath.Join(filepath.Dir(f.Path), name),
		advice.Say("run the command in your own checkout, and commit the result"))
}
