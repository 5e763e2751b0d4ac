package wizard

import (
	"context"
	"fmt"
	"sync"
	"time"

	"bastide/internal/command/maintain/news"
	"bastide/internal/image/factory"
)

// builtInVariable is the environment variable with which init asks nobody for releases.
const builtInVariable = "BASTIDE_BUILT_IN_VERSIONS"

// releasePatience is short, because a network that drops all packets costs a person that much time.
const releasePatience = 3 * time.Second

// askForVersions returns at once, so that the calls overlap the questions. The function waits for the newest patch
// releases, and puts them into the answers.
func (w *wizard) askForVersions(ctx context.Context) (take func()) {
	if value, _ := w.LookupEnv(builtInVariable); value != "" {
		return func() {}
	}
	known := news.Versions{Talos: w.Talos, Kubernetes: w.Kubernetes}
	o := factory.Options{LookupEnv: w.LookupEnv, UserAgent: w.API.UserAgent}
	var newest news.Versions
	var err error
	var wg sync.WaitGroup
	wg.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, releasePatience)
		defer cancel()
		newest, err = news.NewestPatches(ctx, known, o)
	})
	return func() {
		wg.Wait()
		w.Talos, w.Kubernetes = newest.Talos, newest.Kubernetes
		if err != nil && ctx.Err() == nil {
			w.Notice(fmt.Sprintf("there may be newer patch releases than Talos %s and Kubernetes %s: %v",
				w.Talos, w.Kubernetes, err))
		}
	}
}
