package source

import (
	"path/filepath"

	"bastide/internal/estate/checkout"
	"bastide/internal/outcome/advice"
)

// keepIfPinned is keep. A temporary checkout cannot pin, so the jobs that review and apply a plan could get different
// archives. It takes only those whose digest is known.
func (c Chart) keepIfPinned(o Options, dir string, pins *lock, archive []byte) error {
	if o.Temporary && c.Digest == "" && pins.find(c) == nil {
		return checkout.Refusal(filepath.Join(dir, LockFile), advice.Sayf("it lacks %s, so run `%s` in your own checkout, "+
			"and commit the result", c.String(), advice.Bastide("render", "addons", advice.Env)))
	}
	return c.keep(dir, archive)
}

func (l *lock) writeUnlessTemporary(o Options, dir string) error {
	if o.Temporary {
		return nil
	}
	return l.write(dir)
}
