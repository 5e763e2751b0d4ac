package activity

import "context"

// Note adds a detail to the present activity, if the display can show one.
func Note(ctx context.Context, detail string) {
	if d, ok := ctx.Value(displayKey{}).(interface{ Note(detail string) }); ok {
		d.Note(detail)
	}
}
