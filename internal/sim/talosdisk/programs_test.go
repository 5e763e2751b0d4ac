//go:build cluster || soak

package talosdisk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// tool runs a program that knows a format better than this package does.
func tool(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// sparse writes the disk to a file as it is.
func sparse(t *testing.T, i *Image) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "disk.raw")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range i.extents {
		if _, err := io.Copy(io.NewOffsetWriter(f, e.from), io.NewSectionReader(i, e.from, e.length)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(f.Truncate(Size), f.Close()); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestQEMUReadsTheImage(t *testing.T) {
	i := image(t)
	name := file(t, "disk.qcow2", i.WriteQCOW2)
	if said := tool(t, "qemu-img", "check", name); !strings.Contains(said, "No errors") {
		t.Error(said)
	}
	if said := tool(t, "qemu-img", "info", name); !strings.Contains(said, "(4453302272 bytes)") || !strings.Contains(said, "cluster_size: 8192") {
		t.Error(said)
	}
	if said := tool(t, "qemu-img", "compare", "-f", "raw", "-F", "qcow2", sparse(t, i), name); !strings.Contains(said, "identical") {
		t.Error(said)
	}
}

func TestZstdReadsTheImage(t *testing.T) {
	i := image(t)
	name := file(t, "disk.raw.zst", i.WriteZstd)
	sameAsRaw(t, i, "zstd", "-qdc", name) // which looks at the checksum too
}

// The disk is cut off behind the first payload and a stretch of nothing: xz takes
// too long for a whole one.
func TestXZReadsTheImage(t *testing.T) {
	i := image(t)
	i.size = 200*mib + 12345
	name := file(t, "disk.raw.xz", i.WriteXZ)
	tool(t, "xz", "-qt", name)
	sameAsRaw(t, i, "xz", "-qdc", name)
}

func sameAsRaw(t *testing.T, i *Image, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	have := digest(t, out)
	want := digest(t, io.NewSectionReader(i, 0, i.size))
	if have != want {
		t.Errorf("%s gives another disk: %x, %x", args[0], have, want)
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}

// blkid knows partition tables and the beginnings of file systems.
func TestBlkidSeesTalos(t *testing.T) {
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin:/sbin") // Debian gives these folders only to root
	raw := sparse(t, image(t))
	if said := tool(t, "blkid", "-p", raw); !strings.Contains(said, `PTTYPE="gpt"`) {
		t.Error(said)
	}
	for _, p := range []struct {
		name     string
		at, size int64
		fs       string
	}{{"EFI", efiStart, efiSize, `TYPE="vfat"`}, {"BOOT", bootStart, bootSize, `TYPE="xfs"`}} {
		said := tool(t, "blkid", "-p", "-O", fmt.Sprint(p.at), "-S", fmt.Sprint(p.size), raw)
		if !strings.Contains(said, p.fs) {
			t.Errorf("%s: %s", p.name, said)
		}
	}
}

// Images that another program converted have the same disk.
func TestOtherWritersImagesAreRead(t *testing.T) {
	name := filepath.Join(t.TempDir(), "disk.qcow2")
	if err := os.WriteFile(name, written(t), 0o600); err != nil {
		t.Fatal(err)
	}
	for what, args := range map[string][]string{
		"version 2":           {"-o", "compat=0.10"},
		"large clusters":      {"-o", "cluster_size=2M"},
		"compressed":          {"-c"},
		"compressed, by zstd": {"-c", "-o", "compression_type=zstd"},
	} {
		t.Run(what, func(t *testing.T) {
			out := filepath.Join(t.TempDir(), "out.qcow2")
			tool(t, append(append([]string{"qemu-img", "convert", "-O", "qcow2"}, args...), name, out)...)
			b, err := os.ReadFile(out)
			if err != nil {
				t.Fatal(err)
			}
			q, err := open(b)
			if err != nil {
				t.Fatal(err)
			}
			if l, err := Read(q); err != nil || l.Schematic != label.Schematic {
				t.Errorf("%+v, %v", l, err)
			}
		})
	}
}
