package podimage

import (
	"bytes"
	"cmp"
	"debug/elf"
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

const ownCommit = "aaaaaaaaaaaa"

// program describes a Go binary. Its zero value is a static bastide of ownCommit for linux/arm64.
type program struct {
	arch, system, main, commit string
	dynamic                    bool
}

// bytes has the headers and the build information, and no code.
func (p program) bytes(t *testing.T) []byte {
	t.Helper()
	info := debug.BuildInfo{Path: cmp.Or(p.main, "bastide/cmd/bastide"), Main: debug.Module{Path: "bastide", Version: "v1.0.0"},
		Settings: []debug.BuildSetting{{Key: "GOOS", Value: cmp.Or(p.system, "linux")},
			{Key: "vcs.revision", Value: cmp.Or(p.commit, ownCommit)}, {Key: "vcs.time", Value: "2026-05-01T10:00:00Z"}}}
	padding := strings.Repeat("\x00", 16)
	data := []byte("\xff Go buildinf:\x08\x02" + padding)
	for _, text := range []string{"go1.26", padding + info.String() + padding} {
		data = append(binary.AppendUvarint(data, uint64(len(text))), text...)
	}
	data = append(data, padding...)

	// Go finds the build information by the name of its section.
	const names = "\x00.go.buildinfo\x00"
	const sectionsAt, namesAt = 64 + 2*56, 64 + 2*56 + 3*64
	dataAt := uint64(namesAt + len(names))
	size := uint64(len(data))
	header := elf.Header64{Ident: [16]byte{0x7f, 'E', 'L', 'F', 2, 1, 1}, Machine: uint16(machines[cmp.Or(p.arch, "arm64")]),
		Version: 1, Phoff: 64, Phentsize: 56, Phnum: 2, Shoff: sectionsAt, Shentsize: 64, Shnum: 3, Shstrndx: 1}
	sections := [3]elf.Section64{
		1: {Type: uint32(elf.SHT_STRTAB), Off: namesAt, Size: uint64(len(names))},
		2: {Name: 1, Type: uint32(elf.SHT_PROGBITS), Addr: 4096, Off: dataAt, Size: size},
	}
	segments := [2]elf.Prog64{{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_W), Off: dataAt, Vaddr: 4096, Filesz: size, Memsz: size}}
	if p.dynamic {
		segments[1].Type = uint32(elf.PT_INTERP)
	}
	var file bytes.Buffer
	check(t, binary.Write(&file, binary.LittleEndian, header))
	check(t, binary.Write(&file, binary.LittleEndian, segments))
	check(t, binary.Write(&file, binary.LittleEndian, sections))
	file.WriteString(names)
	return append(file.Bytes(), data...)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path string, data []byte) string {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(path), 0o700))
	check(t, os.WriteFile(path, data, 0o600))
	return path
}

type environment map[string]string

func (e environment) lookup(name string) (string, bool) { return e[name], e[name] != "" }

func wantError(t *testing.T, err error, code outcome.Code, text string) {
	t.Helper()
	if err == nil || outcome.CodeOf(err) != code || !strings.Contains(err.Error(), text) {
		t.Fatalf("want code %v and %q, have code %v and: %v", code, text, outcome.CodeOf(err), err)
	}
}

func TestNamedBinary(t *testing.T) {
	path := filepath.Join(t.TempDir(), "named")
	env := environment{binaryVariable: path}
	_, err := Find("arm64", env.lookup)
	wantError(t, err, outcome.Refused, "no such file")
	good := program{commit: "bbbbbbbbbbbb"}.bytes(t)
	for why, data := range map[string][]byte{
		"is not a Linux binary":  program{system: "freebsd"}.bytes(t),
		"is not built for arm64": program{arch: "amd64"}.bytes(t),
		"is linked dynamically":  program{dynamic: true}.bytes(t),
		"is not bastide":         program{main: "bastide/tools/site"}.bytes(t),
		"is cut short":           good[:len(good)-1],
	} {
		write(t, path, data)
		_, err := Find("arm64", env.lookup)
		wantError(t, err, outcome.Refused, why)
	}
	write(t, path, good)
	found, err := Find("arm64", env.lookup)
	check(t, err)
	if b := BuildOf(found, Build{commit: ownCommit}); b.String() != "v1.0.0 (bbbbbbbbbbbb, 2026-05-01T10:00:00Z)" {
		t.Errorf("the build is %s", b)
	}
}

func TestAMacFindsTheBinaryThatWasInstalledWithIt(t *testing.T) {
	own := Build{version: "v1.0.0-dirty", commit: ownCommit}
	for _, folder := range []string{"links", "prefix/bin", "prefix/libexec/bastide"} {
		root, err := filepath.EvalSymlinks(t.TempDir())
		check(t, err)
		self := root + "/links/bastide"
		check(t, os.Mkdir(root+"/links", 0o700))
		check(t, os.Symlink(write(t, root+"/prefix/bin/bastide", []byte("\xcf\xfa\xed\xfe")), self))
		_, err = findInstalled(self, own, "arm64")
		wantError(t, err, outcome.Refused, "of the same release as "+root+"/links/bastide_linux_arm64")

		sibling := write(t, filepath.Join(root, folder, "bastide_linux_arm64"), program{commit: "bbbbbbbbbbbb"}.bytes(t))
		_, err = findInstalled(self, own, "arm64")
		wantError(t, err, outcome.Refused, sibling+" is built from another commit")

		write(t, sibling, program{}.bytes(t))
		if found, err := findInstalled(self, own, "arm64"); found != sibling || BuildOf(found, own) != own {
			t.Errorf("found %q, want %s with this build: %v", found, sibling, err)
		}
	}
}

func TestAStaticProgramFindsItself(t *testing.T) {
	if info, _ := debug.ReadBuildInfo(); runtime.GOOS != "linux" || setting(info, "CGO_ENABLED") != "0" {
		t.Skip("this test program is not a static Linux binary")
	}
	self, err := os.Executable()
	check(t, err)
	if found, err := Find(runtime.GOARCH, environment{}.lookup); found != self {
		t.Errorf("found %q: %v", found, err)
	}
}
