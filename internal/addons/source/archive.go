package source

import "bastide/internal/estate"

// Digest identifies the archive that Load would unpack, and has the same errors for a missing one.
func Digest(e *estate.Estate, c Chart) (string, error) {
	archive, err := c.use(e.Dir)
	return digestOf(archive), err
}
