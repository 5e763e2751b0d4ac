// Package support makes the archive that a user sends after a failure. Everything in it passes one
// filter for secrets, and what could not be read is listed with the reason.
package support

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/mask"
)

// Archive collects files. It is safe for concurrent use.
type Archive struct {
	// Secrets are removed from all files. Add to them before Write.
	Secrets mask.Secrets
	// Env is the environment, quoted for a shell. It is filled into the commands that errors advise.
	Env string

	mu      sync.Mutex
	files   []file
	missing []Gap
}

type file struct{ name, text string }

// Gap is a part that could not be read.
type Gap struct {
	Part string `json:"part"`
	Why  string `json:"why"`
}

// Add adds a file if it has text, and notes the error if there is one.
func (a *Archive) Add(name, text string, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if text != "" {
		a.files = append(a.files, file{name, text})
	}
	if err != nil {
		a.missing = append(a.missing, Gap{name, mask.Decoding(err.Error())})
	}
}

// Missing notes a part that could not be read.
func (a *Archive) Missing(part string, err error) { a.Add(part, "", err) }

// Write writes the archive as tar.gz, with its files in one folder. redact removes the secrets that
// the command has learnt. It returns the names of the files, and what is missing.
func (a *Archive) Write(
	to io.Writer, folder string, at time.Time, redact func(string) string,
) ([]string, []Gap, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	clean := func(text string) string { return mask.Log(a.Secrets.From(redact(advice.Fill(text, a.Env)))) }
	gaps := make([]Gap, len(a.missing))
	for i, g := range a.missing {
		gaps[i] = Gap{g.Part, clean(g.Why)}
	}
	zipped := gzip.NewWriter(to)
	w := tar.NewWriter(zipped)
	var names []string
	for _, f := range slices.Concat([]file{{"README.txt", readme(gaps)}}, a.files) {
		name := path.Clean("/" + f.name)[1:]
		text := clean(f.text)
		if err := w.WriteHeader(&tar.Header{Name: folder + "/" + name, Size: int64(len(text)), Mode: 0o600,
			ModTime: at}); err != nil {
			return nil, nil, err
		}
		if _, err := io.WriteString(w, text); err != nil {
			return nil, nil, err
		}
		names = append(names, name)
	}
	return names, gaps, errors.Join(w.Close(), zipped.Close())
}

func readme(gaps []Gap) string {
	var b strings.Builder
	b.WriteString(`bastide support wrote this archive. It masks the secrets that bastide knows, and all values
of the file and its patches outside harmless fields. It has names, IDs and addresses, and
other programs wrote the logs. Read it before you send it.

`)
	if len(gaps) == 0 {
		b.WriteString("Nothing is missing.\n")
	}
	for _, g := range gaps {
		fmt.Fprintf(&b, "missing: %s\n  %s\n", g.Part, strings.ReplaceAll(strings.TrimSpace(g.Why), "\n", "\n  "))
	}
	return b.String()
}
