//go:build cluster || soak

package qcow2

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"bastide/internal/image/format"
	"bastide/internal/tier"
)

// made is an image that QEMU's tool made of a disk.
func made(t interface{ Fatalf(string, ...any) }, dir string, disk []byte, args ...string) []byte {
	raw, out := filepath.Join(dir, "in.raw"), filepath.Join(dir, "out.qcow2")
	if err := os.WriteFile(raw, disk, 0o600); err != nil {
		t.Fatalf("%v", err)
	}
	args = append(append([]string{"convert", "-f", "raw", "-O", "qcow2"}, args...), raw, out)
	if text, err := exec.Command("qemu-img", args...).CombinedOutput(); err != nil {
		t.Fatalf("qemu-img %v: %v\n%s", args, err, text)
	}
	image, err := os.ReadFile(out)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return image
}

var qemuOptions = [][]string{
	nil,
	{"-o", "cluster_size=8k"}, // the Factory's
	{"-o", "cluster_size=512"},
	{"-o", "cluster_size=2M"},
	{"-o", "compat=0.10"}, // version 2
	{"-o", "lazy_refcounts=on,refcount_bits=64"},
	{"-c"},
	{"-c", "-o", "cluster_size=8k"},
	{"-o", "preallocation=metadata"},
	{"-o", "extended_l2=off,compression_type=zlib"},
}

func TestImagesOfQEMUAreTakenAndRead(t *testing.T) {
	dir := t.TempDir()
	tier.Check(t, func(t *rapid.T) {
		disk := sparse(t)
		disk = append(disk, make([]byte, -len(disk)&511)...)
		args := rapid.SampledFrom(qemuOptions).Draw(t, "options")
		image := made(t, dir, disk, args...)
		length := int64(len(image))
		h, err := Check(bytes.NewReader(image), length, limit)
		if err != nil {
			t.Fatalf("%v: %v", args, err)
		}
		for _, known := range []int64{-1, length} {
			if err := stream(image, known); err != nil {
				t.Fatalf("%v, as a stream: %v", args, err)
			}
		}
		got := make([]byte, len(disk))
		if n, err := NewGuest(h, bytes.NewReader(image), length).ReadAt(got, 0); err != nil || n != len(disk) || !bytes.Equal(got, disk) {
			t.Fatalf("%v: the disk inside reads differently: %d bytes, %v", args, n, err)
		}
	})
}

func TestACutImageOfQEMUIsRefused(t *testing.T) {
	dir := t.TempDir()
	tier.Check(t, func(t *rapid.T) {
		disk := sparse(t)
		disk = append(disk, make([]byte, -len(disk)&511)...)
		disk[len(disk)-1] = 1
		args := rapid.SampledFrom(qemuOptions).Draw(t, "options")
		image := made(t, dir, disk, args...)
		image = image[:rapid.IntRange(0, len(image)-1).Draw(t, "cut")]
		if h, err := Check(bytes.NewReader(image), int64(len(image)), limit); err == nil {
			// What was cut off is in no table's use, such as refcounts; the disk must be whole.
			got := make([]byte, len(disk))
			if _, err := NewGuest(h, bytes.NewReader(image), int64(len(image))).ReadAt(got, 0); err != nil || !bytes.Equal(got, disk) {
				t.Fatalf("%v cut to %d was taken and reads differently: %v", args, len(image), err)
			}
		} else if format.Refused(err) == nil {
			t.Fatal(err)
		}
	})
}

func TestWhatQEMUCallsByItsName(t *testing.T) {
	dir := t.TempDir()
	base := filepath.Join(dir, "base.qcow2")
	for _, c := range []struct {
		reason format.Reason
		args   []string
	}{
		{format.NeedsOther, []string{"-f", "qcow2", "-b", base, "-F", "qcow2"}},
		{format.NeedsOther, []string{"-f", "qcow2", "-o", "data_file=" + filepath.Join(dir, "data.raw")}},
		{format.NeedsOther, []string{"-f", "qcow2", "-o", "data_file_raw=on,data_file=" + filepath.Join(dir, "data2.raw")}},
		{format.Encrypted, []string{"-f", "qcow2", "--object", "secret,id=s,data=abc", "-o", "encrypt.format=luks,encrypt.key-secret=s,encrypt.iter-time=10"}},
		{format.Unsupported, []string{"-f", "qcow2", "-o", "extended_l2=on"}},
		{format.Unsupported, []string{"-f", "qcow2", "-o", "compression_type=zstd"}},
		{format.WrongFormat, []string{"-f", "vmdk"}},
		{format.WrongFormat, []string{"-f", "vdi"}},
		{format.WrongFormat, []string{"-f", "vhdx"}},
		{format.WrongFormat, []string{"-f", "vpc"}},
		{format.WrongFormat, []string{"-f", "qed"}},
	} {
		if err := exec.Command("qemu-img", "create", "-q", "-f", "qcow2", base, "8M").Run(); err != nil {
			t.Fatal(err)
		}
		name := filepath.Join(dir, "image")
		create := append(append([]string{"create", "-q"}, c.args...), name, "8M")
		text, err := exec.Command("qemu-img", create...).CombinedOutput()
		for range 20 { // it measures how fast it encrypts, which fails now and then on a busy machine
			if !strings.Contains(string(text), "accurate CPU usage") {
				break
			}
			text, err = exec.Command("qemu-img", create...).CombinedOutput()
		}
		if err != nil {
			t.Fatalf("%v: %v\n%s", c.args, err, text)
		}
		image, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		_, err = Check(bytes.NewReader(image), int64(len(image)), limit)
		if r := format.Refused(err); r == nil || r.Reason != c.reason {
			t.Errorf("%v: got %v", c.args, err)
		}
	}
}

// accepted asks QEMU's own tool.
func accepted(t interface{ Fatalf(string, ...any) }, dir string, disk, image []byte) {
	raw := filepath.Join(dir, "disk.raw")
	qcow := filepath.Join(dir, "disk.qcow2")
	padded := append(bytes.Clone(disk), make([]byte, -len(disk)&511)...)
	if err := os.WriteFile(raw, padded, 0o600); err != nil {
		t.Fatalf("%v", err)
	}
	if err := os.WriteFile(qcow, image, 0o600); err != nil {
		t.Fatalf("%v", err)
	}
	same(t, raw, qcow)
}

// same asks for a sound image and for the same content and, of which compare only
// warns, the same size.
func same(t interface{ Fatalf(string, ...any) }, raw, qcow string) {
	for _, args := range [][]string{
		{"check", "-f", "qcow2", qcow},
		{"compare", "-f", "raw", "-F", "qcow2", raw, qcow},
	} {
		out, err := exec.Command("qemu-img", args...).CombinedOutput()
		if err != nil || bytes.Contains(out, []byte("Warning")) {
			t.Fatalf("qemu-img %v: %v\n%s", args, err, out)
		}
	}
}

func TestQEMUAcceptsRandomDisks(t *testing.T) {
	dir := t.TempDir()
	tier.Check(t, func(t *rapid.T) {
		disk := sparse(t)
		accepted(t, dir, disk, file(t, disk))
	})
}

// A disk over several L2 tables and with more than one refcount block's worth of
// file is sparse, so it is written as a file with holes.
func TestQEMUAcceptsALargeDisk(t *testing.T) {
	dir := t.TempDir()
	raw, err := os.Create(filepath.Join(dir, "disk.raw"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = raw.Close() }()
	const size = 3*perL1 + 5*512
	for _, at := range []int64{0, perL1 - 1, 2 * perL1, size - 1} { // the second table stays half empty, the third begins with data
		if _, err := raw.WriteAt([]byte{7}, at); err != nil {
			t.Fatal(err)
		}
	}
	out, err := os.Create(filepath.Join(dir, "disk.qcow2"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = out.Close() }()
	if _, err := out.Seek(HeadSize, io.SeekStart); err != nil {
		t.Fatal(err)
	}
	w := NewWriter(out)
	if _, err := io.CopyBuffer(struct{ io.Writer }{w}, io.NewSectionReader(raw, 0, size), make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	head, got, err := w.Close()
	if err != nil || got != size {
		t.Fatal(got, err)
	}
	if _, err := out.WriteAt(head, 0); err != nil {
		t.Fatal(err)
	}
	if err := raw.Truncate(size); err != nil {
		t.Fatal(err)
	}
	same(t, raw.Name(), out.Name())
}
