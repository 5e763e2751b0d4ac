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

// AddNode makes the server with this name a guest, from its next start. It has to be in one private network.
func (f GuestFolder) AddNode(node string) error {
	return errors.Join(os.MkdirAll(f.file(""), 0o700), os.WriteFile(f.Capture(node), nil, 0o600))
}

// AddSystem gives guests a result of tools/guest/build.sh, in place of the Image Factory's disk and installer.
func (f GuestFolder) AddSystem(schematic, version, built string) error {
	link := f.system(schematic, version)
	return errors.Join(os.RemoveAll(link), os.Symlink(built, link))
}

func (f GuestFolder) system(schematic, version string) string {
	return f.file(schematic + "-" + version)
}
