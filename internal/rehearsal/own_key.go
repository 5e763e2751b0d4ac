package rehearsal

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// AgeKeyVariable is the variable that Binding.Environ points to the throwaway key of the admins.
const AgeKeyVariable = vault.IdentityVariable

// standInsFile says whose place each throwaway age key takes, because the copy of the file no longer does.
const standInsFile = "stand-ins.json"

// standIns maps the public age keys of the original file to the throwaway identities in the rehearsal's folder.
type standIns map[string]string

// readStandIns returns an empty map for the rehearsal of a release that wrote none.
func readStandIns(dir string) standIns {
	var all standIns
	if text, err := os.ReadFile(filepath.Join(dir, standInsFile)); err != nil || json.Unmarshal(text, &all) != nil {
		return standIns{}
	}
	return all
}

func (s *Stage) recordStandIns(e *estate.Estate) error {
	all := readStandIns(s.Dir)
	for _, p := range e.Members() {
		all[p.AgeKey] = filepath.Join(peopleFolder, p.Name+".key")
	}
	for _, theirs := range e.Recipients() {
		all[theirs] = filepath.Base(s.identity)
	}

	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(s.Dir, standInsFile), text)
}

// IdentityFor returns the age identity with which the owner of another one is the same person in the rehearsal. That
// is their throwaway key, or their own if they were added to the copy. text is the content of the given identity.
func (b *Binding) IdentityFor(env, given string, text []byte) (identity string, known bool) {
	public := publicKeys(text)
	recorded := readStandIns(b.Dir)
	for _, key := range public {
		if file, replaced := recorded[key]; replaced {
			return filepath.Join(b.Dir, file), true
		}
	}

	e, _, err := estate.LoadFor(env, estate.Place)
	if err != nil { // the command itself reports a broken file
		return "", false
	}
	listed := e.Recipients()
	for _, p := range e.Members() {
		listed = append(listed, p.AgeKey)
	}
	if slices.ContainsFunc(public, func(key string) bool { return slices.Contains(listed, key) }) {
		return given, true
	}
	return "", false
}

// pluginRecipient matches the comment with a plug-in's public key, which only the hardware could derive.
var pluginRecipient = regexp.MustCompile(`\bage1[a-z0-9]+1[a-z0-9]{50,}\b`)

// publicKeys returns the public keys of an identity file, as far as they are known without a passphrase.
func publicKeys(text []byte) (keys []string) {
	for word := range strings.FieldsSeq(string(text)) {
		if id, err := age.ParseX25519Identity(word); err == nil {
			keys = append(keys, id.Recipient().String())
		} else if id, err := age.ParseHybridIdentity(word); err == nil {
			keys = append(keys, id.Recipient().String())
		}
	}
	return append(keys, pluginRecipient.FindAllString(string(text), -1)...)
}
