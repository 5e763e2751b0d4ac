//go:build linux

package metal

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"bastide/internal/sim/hardware"
)

// attached is a folder with one folder for each server, which its node sees as hardware.DeviceFolder. So a volume
// comes and goes without a mount on this machine.
type attached string

var _ hardware.Folders = (*Farm)(nil)

func (a attached) devices(server string) string { return filepath.Join(string(a), server) }

func (a attached) device(server, volume string) string {
	return filepath.Join(a.devices(server), hardware.DevicePrefix+volume)
}

// PlugVolume implements hardware.Folders.
func (a attached) PlugVolume(server, volume string, content []byte) error {
	if err := os.MkdirAll(a.device(server, volume), 0o755); err != nil {
		return err
	}
	if err := unpackFolder(a.device(server, volume), content); err != nil {
		return errors.Join(err, a.UnplugVolume(server, volume))
	}
	return nil
}

// ReadVolume implements hardware.Folders. It freezes the server, because a snapshot of a disk is of one instant.
func (a attached) ReadVolume(server, volume string) ([]byte, error) {
	thaw, err := freeze(server)
	defer thaw()
	if err != nil {
		return nil, err
	}

	return packFolder(a.device(server, volume))
}

// UnplugVolume implements hardware.Folders.
func (a attached) UnplugVolume(server, volume string) (err error) {
	for range 100 { // a pod may still be creating files
		if err = os.RemoveAll(a.device(server, volume)); !errors.Is(err, syscall.ENOTEMPTY) {
			break
		}
	}
	return err
}
