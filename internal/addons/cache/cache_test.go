package cache

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// computes says whether a cache had to compute the result of an input.
func computes(t *testing.T, c *Cache, input string) (did bool) {
	t.Helper()
	want := strings.Repeat("password of "+input, 10)
	got, err := Get(c, input, func() (string, error) { did = true; return want, nil })
	if err != nil || got != want {
		t.Errorf("%s gives %q, %v", input, got, err)
	}
	return did
}

func files(t *testing.T, dir string) []string {
	t.Helper()
	all, err := filepath.Glob(filepath.Join(dir, "[^.]*"))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func put(t *testing.T, file string, text []byte) {
	t.Helper()
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyTheSameIsKept(t *testing.T) {
	dir := t.TempDir()
	if !computes(t, Open(dir, "key"), "a") || computes(t, Open(dir, "key"), "a") {
		t.Error("the second run does not use the result of the first")
	}
	for what, c := range map[string]*Cache{"key": Open(dir, "other"), "build": open(dir, "key", "other"), "none": nil} {
		if !computes(t, c, "a") {
			t.Errorf("it is kept for another %s", what)
		}
	}
	if !computes(t, Open(dir, "key"), "b") {
		t.Error("it is kept for another input")
	}
	failure := errors.New("no")
	if _, err := Get(Open(dir, "key"), "c", func() (string, error) { return "", failure }); !errors.Is(err, failure) ||
		!computes(t, Open(dir, "key"), "c") {
		t.Errorf("a failure gives %v, or is kept", err)
	}
	for _, file := range files(t, dir) {
		if text, err := os.ReadFile(file); err != nil || bytes.Contains(text, []byte("password")) {
			t.Errorf("%s is in the clear, or %v", file, err)
		}
	}
	if text, _ := os.ReadFile(filepath.Join(dir, ignore)); string(text) != "*\n" {
		t.Errorf("git would take the folder: %q", text)
	}
}

func TestDamageIsOnlySlow(t *testing.T) {
	other := Open(t.TempDir(), "key")
	computes(t, other, "b")
	another, err := os.ReadFile(files(t, other.dir)[0])
	if err != nil {
		t.Fatal(err)
	}
	for what, damage := range map[string]func([]byte) []byte{
		"empty":   func([]byte) []byte { return nil },
		"cut":     func(text []byte) []byte { return text[:len(text)/2] },
		"flipped": func(text []byte) []byte { text[len(text)/2] ^= 1; return text },
		"swapped": func([]byte) []byte { return another },
	} {
		c := Open(t.TempDir(), "key")
		computes(t, c, "a")
		file := files(t, c.dir)[0]
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		put(t, file, damage(text))
		if !computes(t, c, "a") || computes(t, c, "a") {
			t.Errorf("a file that is %s is used, or not replaced", what)
		}
	}
	noFolder := filepath.Join(t.TempDir(), "file")
	put(t, noFolder, nil)
	computes(t, Open(noFolder, "key"), "a")
}

func TestRunsAtOnce(t *testing.T) {
	dir := t.TempDir()
	var runs sync.WaitGroup
	for range 8 {
		runs.Go(func() {
			for i := range 10 {
				computes(t, Open(dir, "key"), fmt.Sprint(i))
			}
		})
	}
	runs.Wait()
	if len(files(t, dir)) != 10 {
		t.Errorf("they left %q", files(t, dir))
	}
}

func TestOldFilesGo(t *testing.T) {
	c := Open(t.TempDir(), "key")
	c.maxSize = 500 // three results
	put(t, filepath.Join(c.dir, "new-1"), make([]byte, 400))
	put(t, filepath.Join(c.dir, "notes"), make([]byte, 400))
	for _, input := range []string{"a", "b", "c", "a", "d"} {
		for _, file := range files(t, c.dir) { // an hour passes
			if info, err := os.Stat(file); err != nil || os.Chtimes(file, time.Time{}, info.ModTime().Add(-time.Hour)) != nil {
				t.Fatal(file, err)
			}
		}
		computes(t, c, input)
	}
	if left := files(t, c.dir); len(left) != 4 || computes(t, c, "a") || computes(t, c, "d") || !computes(t, c, "b") {
		t.Errorf("not the oldest went: %q", left)
	}
	if _, err := os.Stat(filepath.Join(c.dir, "notes")); err != nil {
		t.Error(err)
	}
}
