package vault

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"syscall"

	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// ValuesName is the file of the secrets that patches, chart values and manifests refer to.
const ValuesName = "values.age"

// Values is the file values.age. It has the recipients of the bundle, and the bundle's identity opens it.
type Values struct{ file File }

// Values is values.age in the bundle's folder.
func (f File) Values() Values {
	f.Path = filepath.Join(filepath.Dir(f.Path), ValuesName)
	return Values{f}
}

// Path is the path of the file.
func (v Values) Path() string { return v.file.Path }

// valuesText is the file's content.
type valuesText struct {
	Format int               `json:"format"`
	Values map[string]string `json:"values"`
}

const valuesFormat = 1

// Encrypted is the encrypted file; nil if there is none.
func (v Values) Encrypted() ([]byte, error) {
	sealed, err := input.ReadFile(v.Path(), maxSealed)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, outcome.CannotTell("could not read "+v.Path(), "", "check the file and its permissions").Because(err)
	}
	return sealed, nil
}

// Load decrypts the values. It asks for the bundle only if there is a file.
func (v Values) Load(bundle func() (*Bundle, error)) (map[string]Secret, error) {
	out := map[string]Secret{}
	sealed, err := v.Encrypted()
	if sealed == nil {
		return out, err
	}
	b, err := bundle()
	if err != nil {
		return nil, err
	}
	const back = "take an earlier version from git; or move the file away, and set the secrets again"
	plain, err := b.Decrypt(sealed)
	if errors.Is(err, errNoMatch) {
		return nil, outcome.Refuse("could not decrypt "+v.Path(), "it is not encrypted to your key",
			advice.Sayf("ask a colleague to run `%s`", rekeyCommand))
	} else if err != nil {
		return nil, outcome.Refuse("could not decrypt "+v.Path(), "", back).Because(err)
	}
	var s valuesText
	if err := json.Unmarshal(plain, &s); err != nil || s.Format < valuesFormat { // the error could quote a value
		return nil, outcome.Refuse(v.Path()+" cannot be used", "`bastide secrets set` did not write it", back)
	}
	if s.Format > valuesFormat {
		return nil, outcome.Refuse(v.Path()+" cannot be used", "a later version of bastide wrote it", "use that version")
	}
	for name, value := range s.Values {
		out[name] = NewSecret(value)
	}
	return out, nil
}

// Change edits the values. It writes the file in one step, and only if they differ afterwards.
func (v Values) Change(b *Bundle, edit func(map[string]Secret) error) (changed bool, err error) {
	err = v.locked(b, func(values map[string]Secret) error {
		before := maps.Clone(values)
		if err := edit(values); err != nil || maps.Equal(before, values) {
			return err
		}
		changed = true
		return v.write(b, values)
	})
	return changed, err
}

// Rekey encrypts the file to the recipients of today, if there is one.
func (v Values) Rekey(b *Bundle) (exists bool, err error) {
	if sealed, err := v.Encrypted(); sealed == nil {
		return false, err
	}
	return true, v.locked(b, func(values map[string]Secret) error { return v.write(b, values) })
}

// locked keeps two commands from reading the same version, and the second from losing the change of the first.
func (v Values) locked(b *Bundle, do func(map[string]Secret) error) error {
	dir, err := os.Open(filepath.Dir(v.Path()))
	if err != nil {
		return v.unwritten(err)
	}
	defer func() { _ = dir.Close() }() // that unlocks it
	// A file system without locks is no reason to refuse.
	for errors.Is(syscall.Flock(int(dir.Fd()), syscall.LOCK_EX), syscall.EINTR) {
	}
	values, err := v.Load(func() (*Bundle, error) { return b, nil })
	if err != nil {
		return err
	}
	return do(values)
}

// Create writes a new file. It replaces none.
func (v Values) Create(values map[string]Secret) error {
	sealed, err := v.encrypt(values)
	if err != nil {
		return err
	}
	return v.Restore(sealed)
}

func (v Values) encrypt(values map[string]Secret) ([]byte, error) {
	s := valuesText{valuesFormat, map[string]string{}}
	for name, value := range values {
		s.Values[name] = value.Reveal()
	}
	plain, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	if len(plain) > maxBundle {
		return nil, outcome.Refuse(v.Path()+" was not changed", "it would have more than 1 MiB of secrets",
			"remove some, or keep them in Secret Manager")
	}
	sealed, err := v.file.Seal(plain)
	if err != nil {
		return nil, outcome.Refuse("could not encrypt "+v.Path(), "", SealAdvice(err)).Because(err)
	}
	return sealed, nil
}

// write refuses to lock out the user who has opened the bundle.
func (v Values) write(b *Bundle, values map[string]Secret) error {
	sealed, err := v.encrypt(values)
	if err != nil {
		return err
	}
	if _, err := b.Decrypt(sealed); err != nil {
		return outcome.Refuse(v.Path()+" was not changed", "you could not decrypt it afterwards: "+err.Error(),
			"make sure that secrets.recipients has your own age key; "+BothKeys)
	}
	return v.unwritten(v.file.place(sealed, os.Rename))
}

// Restore writes a copy. It replaces no file.
func (v Values) Restore(sealed []byte) error {
	if !encrypted(sealed) {
		return outcome.Refuse(v.Path()+" was not restored", "its copy is not a file that age has encrypted",
			"take it from git")
	}
	return v.unwritten(v.file.place(sealed, os.Link))
}

func (v Values) unwritten(err error) error {
	if err == nil {
		return nil
	}
	return outcome.Fail("could not write "+v.Path(), "",
		"make sure that its directory is writable and has room").Because(err)
}
