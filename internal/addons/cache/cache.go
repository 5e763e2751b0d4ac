// Package cache keeps results on disk that take long to compute, such as the objects of a chart. Results can
// contain secrets, so the files are encrypted, and their names tell nothing without the key. A cache that is
// missing, damaged or read-only causes no error: the results are then computed again.
package cache

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"bastide/internal/input"
)

// These are the limits of a cache's folder. Beyond them, the least recently used files are deleted.
const (
	maxBytes = 64 << 20
	maxFiles = 1024
)

const ignore = ".gitignore"

// Cache is a folder. A nil Cache keeps nothing.
type Cache struct {
	dir     string
	names   []byte // the key of file names
	encrypt cipher.AEAD
	maxSize int64
}

// Open returns the cache in dir for this build of the program, without touching any file there. Its keys are
// derived from secret, which must be too long to guess. The result is nil if the build cannot be identified.
func Open(dir, secret string) *Cache {
	build, err := program()
	if err != nil {
		return nil
	}
	return open(dir, secret, build)
}

func open(dir, secret, build string) *Cache {
	block, err := aes.NewCipher(keyed([]byte(secret), "content of "+build))
	if err != nil {
		return nil
	}
	seal, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil
	}
	return &Cache{dir, keyed([]byte(secret), "names of "+build), seal, maxBytes}
}

// program identifies the running binary, because another build may compute other results. It uses the size, the
// time and the build information, because hashing the binary would take longer than a plan may.
var program = sync.OnceValues(func() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	file, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	info, _ := debug.ReadBuildInfo()
	return fmt.Sprintln(file.Size(), file.ModTime().UnixNano(), info), nil
})

func keyed(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// Get returns the cached result for input, or else calls compute and caches its result. input must cover everything
// that the result depends on, and the result must survive a round trip through JSON. Errors are not cached.
func Get[T any](c *Cache, input string, compute func() (T, error)) (T, error) {
	if c == nil {
		return compute()
	}
	var kept T
	name := hex.EncodeToString(keyed(c.names, input))
	if text, err := c.read(name); err == nil && json.Unmarshal(text, &kept) == nil {
		return kept, nil
	}
	result, err := compute()
	if err != nil {
		return result, err
	}
	if text, err := json.Marshal(result); err == nil {
		_ = c.write(name, text) // the next run computes it again
	}
	return result, nil
}

func (c *Cache) read(name string) ([]byte, error) {
	file := filepath.Join(c.dir, name)
	sealed, err := input.ReadFile(file, maxBytes)
	if err != nil {
		return nil, err
	}
	_ = os.Chtimes(file, time.Time{}, time.Now()) // the time only decides which file trim deletes first
	return c.encrypt.Open(nil, nil, sealed, []byte(name))
}

// write replaces a file in one step, so another run reads it whole or not at all.
func (c *Cache) write(name string, text []byte) error {
	if int64(len(text)) > c.maxSize/2 {
		return errors.New("it would push the others out")
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(c.dir, ignore), []byte("*\n"), 0o600); err != nil {
		return err
	}
	defer c.trim()
	f, err := os.CreateTemp(c.dir, "new-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // after the rename there is nothing to remove
	_, err = f.Write(c.encrypt.Seal(nil, nil, text, []byte(name)))
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), filepath.Join(c.dir, name))
}

// trim deletes the least recently used files beyond the limits. Over time that also removes the files that killed
// runs and other builds left behind.
func (c *Cache) trim() {
	entries, _ := os.ReadDir(c.dir)
	var files []fs.FileInfo
	for _, e := range entries {
		if file, err := e.Info(); err == nil && ownFileName.MatchString(e.Name()) {
			files = append(files, file)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	var size int64
	for i, file := range files {
		if size += file.Size(); size > c.maxSize || i >= maxFiles {
			_ = os.Remove(filepath.Join(c.dir, file.Name())) // another run may have been first
		}
	}
}

// ownFileName matches the names of the files that write creates. trim deletes no others, because the folder may be
// a link to one with other files.
var ownFileName = regexp.MustCompile(`^([0-9a-f]{64}|new-[0-9]+)$`)
