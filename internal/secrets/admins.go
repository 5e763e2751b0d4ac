package secrets

import (
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/checkout"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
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
	changed := slices.Concat(turnover.Joined, turnover.Left)
	if len(changed) == 0 {
		return nil
	}
	return outcome.Refuse(file.Path+" is not encrypted to the admins of the file",
		"they differ in "+strings.Join(changed, ", ")+", and a temporary checkout cannot change that",
		advice.Sayf("let an admin run `%s`, and commit the result", advice.Bastide("secrets", "rekey", advice.Env)))
}
