package source

import "bastide/internal/estate"

// Digest returns the digest of the archive that Load would unpack. If the archive is missing, the error is that of
// Load.
func Digest(e *estate.Estate, c Chart) (string, error) {
	archive, err := c.use(e.Dir)
	return digestOf(archive), err
}
