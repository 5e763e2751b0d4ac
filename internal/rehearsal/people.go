package rehearsal

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// peopleFolder contains the throwaway age keys of those who are not admins.
const peopleFolder = "people"

// ageKey is a throwaway key that takes the place of a user's in the copy.
type ageKey struct{ identity, public string }

// makeKeys makes the throwaway keys to which the secrets of the stage are encrypted.
func (s *Stage) makeKeys(e *estate.Estate) error {
	if err := s.replaceKeys(e); err != nil {
		return err
	}
	s.bundle = vault.File{Path: filepath.Join(s.Env, vault.FileName)}
	for _, theirs := range e.Recipients() {
		s.bundle.Recipients = append(s.bundle.Recipients, s.ageKeys[theirs].public)
	}
	return nil
}

// replaceKeys writes throwaway keys into the copy of the file. Those of admins are added to the stage's identity. Each
// other person's is in people/NAME.key, so that the user can try that person's rights, and no plug-in is needed.
func (s *Stage) replaceKeys(e *estate.Estate) error {
	identities, _ := os.ReadFile(s.identity) // there are none for the first file
	for _, theirs := range e.Recipients() {
		key, err := s.ageKeyFor(theirs, slices.ContainsFunc(e.Recipients(), estate.PostQuantum))
		if err != nil {
			return err
		}
		if !strings.Contains(string(identities), key.identity) {
			identities = append(identities, key.identity+"\n"...)
		}
	}
	for _, p := range e.Members() {
		key, err := s.ageKeyFor(p.AgeKey, estate.PostQuantum(p.AgeKey))
		if err == nil {
			err = writeFile(filepath.Join(s.Dir, peopleFolder, p.Name+".key"), []byte(key.identity+"\n"))
		}
		if err != nil {
			return err
		}
	}
	file := filepath.Join(s.Env, estate.FileName)
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	text := complete.Replace(string(data))
	for theirs, key := range s.ageKeys {
		text = strings.ReplaceAll(text, theirs, key.public) // an admin's key can be in secrets.recipients too
	}
	return errors.Join(writeFile(file, []byte(text)), writeFile(s.identity, identities), s.recordStandIns(e))
}

// ageKeyFor returns the same stand-in for a key in each file of the stage.
func (s *Stage) ageKeyFor(theirs string, quantum bool) (key ageKey, err error) {
	key, known := s.ageKeys[theirs]
	if !known {
		key.identity, key.public, err = standIn(quantum)
		s.ageKeys[theirs] = key
	}
	return key, err
}

// standIn makes an age key of the same kind as the file's: age does not mix them.
func standIn(quantum bool) (identity, public string, err error) {
	if quantum {
		id, err := age.GenerateHybridIdentity()
		if err != nil {
			return "", "", err
		}
		return id.String(), id.Recipient().String(), nil
	}
	id, err := age.GenerateX25519Identity()
	if err != nil {
		return "", "", err
	}
	return id.String(), id.Recipient().String(), nil
}
