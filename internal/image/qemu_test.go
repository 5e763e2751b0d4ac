//go:build cluster || soak

package image

import (
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/image/format"
)

// What is checked of a raw disk is checked of one in a qcow2 file.
func TestTheDiskInsideAQCOW2(t *testing.T) {
	raw := talos().Bytes()
	empty := bytes.Clone(raw)
	clear(empty[1<<20 : 1<<20+512])
	for name, c := range map[string]struct {
		disk   []byte
		reason format.Reason
	}{
		"twice":                 {append(bytes.Clone(raw), raw...), format.TrailingJunk},
		"too late":              {append(append(bytes.Clone(raw), make([]byte, 600<<20)...), 1), format.TrailingJunk},
		"an empty EFI":          {empty, format.NotTalos},
		"enlarged, and nothing": {append(bytes.Clone(raw), make([]byte, 600<<20)...), ""},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "disk.raw"), c.disk, 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command("qemu-img", strings.Fields("convert -f raw -O qcow2 -o cluster_size=8k disk.raw disk.qcow2")...)
		cmd.Dir = dir
		if text, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		file, err := os.ReadFile(filepath.Join(dir, "disk.qcow2"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = Check(t.Context(), local{bytes.NewReader(file)}, Options{})
		if r := format.Refused(err); (err == nil) != (c.reason == "") || (r != nil && r.Reason != c.reason) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestQEMUComparesEqual(t *testing.T) {
	dir := t.TempDir()
	raw := talos().Bytes()
	if err := os.WriteFile(filepath.Join(dir, "disk.raw"), raw, 0o600); err != nil {
		t.Fatal(err)
	}
	out := &memory{}
	if _, err := Convert(context.Background(), bytes.NewReader(zst(t, raw)), out, Options{}); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "disk.qcow2"), out.file(), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{"check disk.qcow2", "compare disk.raw disk.qcow2"} {
		cmd := exec.Command("qemu-img", strings.Fields(args)...)
		cmd.Dir = dir
		if text, err := cmd.CombinedOutput(); err != nil || bytes.Contains(text, []byte("Warning")) {
			t.Errorf("qemu-img %s: %v\n%s", args, err, text)
		}
	}
	// The Factory's own: clusters of 8 KiB.
	cmd := exec.Command("qemu-img", strings.Fields("convert -f raw -O qcow2 -o cluster_size=8k disk.raw factory.qcow2")...)
	cmd.Dir = dir
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	factory, err := os.ReadFile(filepath.Join(dir, "factory.qcow2"))
	if err != nil {
		t.Fatal(err)
	}
	for _, source := range []io.Reader{bytes.NewBuffer(factory), local{bytes.NewReader(factory)}} {
		sink := &memory{}
		got, err := Convert(context.Background(), source, sink, Options{})
		if err != nil || got.Converted || got.VirtualSize != int64(len(raw)) || !bytes.Equal(sink.file(), factory) {
			t.Errorf("got %+v, %v", got, err)
		}
	}
	for _, cut := range []int{len(factory) - 100_000, len(factory) / 2, 100_000, 100} {
		for _, source := range []io.Reader{bytes.NewBuffer(factory[:cut]), local{bytes.NewReader(factory[:cut])}} {
			sink := &memory{}
			_, err := Convert(context.Background(), source, sink, Options{})
			if r := format.Refused(err); r == nil || r.Reason != format.Truncated || sink.heads != 0 {
				t.Errorf("cut to %d bytes: %v", cut, err)
			}
		}
	}
}
