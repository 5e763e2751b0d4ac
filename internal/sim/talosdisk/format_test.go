package talosdisk

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/cespare/xxhash/v2"
)

var label = Label{Version: "v1.13.5", Schematic: "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba",
	Extensions: []string{"siderolabs/gvisor"}, Platform: "scaleway"}

func image(t *testing.T) *Image {
	t.Helper()
	i, err := New(label)
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// file writes one of the formats to a file.
func file(t *testing.T, name string, write func(io.Writer) error) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	w := bufio.NewWriterSize(f, 1<<20)
	if err := errors.Join(write(w), w.Flush(), f.Close()); err != nil {
		t.Fatal(err)
	}
	return name
}

func digest(t *testing.T, r io.Reader) uint64 {
	t.Helper()
	sum := xxhash.New()
	if _, err := io.CopyBuffer(sum, struct{ io.Reader }{r}, make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	return sum.Sum64()
}

func TestTheSameLabelMakesTheSameBytes(t *testing.T) {
	var one, two bytes.Buffer
	if err := errors.Join(image(t).WriteQCOW2(&one), image(t).WriteQCOW2(&two)); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(one.Bytes(), two.Bytes()) {
		t.Error("two writings differ")
	}
}
