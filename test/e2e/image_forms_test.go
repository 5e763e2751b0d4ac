//go:build soak

package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

// Decoders refuse a zstd stream with a large window by default. bastide
// accepts 128 MiB, in one or several frames. It refuses damaged and cut streams and data
// after the end before it imports anything.
func TestFieldReport58FormsOfZstd(t *testing.T) {
	t.Parallel()
	p, e := stageImage(t, "raw.zst")
	fetched := filepath.Join(t.TempDir(), "fetched.zst")
	fetch(t, p, e, fetched)
	whole := filepath.Join(t.TempDir(), "frames.zst")
	frames(t, fetched, whole)
	one := content(t, p, fetched)
	two := content(t, p, whole)
	if one != two {
		t.Errorf("two frames with a large window are another disk: %s and %s", one, two)
	}
	text, err := os.ReadFile(whole)
	if err != nil {
		t.Fatal(err)
	}
	damaged := bytes.Clone(text)
	damaged[len(damaged)-1] ^= 1
	for name, spoil := range map[string]struct {
		data []byte
		want string
	}{
		"checksum": {damaged, "checksum"},
		"junk":     {append(bytes.Clone(text), "<html>"...), "follows"},
		"short":    {text[:len(text)*6/10], "ends"},
	} {
		file := filepath.Join(t.TempDir(), name+".zst")
		if err := os.WriteFile(file, spoil.data, 0o600); err != nil {
			t.Fatal(err)
		}
		if said := play(t, p, 3, "image", "check", file); !strings.Contains(said, spoil.want) {
			t.Errorf("%s: %s", name, said)
		}
		if said := play(t, p, 1, "image", "build", p.Stage.Env, "--yes", "--from", file); !strings.Contains(said, spoil.want) {
			t.Errorf("%s: %s", name, said)
		}
	}
	if now := census(t, p); strings.Contains(now, "snapshot") {
		t.Errorf("imported: %s", now)
	}
	play(t, p, 0, "image", "build", p.Stage.Env, "--yes", "--from", whole)
	oneImage(t, p)
	play(t, p, 0, wipe(p, e)...)
}

// fetch downloads an image by hand, for a place without a Factory.
func fetch(t *testing.T, p *rehearsal.Play, e *estate.Estate, to string) {
	t.Helper()
	var body io.Reader = bytes.NewReader(e.Disks()[0].Schematic())
	for _, call := range [][2]string{
		{http.MethodPost, "/schematics"}, {http.MethodGet, "/image/" + e.Disks()[0].SchematicID() + "/" + e.Talos.Version + "/metal-amd64.raw.zst"},
	} {
		req, err := http.NewRequestWithContext(t.Context(), call[0], p.Access.Factory+call[1], body)
		if err != nil {
			t.Fatal(err)
		}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(res.Body)
		if err = errors.Join(err, res.Body.Close(), os.WriteFile(to, data, 0o600)); err != nil || res.StatusCode >= 300 {
			t.Fatalf("%s: %d, %v", call[1], res.StatusCode, err)
		}
		body = nil
	}
}

// content is the digest of what is in a file.
func content(t *testing.T, p *rehearsal.Play, file string) string {
	t.Helper()
	out, err := p.Command(t.Context(), "image", "check", file, "-o", "json").Output()
	if err != nil {
		t.Fatal(err)
	}
	var doc struct {
		Digest string `json:"digest"`
	}
	if err := json.Unmarshal(out, &doc); err != nil || doc.Digest == "" {
		t.Fatalf("%v: %s", err, out)
	}
	return doc.Digest
}

// frames packs a disk again, as two frames with the largest window.
func frames(t *testing.T, from, to string) {
	t.Helper()
	in, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = in.Close() }()
	raw, err := zstd.NewReader(in)
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	out, err := os.Create(to)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []io.Reader{io.LimitReader(raw, 1<<30+12345), raw} {
		w, err := zstd.NewWriter(out, zstd.WithWindowSize(128<<20), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderCRC(true))
		if err != nil {
			t.Fatal(err)
		}
		_, err = io.Copy(w, part)
		if err = errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
}
