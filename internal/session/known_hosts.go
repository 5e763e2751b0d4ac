package session

import (
	"net/netip"
	"os"
	"path/filepath"

	"bastide/internal/atomicfile"
	"bastide/internal/door"
	"bastide/internal/input"
)

// knownHosts is the file with the bastions' host keys. That of the environment may be in git, so a temporary checkout
// has a second one.
func (s *Session) knownHosts() string {
	if s.config.Temporary {
		return localFile(s, "known_hosts")
	}
	return keptHosts(s)
}

func keptHosts(s *Session) string { return filepath.Join(s.Estate.Dir, ".bastide", "known_hosts") }

// recallHostKey gives a temporary checkout the key of a gateway from git, or else from an earlier job. Otherwise each
// runner would trust the first key that it is shown.
func recallHostKey(s *Session, gateway netip.AddrPort, id string) error {
	if !s.config.Temporary || door.RecordedKey(s.knownHosts(), id) != "" {
		return nil
	}
	if committed, err := input.ReadFile(keptHosts(s), 1<<20); err == nil { // also its revoked keys
		if err := atomicfile.Write(s.knownHosts(), committed, 0o600); err != nil {
			return err
		}
	}
	if door.RecordedKey(s.knownHosts(), id) != "" {
		return nil
	}
	return door.Record(s.knownHosts(), gateway, id, s.Memory.HostKey(id))
}

// localFile returns a path that git ignores. If its folder cannot be made, the file's writer reports that.
func localFile(s *Session, name string) string {
	dir := filepath.Join(s.Estate.Dir, ".bastide", "local")
	if os.MkdirAll(dir, 0o700) == nil {
		_ = os.WriteFile(filepath.Join(dir, ".gitignore"), []byte("*\n"), 0o600)
	}
	return filepath.Join(dir, name)
}
