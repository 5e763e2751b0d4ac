package operation

import (
	"context"

	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// NameOtherVolumes tells the user which volumes lose their server when a node's Instance is deleted.
func (s Env) NameOtherVolumes(ctx context.Context, v *session.Survey, node string) error {
	names, err := scaleway.ForeignVolumes{Cloud: v.Cloud}.OtherVolumes(ctx, v.Inventory, node)
	if err != nil {
		return err
	}

	for _, name := range names {
		s.Notice("the volume " + name + " is detached from " + node + " and kept; bastide does not attach it again")
	}
	return nil
}
