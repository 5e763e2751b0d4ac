package vault

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// FileName is the bundle's name in the environment's directory.
const FileName = "secrets.age"

// IdentityVariable is the environment variable with the age identity, or the path of its file.
const IdentityVariable = "BASTIDE_AGE_IDENTITY"

// IdentityName is the age identity next to the bundle, which bastide init writes.
const IdentityName = "age.key"

// File is the encrypted bundle of one environment.
type File struct {
	Path       string       // usually ENV/secrets.age
	Recipients []string     // age public keys that can decrypt it
	Notice     func(string) // gets what plug-ins say, and which recipients were left out; optional

	Team   []estate.Person // give names to recipients; optional
	issued *Issued         // for the note of a person's file

	// Unmentioned are the age keys that the estate file has inherited without a mention; see Strangers.
	Unmentioned []string
	// Recall adds what the estate's bucket remembers to the ledger of the bundle's header; optional.
	Recall func(Ledger) Ledger
	// Temporary says that the checkout is thrown away, so only a new bundle may be written.
	Temporary bool
}

// Exists says whether there is a bundle. An unreadable directory is an error, because it
// may contain one.
func (f File) Exists() (bool, error) {
	_, err := os.Lstat(f.Path)
	switch {
	case err == nil:
		return true, nil
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	}
	return false, outcome.CannotTell("could not look for the secrets bundle "+f.Path, "",
		"check the permissions of its directory").Because(err)
}

// New creates the bundle of a new cluster. It refuses to replace one.
func (f File) New(talosVersion string, now time.Time) (*Bundle, error) {
	if err := f.vacant(); err != nil {
		return nil, err
	}
	b, err := Generate(talosVersion, now)
	if err != nil {
		return nil, err
	}
	return b, f.write(b)
}

// Import stores the bundle of an existing cluster, from `talosctl gen secrets`. It refuses
// to replace one. name is the source, for errors.
func (f File) Import(name string, from io.Reader, now time.Time) (*Bundle, error) {
	if err := f.vacant(); err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(from, maxBundle+1))
	if err != nil {
		return nil, outcome.Refuse("could not read "+name, "", "name the file that `talosctl gen secrets` wrote").Because(err)
	}
	b, err := Parse(data, now)
	if err != nil {
		return nil, outcome.Refuse(name+" is not a usable secrets bundle", "", importAdvice(name, err)).Because(err)
	}
	return b, f.write(b)
}

// Keys says where to find the age identity.
type Keys struct {
	IdentityFile string // value of BASTIDE_AGE_IDENTITY: a path, or the key itself
	// Prompt asks the user for a secret; nil without a terminal.
	Prompt func(label string) (Secret, error)
	Notice func(string) // gets what plug-ins say; optional

	read    *[]age.Identity // collects the identities that were read; optional
	missing string          // the file in which the identity was expected; optional
}

// Sealed is the encrypted bundle.
func (f File) Sealed() ([]byte, error) {
	sealed, err := input.ReadFile(f.Path, maxSealed)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, outcome.Refuse("found no secrets bundle at "+f.Path, "it is the cluster's identity, so bastide creates it only when you ask",
			advice.Sayf("for a new cluster, run `%s`; for an existing one, run `%s`, or copy your backup back",
				advice.Bastide("secrets", "new", advice.Env), advice.Bastide("secrets", "restore", advice.Env)))
	}
	if errors.As(err, new(*input.TooLargeError)) {
		return nil, outcome.Refuse("the secrets bundle "+f.Path+" cannot be used", "", restore).Because(err)
	}
	if err != nil {
		return nil, outcome.CannotTell("could not read the secrets bundle "+f.Path, "", "check the file's permissions").Because(err)
	}
	return sealed, nil
}

// Load decrypts the bundle. It uses the identity next to it if the user names none, or one that does not fit.
func (f File) Load(keys Keys, now time.Time) (*Bundle, error) {
	return f.loadWithFallback(keys, now, func() bool { return true })
}

// loadWithFallback is Load. If the named identity does not fit, it asks mayFallBack before it tries the other one.
func (f File) loadWithFallback(keys Keys, now time.Time, mayFallBack func() bool) (*Bundle, error) {
	beside := filepath.Join(filepath.Dir(f.Path), IdentityName)
	if _, err := os.Stat(beside); err != nil {
		keys.missing = beside
		return f.load(keys, now)
	}
	var named error
	if keys.IdentityFile != "" {
		var b *Bundle
		if b, named = f.load(keys, now); !errors.Is(named, errNoMatch) || !mayFallBack() {
			return b, named
		}
	}
	keys.IdentityFile = beside
	b, err := f.load(keys, now)
	if errors.Is(err, errNoMatch) && errors.As(named, new(passedError)) { // it says more
		return nil, named
	}
	if err == nil {
		b.fellBack = named != nil
	}
	return b, err
}

// FellBack reports whether the identity next to the bundle opened it, although the user named another one.
func (b *Bundle) FellBack() bool { return b.fellBack }

func (f File) load(keys Keys, now time.Time) (*Bundle, error) {
	sealed, err := f.Sealed()
	if err != nil {
		return nil, err
	}
	identities, err := keys.identities()
	if err != nil {
		return nil, err
	}
	plain, err := unseal(sealed, identities)
	if err != nil {
		return nil, outcome.Refuse("could not decrypt the secrets bundle "+f.Path, "", adviceOn(sealed, err)).Because(err)
	}
	b, err := Parse(plain, now)
	if err != nil {
		return nil, outcome.Refuse("the secrets bundle "+f.Path+" cannot be used", "", restore).Because(err)
	}
	b.identities = identities
	return b, nil
}

// restore is the advice for an unusable bundle.
const restore = "restore the file from a copy, such as an earlier version in git; a new bundle would not fit the cluster"

// adviceOn is the advice for a wrong identity, a file that age did not write, or a damaged
// one.
func adviceOn(sealed []byte, err error) advice.Advice {
	switch {
	case errors.As(err, new(passedError)):
		return advice.Sayf("install the plug-in and connect its key, or point %s to the age key of another recipient",
			IdentityVariable)
	case errors.Is(err, errNoMatch):
		return advice.Sayf("point %s to the age key of one of its recipients; if your key was added to "+
			"secrets.recipients or people later, ask an admin to run `%s`; if it replaces your own earlier key, save it as "+
			"%s in the environment's folder, and point %s to the old one",
			IdentityVariable, rekeyCommand, IdentityName, IdentityVariable)
	case !encrypted(sealed):
		return advice.Sayf("%s; if it is an unencrypted bundle, move it away and run `%s`",
			restore, advice.Bastide("secrets", "import", advice.Env, "FILE"))
	}
	return advice.Say(restore)
}

// rekeyCommand encrypts the bundle and the values to the recipients of the file.
var rekeyCommand = advice.Bastide("secrets", "rekey", advice.Env)

func (f File) vacant() error {
	there, err := f.Exists()
	if err != nil {
		return err
	}
	if there {
		return f.occupied()
	}
	return nil
}

func (f File) occupied() error {
	return outcome.Refuse("there is a secrets bundle at "+f.Path+" already", "without it nobody can administer its cluster",
		"keep it, or move it away if you are sure that nobody needs it")
}

func (f File) write(b *Bundle) error {
	plain, err := b.encode()
	if err != nil {
		return err
	}
	sealed, err := f.Seal(plain)
	if err != nil {
		return outcome.Refuse("could not encrypt the secrets bundle", "", SealAdvice(err)).Because(err)
	}
	if err := f.place(sealed, os.Link); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return f.occupied()
		}
		return outcome.Fail("could not write the secrets bundle "+f.Path, "",
			"make sure that its directory is writable and has room").Because(err)
	}
	return nil
}

// Rekey encrypts the file again, to the recipients of today. It refuses to lock out the user who loaded the bundle.
func (f File) Rekey(loaded *Bundle) error {
	old, err := f.Sealed() // another command may have changed it since
	if err != nil {
		return err
	}
	plain, err := unseal(old, loaded.identities)
	if err != nil {
		return err
	}
	sealed, err := f.replacing(loaded).Seal(plain)
	if err != nil {
		return outcome.Refuse(f.Path+" was not changed", "", SealAdvice(err)).Because(err)
	}
	if _, err := unseal(sealed, loaded.identities); err != nil {
		return outcome.Refuse(f.Path+" was not changed", "you could not decrypt it afterwards: "+err.Error(),
			"make sure that secrets.recipients has your own age key; "+BothKeys)
	}
	if err := f.place(sealed, os.Rename); err != nil {
		return outcome.Fail("could not write the secrets bundle "+f.Path, "", "make sure that its directory is writable and has room").Because(err)
	}
	return nil
}

// Create writes a new file as safely as a bundle: it appears whole or not at all, and replaces none.
func Create(path string, content []byte, mode fs.FileMode) error {
	return File{Path: path}.place(content, func(from, to string) error {
		if err := os.Chmod(from, mode); err != nil {
			return err
		}
		return os.Link(from, to)
	})
}

// place writes the file under another name and then links it. Unlike a rename, a link
// fails if the target exists, even if it was created after our check. To replace a file,
// settle renames.
func (f File) place(sealed []byte, settle func(from, to string) error) error {
	dir := filepath.Dir(f.Path)
	temporary, err := os.CreateTemp(dir, ".secrets-*.age") // born with mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(temporary.Name())
	if _, err := temporary.Write(sealed); err != nil {
		temporary.Close()
		return err
	}
	if err := errors.Join(temporary.Sync(), temporary.Close()); err != nil {
		return err
	}
	if err := settle(temporary.Name(), f.Path); err != nil {
		return err
	}
	directory, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer directory.Close()
	return directory.Sync()
}

func seal(plain []byte, to []age.Recipient) ([]byte, error) {
	var out bytes.Buffer
	armored := armor.NewWriter(&out) // text, so that it can live in a git repository
	w, err := age.Encrypt(armored, to...)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(plain); err != nil {
		return nil, err
	}
	if err := errors.Join(w.Close(), armored.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// errNoMatch means that the file is encrypted to other recipients.
var errNoMatch = errors.New("none of the identities can decrypt it")

func unseal(sealed []byte, identities []age.Identity) ([]byte, error) {
	return unsealAtMost(maxBundle+1, sealed, identities)
}

func unsealAtMost(most int64, sealed []byte, identities []age.Identity) ([]byte, error) {
	var in io.Reader = bytes.NewReader(sealed)
	if !encrypted(sealed) {
		return nil, errors.New("it is not a file that age has encrypted")
	}
	if bytes.HasPrefix(bytes.TrimSpace(sealed), []byte(armor.Header)) {
		in = armor.NewReader(in)
	}
	r, err := age.Decrypt(in, identities...)
	if err != nil {
		var none *age.NoIdentityMatchError
		if errors.As(err, &none) {
			return nil, noMatch(none)
		}
		return nil, fmt.Errorf("it is damaged: %w", err)
	}
	plain, err := io.ReadAll(io.LimitReader(r, most))
	if err != nil {
		return nil, fmt.Errorf("it is damaged: %w", err)
	}
	return plain, nil
}
