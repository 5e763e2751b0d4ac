package podimage

import (
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/outcome"
)

const binaryVariable = "BASTIDE_LINUX_BINARY"

var machines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

// Find returns the binary for a pod on nodes of an architecture, amd64 or arm64. That is the file in
// BASTIDE_LINUX_BINARY, or this program, or a binary of the same commit that was installed with it.
// A nil lookupEnv means os.LookupEnv.
func Find(arch string, lookupEnv func(string) (string, bool)) (path string, err error) {
	if named := variable(lookupEnv, binaryVariable); named != "" {
		if _, err := inspect(named, arch); err != nil {
			return "", noBinary(arch, fmt.Sprintf("%s names %s, which %v", binaryVariable, named, err),
				"unset "+binaryVariable+", or "+nameOne(arch))
		}
		return named, nil
	}
	self, err := os.Executable()
	if err != nil {
		return "", noBinary(arch, "this program cannot find its own file: "+err.Error(), nameOne(arch))
	}
	return findInstalled(self, Own(""), arch)
}

func findInstalled(self string, own Build, arch string) (string, error) {
	_, err := inspect(self, arch)
	if err == nil {
		return self, nil
	}
	why := "this program " + err.Error()
	places := siblings(self, arch)
	for _, path := range places {
		switch b, err := inspect(path, arch); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			why += fmt.Sprintf(", and %s %v", path, err)
		case b.commit != own.commit:
			why += fmt.Sprintf(", and %s is built from another commit", path)
		default:
			return path, nil
		}
	}
	return "", noBinary(arch, why, fmt.Sprintf(
		"install bastide again with `make install ARCH=%s`, or save the file %s of the same release as %s",
		arch, assetName(arch), places[0]))
}

// assetName is the name that make and a release give to a Linux binary.
func assetName(arch string) string { return "bastide_linux_" + arch }

// siblings are the places of a Linux binary that belongs to a program, which may be a symbolic link.
func siblings(self, arch string) (places []string) {
	folders := []string{filepath.Dir(self)}
	if target, err := filepath.EvalSymlinks(self); err == nil {
		folders = append(folders, filepath.Dir(target))
	}
	for _, folder := range slices.Compact(folders) {
		places = append(places, filepath.Join(folder, assetName(arch)),
			filepath.Join(folder, "..", "libexec", "bastide", assetName(arch)))
	}
	return places
}

func nameOne(arch string) string {
	return fmt.Sprintf("set %s to the file %s of a release or of `make linux ARCH=%s`",
		binaryVariable, assetName(arch), arch)
}

func noBinary(arch, why, do string) error {
	return outcome.Refuse("the maintenance pod needs bastide's binary for linux/"+arch, why,
		do+"; or name an image of your own in maintenance.pod.image")
}

// inspect checks that a file is bastide, and runs alone in an image. It reads only headers. An error continues a
// sentence about the file.
func inspect(path, arch string) (Build, error) {
	if stat, err := os.Stat(path); err == nil && !stat.Mode().IsRegular() {
		return Build{}, errors.New("is not a file")
	}
	file, err := os.Open(path)
	if err != nil {
		return Build{}, fmt.Errorf("cannot be read: %w", errors.Unwrap(err))
	}
	defer func() { _ = file.Close() }()
	binary, err := elf.NewFile(file)
	if err != nil {
		return Build{}, errors.New("is not a Linux binary")
	}
	if err := runsAlone(file, binary, arch); err != nil {
		return Build{}, err
	}
	info, err := buildinfo.Read(file)
	switch {
	case err != nil || !isBastide(info.Path):
		return Build{}, errors.New("is not bastide")
	case setting(info, "GOOS") != "linux":
		return Build{}, errors.New("is not a Linux binary")
	}
	return stamped("", info), nil
}

func runsAlone(file *os.File, binary *elf.File, arch string) error {
	if binary.Machine != machines[arch] {
		return errors.New("is not built for " + arch)
	}
	for _, segment := range binary.Progs {
		if segment.Type == elf.PT_INTERP {
			return errors.New("is linked dynamically")
		}
		if segment.Filesz == 0 {
			continue
		}
		if _, err := file.ReadAt(make([]byte, 1), int64(segment.Off+segment.Filesz-1)); err != nil {
			return errors.New("is cut short")
		}
	}
	return nil
}

// isBastide also accepts the module's test programs, because they play bastide.
func isBastide(main string) bool {
	return main == "bastide/cmd/bastide" || (strings.HasPrefix(main, "bastide/") && strings.HasSuffix(main, ".test"))
}
