// Package baremetal runs the region's servers of Elastic Metal: their disks, which are
// sparse files, and the rescue system, which is a real SSH server. A disk with the bytes of
// a Talos image boots a node.
package baremetal

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// Options configures the servers of a region.
type Options struct {
	Dir   string            // has a folder for each server
	Nodes hardware.Machines // run Talos; nil boots no disk
	Log   *slog.Logger      // nil is silent
	// Volumes has the disks of Instances that boot a rescue system; with nil they are empty.
	Volumes hardware.Volumes
	// Fabric has the public addresses of rescue systems; nil has only loopback addresses.
	Fabric *fabric.Fabric
}

// Machines is all servers of Elastic Metal in a region.
type Machines struct {
	options Options

	mu      sync.Mutex
	running map[string]*rescue
	volumes map[string][]string // of the nodes, by server
	closed  bool
}

var _ hardware.Metals = (*Machines)(nil)

// New returns a region without servers.
func New(o Options) *Machines {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Fabric == nil {
		o.Fabric = fabric.New()
	}
	return &Machines{options: o, running: map[string]*rescue{}, volumes: map[string][]string{}}
}

// PowerOn implements hardware.Metals.
func (s *Machines) PowerOn(m hardware.Metal) {
	s.PowerOff(m.ServerID)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	log := s.options.Log.With("server", m.Name)
	if m.BootsRescue {
		m.Disks = volumeDisks(m.Machine)
	}
	if err := s.plugIn(m); err != nil {
		log.Error("a server of Elastic Metal has no disks", "err", err)
		return
	}
	if m.Installs {
		if err := install(s.folder(m.ServerID), m.Disks); err != nil {
			log.Error("the installer failed", "err", err)
		}
		return
	}
	if m.Rescue == nil {
		s.bootDisk(m, log)
		return
	}
	system, err := boot(m, s.folder(m.ServerID), s.options.Volumes, s.options.Fabric, log)
	if err != nil {
		log.Error("the rescue system does not start", "err", err)
		return
	}
	s.running[m.ServerID] = system
}

// PowerOff implements hardware.Metals.
func (s *Machines) PowerOff(id string) {
	s.mu.Lock()
	system := s.running[id]
	delete(s.running, id)
	s.mu.Unlock()
	if system != nil {
		system.halt()
	}
	if s.options.Nodes != nil {
		s.options.Nodes.PowerOff(id)
	}
}

// Join implements hardware.Metals.
func (s *Machines) Join(id string, vlans []hardware.NIC) {
	if s.options.Nodes != nil {
		s.options.Nodes.Join(id, vlans)
	}
}

// Remove implements hardware.Metals.
func (s *Machines) Remove(id string) {
	s.PowerOff(id)
	s.mu.Lock()
	s.keep(id, nil)
	s.mu.Unlock()
	if s.options.Nodes != nil {
		s.options.Nodes.Remove(id)
	}
	if err := os.RemoveAll(s.folder(id)); err != nil {
		s.options.Log.Warn("deleting the disks of a server", "server", id, "err", err)
	}
}

// Close switches all servers off for good. Their disks stay.
func (s *Machines) Close() error {
	s.mu.Lock()
	s.closed = true
	all := s.running
	s.running = map[string]*rescue{}
	s.mu.Unlock()
	for _, system := range all {
		system.halt()
	}
	return nil
}

func (s *Machines) folder(id string) string {
	return filepath.Join(s.options.Dir, "baremetal", filepath.Base(id))
}

// plugIn creates the disks of a new server, and empties its memory.
func (s *Machines) plugIn(m hardware.Metal) error {
	memory := filepath.Join(s.folder(m.ServerID), "memory")
	err := errors.Join(os.RemoveAll(memory), os.MkdirAll(filepath.Join(memory, "tmp"), 0o700), os.MkdirAll(disks(s.folder(m.ServerID)), 0o700))
	for _, d := range m.Disks {
		if err != nil {
			return err
		}
		err = create(filepath.Join(disks(s.folder(m.ServerID)), d.Device), d.SizeBytes, m.Used)
	}
	return errors.Join(err, writeSystemFiles(memory, m))
}

func disks(folder string) string { return filepath.Join(folder, "disks") }

// create creates a sparse file, unless it exists. A used one has a file system.
func create(path string, size int64, used bool) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if used {
		err = writeSignature(f, 0, "ext4")
	}
	if err := errors.Join(err, f.Truncate(size), f.Close()); err != nil {
		return fmt.Errorf("a disk of %d bytes: %w", size, err)
	}
	return nil
}
