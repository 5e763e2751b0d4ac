package door

import (
	"errors"
	"testing"
)

func TestOnlyKeysThatAskNothingAreSilent(t *testing.T) {
	for passphrase, silent := range map[string]bool{"": true, "open sesame": false} {
		dir := t.TempDir()
		file, _ := writeKey(t, dir, "id", passphrase, ed(t))
		keys, err := FindKeys(KeySource{Getenv: env(nil), Dir: dir, Allowed: []string{file + ".pub"}, Passphrase: func(string) ([]byte, error) {
			t.Error("it asks for the passphrase")
			return nil, errors.ErrUnsupported
		}})
		if err != nil {
			t.Fatal(err)
		}
		if keys.Silent() != silent {
			t.Errorf("with the passphrase %q, Silent is %v", passphrase, !silent)
		}
	}
}
