//go:build linux && soak

package metal

import (
	"errors"
	"os"
	"path/filepath"
)

// GuestFolder is the folder of a region. A test uses it to tell the region's process which servers are virtual
// machines, and what they boot.
type GuestFolder string

func (f GuestFolder) file(name string) string { return filepath.Join(string(f), "guests", name) }

// Capture returns the pcap file with all packets of a guest since it was powered on.
func (f GuestFolder) Capture(node string) string { return f.file(node + ".pcap") }

// AddNode makes the server with this name a small guest whose packets are captured, from its next start.
func (f GuestFolder) AddNode(node string) error {
	return errors.Join(os.MkdirAll(f.file(""), 0o700), os.WriteFile(f.Capture(node), nil, 0o600))
}

// AddFullNode makes the server with this name a guest with the memory and processors of its type, from its next start.
func (f GuestFolder) AddFullNode(node string) error {
	return errors.Join(os.MkdirAll(f.file(""), 0o700), os.WriteFile(f.fullSize(node), nil, 0o600))
}

func (f GuestFolder) fullSize(node string) string { return f.file(node + ".full") }

func (f GuestFolder) isFull(node string) bool {
	_, err := os.Stat(f.fullSize(node))
	return err == nil
}

// AddSystem gives guests a result of tools/guest/build.sh, in place of the Image Factory's disk and installer.
func (f GuestFolder) AddSystem(schematic, version, built string) error {
	link := f.system(schematic, version)
	return errors.Join(os.RemoveAll(link), os.Symlink(built, link))
}

func (f GuestFolder) system(schematic, version string) string {
	return f.file(schematic + "-" + version)
}
