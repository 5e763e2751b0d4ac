package ownership

import (
	"os"
	"path/filepath"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// RememberReal notes in the user's cache that the environment's secrets belong to a real estate, if the session
// has worked on one. The note is an empty file with the digest of the encrypted bundle as its name, so it also covers
// copies of the folder.
func RememberReal(s *session.Session) {
	if !s.AtScaleway() || s.Pod() != nil {
		return
	}

	// Without the note, a simulated run still keeps the old bundle, so a cache that cannot be written is no failure.
	if path, ok := noteOfReal(s); ok && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = os.WriteFile(path, nil, 0o600)
	}
}

// MayReplaceSecrets refuses to let a simulated estate replace the secrets of a real one. The session must have had an
// answer from its region.
func MayReplaceSecrets(s *session.Session) error {
	path, ok := noteOfReal(s)
	if !ok || !s.Simulated() {
		return nil
	}
	if _, err := os.Stat(path); err != nil {
		return nil //nolint:nilerr // there is no note
	}

	return outcome.Refuse(s.Vault().Path+" was not replaced",
		"this shell uses a simulated region, and that file has the secrets of a real estate",
		advice.Sayf("use a new shell; to practise, run `%s`, and name its copy",
			advice.Bastide("rehearse", advice.Env, "--keep")))
}

func noteOfReal(s *session.Session) (path string, ok bool) {
	cache := s.Config().Cache
	sealed, err := s.Vault().Sealed()
	return filepath.Join(cache, "real-secrets", vault.Digest(sealed)), err == nil && cache != ""
}
