package rehearsal

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/transfer"
	"bastide/internal/sim/program"
)

// Need is a chart or manifest that an estate downloads.
type Need struct {
	source.Chart
	// AddOn is the built-in add-on that it belongs to, if a stand-in may replace it.
	AddOn string
}

// StandIn is a need that the region meets with a stand-in.
type StandIn struct {
	Need
	Why string // why the real chart or manifest could not be downloaded
}

// patience is how long a rehearsal lets the download of a chart stall before it takes the stand-in.
const patience = 20 * time.Second

// Offer puts charts and manifests into the region's repositories, unless the environment or the folder of tools
// has them. They come from the user's cache, so a rehearsal writes nothing into the environment. It
// returns those for which the region will send stand-ins.
func (s *Stage) Offer(
	ctx context.Context, o source.Options, e *estate.Estate, needs []Need, getenv func(string) string,
) ([]StandIn, error) {
	errs := make([]error, len(needs))
	var all sync.WaitGroup // so that publishers that do not answer cost their time only once
	for i, n := range needs {
		all.Go(func() { errs[i] = s.offer(ctx, o, e, n, getenv) })
	}
	all.Wait()
	var out []StandIn
	failed := ctx.Err()
	for i, n := range needs {
		var lack *outcome.Error
		if n.AddOn != "" && errors.Is(errs[i], source.ErrUnavailable) && errors.As(errs[i], &lack) {
			out = append(out, StandIn{n, lack.Why})
		} else {
			failed = cmp.Or(failed, errs[i])
		}
	}
	return out, failed
}

func (s *Stage) offer(
	ctx context.Context, o source.Options, e *estate.Estate, n Need, getenv func(string) string,
) error {
	file := filepath.Join("charts", offeredAs(n.Chart))
	if _, err := os.Stat(filepath.Join(program.Dir(getenv), file)); err == nil || n.In(s.Env) {
		return nil
	}
	cache, err := program.Cache(getenv)
	if err != nil {
		return outcome.Refuse("cannot keep "+n.String(), err.Error(), "name a writable folder in BASTIDE_CACHE")
	}
	if n.AddOn != "" {
		var watch *transfer.Watch
		ctx, watch = transfer.Start(ctx, patience)
		defer watch.Stop()
	}
	text, err := source.Shared(ctx, o, filepath.Join(cache, "charts"), e, n.Chart)
	if err != nil {
		return err
	}
	region, err := os.OpenRoot(s.Region)
	if err != nil {
		return err
	}
	defer func() { _ = region.Close() }()
	if err := errors.Join(region.MkdirAll(filepath.Dir(file), 0o700), region.WriteFile(file, text, 0o600)); err != nil {
		return noRoom(s.Dir, err)
	}
	return nil
}

// offeredAs is the file in which the region looks for a chart or a manifest.
func offeredAs(c source.Chart) string {
	if c.Name != "" {
		return c.Name + "-" + c.Version + ".tgz"
	}
	path, _, _ := strings.Cut(strings.TrimPrefix(c.Repository, "https://"), "?")
	return filepath.Clean("/" + path)
}
