package rehearsal

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"bastide/internal/addons/source"
	"bastide/internal/outcome"
	"bastide/internal/sim/program"
)

// Offer puts charts and manifests into the region's repositories, unless the environment or the folder of tools
// has them. They come from the user's cache, so a rehearsal writes nothing into the environment.
func (s *Stage) Offer(ctx context.Context, o source.Options, charts []source.Chart, getenv func(string) string) error {
	region, err := os.OpenRoot(s.Region)
	if err != nil {
		return err
	}
	defer func() { _ = region.Close() }()
	for _, c := range charts {
		file := filepath.Join("charts", offeredAs(c))
		if _, err := os.Stat(filepath.Join(program.Dir(getenv), file)); err == nil || c.In(s.Env) {
			continue
		}
		cache, err := program.Cache(getenv)
		if err != nil {
			return outcome.Refuse("cannot keep "+c.String(), err.Error(), "name a writable folder in BASTIDE_CACHE")
		}
		text, err := source.Shared(ctx, o, filepath.Join(cache, "charts"), c)
		if err != nil {
			return err
		}
		if err := errors.Join(region.MkdirAll(filepath.Dir(file), 0o700), region.WriteFile(file, text, 0o600)); err != nil {
			return noRoom(s.Dir, err)
		}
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
