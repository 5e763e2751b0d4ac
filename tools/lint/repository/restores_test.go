package repository

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The stored types are exported for their owner, and for the tests of the formats.
func TestOnlyItsOwnerUsesTheStoredRecordOfRestores(t *testing.T) {
	t.Chdir(root)
	stored := regexp.MustCompile(`\bstore\.(Restores|Intent|PointRestore|PartRestore|Stage)\b|\.(StoredRestores|SetIntent|SetPart|RemovePart)\b`)
	ownerUses := false

	err := filepath.WalkDir("internal", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}

		text, err := os.ReadFile(file)
		switch use := stored.Find(text); {
		case use == nil, filepath.Dir(file) == "internal/store":
		case filepath.Dir(file) == "internal/store/restores":
			ownerUses = true
		default:
			t.Errorf("%s uses %s; ask package restores instead", file, use)
		}
		return err
	})

	if err != nil || !ownerUses {
		t.Errorf("the search did not find the owner's own uses: %v", err)
	}
}
