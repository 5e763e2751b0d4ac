package vault

import (
	"path/filepath"
	"slices"
)

// BothKeys is the advice for an admin whose key opens the bundle, and is no recipient of the file.
const BothKeys = "to replace your own age key, give bastide both keys: point " + IdentityVariable +
	" to the old one, and save the new one as " + IdentityName + " next to " + FileName +
	"; or list both in secrets.recipients, and remove the old one after that run"

// addOtherKeys gives a bundle the user's other age keys, if the one that opened it is leaving the file. bastide
// replaces a bundle only after it has opened the result, so an admin who changes their key needs both.
func (u *User) addOtherKeys(b *Bundle) {
	if u.File.Keeps(b) {
		return
	}
	// No prompt: most commands do not need this key. One that does gives the advice above.
	inFolder, _ := Keys{IdentityFile: filepath.Join(filepath.Dir(u.File.Path), IdentityName)}.identities()
	b.identities = slices.Concat(b.identities, u.read, inFolder)
}
