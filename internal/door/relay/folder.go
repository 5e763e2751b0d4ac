package relay

import (
	"crypto/x509"
	"encoding/json"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"bastide/internal/atomicfile"
)

// Folder keeps the files of a door with a fixed port, so that running clients can use the next door too.
type Folder string

const keysFile = "keys.json"

// Keys returns the keys of the last door. It replaces those that are damaged, are another estate's, expire within a
// month, or that another user could read.
func (f Folder) Keys(estate string, now time.Time) (*Keys, error) {
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return nil, err
	}
	if err := os.Chmod(string(f), 0o700); err != nil { // this fails if the folder belongs to another user
		return nil, err
	}
	if _, err := f.Write(".gitignore", []byte("*\n")); err != nil {
		return nil, err
	}
	if k := f.savedKeys(); k != nil && k.server.Leaf.Subject.CommonName == subject(estate).CommonName && k.validAt(now) &&
		k.validAt(now.AddDate(0, 1, 0)) {
		return k, nil
	}
	k, err := NewKeys(estate, now)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(k.text)
	if err == nil {
		_, err = f.Write(keysFile, text)
	}
	return k, err
}

// savedKeys reads the keys of the last door. It returns nil if they are missing, damaged or readable by another user.
func (f Folder) savedKeys() *Keys {
	path := filepath.Join(string(f), keysFile)
	info, err := os.Lstat(path)
	if err != nil {
		return nil
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); !ok || int(owner.Uid) != os.Getuid() || info.Mode() != 0o600 {
		return nil
	}
	var text keysText
	if content, err := os.ReadFile(path); err != nil || json.Unmarshal(content, &text) != nil {
		return nil
	}
	k, err := text.parse()
	if err != nil {
		return nil
	}
	return k
}

func (k *Keys) validAt(t time.Time) bool {
	authority := x509.NewCertPool()
	authority.AppendCertsFromPEM([]byte(k.text.Authority))
	_, err := k.server.Leaf.Verify(x509.VerifyOptions{Roots: authority, CurrentTime: t})
	return err == nil
}

// Write replaces a file in one step, and returns its path. Only the user can read it.
func (f Folder) Write(name string, content []byte) (string, error) {
	path := filepath.Join(string(f), name)
	return path, atomicfile.Write(path, content, 0o600)
}
