package maintain

import (
	"cmp"
	"context"
	"time"

	"bastide/internal/command/maintain/news"
	"bastide/internal/command/maintain/round"
	"bastide/internal/image/factory"
)

// releases begins to ask for new releases, and returns the task that tells of them. source can be nil.
func releases(ctx context.Context, r *round.Round, source *news.Source) round.Task {
	c := r.Config()
	answer := cmp.Or(source, &news.Source{}).Ask(ctx, r.Estate,
		factory.Options{LookupEnv: c.LookupEnv, UserAgent: c.UserAgent}, time.Now())
	return round.Task{Name: "releases", Run: func(_ context.Context, r *round.Round) error {
		known := answer()
		for _, p := range news.Of(r.Estate, known) {
			r.Tell(p)
		}
		unknown := func(name string, err error) {
			if err != nil {
				r.Note("new releases of " + name + " are not known: " + err.Error())
				r.Unsure()
			}
		}
		unknown("Talos", known.TalosErr)
		unknown("Kubernetes", known.KubernetesErr)
		return nil
	}}
}
