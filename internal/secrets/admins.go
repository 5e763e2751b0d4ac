package secrets

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/checkout"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// RefuseUnencrypted refuses a file whose admins are not those of its secrets bundle, if the checkout is temporary.
// Elsewhere, up encrypts the bundle again. It needs no key.
func RefuseUnencrypted(e *estate.Estate, getenv func(string) string) error {
	temporary, err := checkout.IsTemporary(getenv, e.File, false)
	if err != nil || !temporary {
		return err
	}
	file := vault.File{Path: filepath.Join(e.Dir, vault.FileName), Recipients: e.Recipients(), Team: e.People}
	turnover, _ := file.Turnover() // a file is valid without a bundle
	if !turnover.Due() {
		return nil
	}
	why := "it does not record its recipients"
	if changed := slices.Concat(turnover.Joined, turnover.Left); len(changed) > 0 {
		why = "they differ in " + strings.Join(changed, ", ")
	}
	return outcome.Refuse(file.Path+" is not encrypted to the admins of the file",
		why+", and a temporary checkout cannot change that",
		advice.Sayf("let an admin run `%s`, and commit the result", advice.Bastide("secrets", "rekey", advice.Env)))
}

// mayEncrypt refuses to write one of the two files if it would be lost, or opened to admins that nobody has chosen.
func mayEncrypt(s *session.Session, file string) error {
	return cmp.Or(s.Vault().MayChange(file), s.Estate.RefuseUnmentioned())
}
