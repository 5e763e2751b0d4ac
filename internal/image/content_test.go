package image

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"bastide/internal/image/format"
)

// grown is a file to which somebody writes while it is read.
type grown struct {
	*bytes.Reader
	length int64
}

func (g grown) At() io.ReaderAt { return g.Reader }
func (g grown) Length() int64   { return g.length }

// A file that has another length at its end than when it was opened is not taken:
// nobody knows what it will be.
func TestAFileThatGrowsIsNotTaken(t *testing.T) {
	raw := talos().Bytes()
	for name, p := range map[string][]byte{"raw": append(bytes.Clone(raw), make([]byte, 4096)...), "zst": zst(t, raw)} {
		sink := &memory{}
		_, err := Convert(t.Context(), grown{bytes.NewReader(p), int64(len(p)) - 100}, sink, Options{})
		if r := format.Refused(err); r == nil || r.Reason != format.Truncated || !strings.Contains(r.Text, "when it was opened") || sink.heads != 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}
