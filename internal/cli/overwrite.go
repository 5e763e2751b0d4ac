package cli

import (
	"bytes"
	"io"
	"os"
	"slices"

	"bastide/internal/outcome"
)

// refuseForeignFile refuses to overwrite a file unless it is empty, or contains all the marks of the flag's own output.
func refuseForeignFile(path, flag string, marks ...string) error {
	if info, _ := os.Stat(path); info == nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return nil // the write reports its own errors
	}

	const enough = 16 << 20
	var text []byte
	f, err := os.Open(path)
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(f, enough))
		_ = f.Close()
	}

	lacks := func(mark string) bool { return !bytes.Contains(text, []byte(mark)) }
	if err != nil || slices.ContainsFunc(marks, lacks) {
		return outcome.Refuse(path+" is not overwritten", "it does not look like an earlier output of "+flag,
			"delete it, or give "+flag+" another path")
	}
	return nil
}
