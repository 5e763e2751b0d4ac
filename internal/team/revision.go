package team

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/store"
)

// Revision identifies one state of an environment by two digests.
type Revision struct {
	File  string // of the estate file with its bases
	Named string // of the patches, manifests and other files that it names; older releases did not remember it
}

// RevisionOf reads the files of an environment. Line ends do not count, because git may change them.
func RevisionOf(e *estate.Estate) Revision {
	sum := sha256.New()
	for _, name := range e.RelativeFiles() {
		data, _ := os.ReadFile(e.Path(name)) // a file that cannot be read is an error where it is used
		if text, err := input.Text(data); err == nil {
			data = text
		}
		_, _ = fmt.Fprintf(sum, "%q %x\n", filepath.ToSlash(name), sha256.Sum256(data))
	}
	return Revision{e.Digest, fmt.Sprintf("%x", sum.Sum(nil)[:8])}
}

// Matches says that another revision agrees with all that is known of this one.
func (r Revision) Matches(other Revision) bool {
	return r.File == other.File && (r.Named == "" || r.Named == other.Named)
}

// LastApplied is the revision with which the last change began. It is empty if the bucket does not remember.
func (m *Memory) LastApplied(ctx context.Context) (Revision, error) {
	have := m.read(ctx)
	if have.unread != nil {
		return Revision{}, outcome.CannotTell("cannot tell which file was applied last",
			store.TeamKey+" in the estate's bucket was not read: "+have.unread.Error(), "try again when it can be read")
	}
	return have.lastApplied(), nil
}

func (r record) lastApplied() Revision {
	if len(r.Files) == 0 {
		return Revision{}
	}
	return Revision{r.Files[len(r.Files)-1], r.Named}
}
