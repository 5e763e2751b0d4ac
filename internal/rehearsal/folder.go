package rehearsal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/sim"
)

// marker is a file that marks the folder of a rehearsal.
const marker = ".bastide-rehearsal"

// DefaultDir is the folder of an estate's rehearsal if the user names none.
func DefaultDir(name string) string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("bastide-rehearsal-%d", os.Getuid()), name)
}

// RegionIn returns the folder of a rehearsal's region. Any other folder is taken for a region's own.
func RegionIn(dir string) string {
	if isRehearsal(dir) {
		return stageIn(dir).Region
	}
	return dir
}

// Folder is a working folder that no other rehearsal replaces while it is open.
type Folder struct {
	Dir  string
	lock *os.File
}

// OpenFolder creates an empty working folder. It replaces that of an earlier rehearsal.
func OpenFolder(dir string) (*Folder, error) {
	if err := clearFolder(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, noRoom(dir, err)
	}
	lock, err := lockFolder(dir)
	if err != nil {
		return nil, err
	}
	return &Folder{dir, lock}, nil
}

// Close leaves the files where they are.
func (f *Folder) Close() error {
	_ = syscall.Flock(int(f.lock.Fd()), syscall.LOCK_UN) // a process that is just starting may share the descriptor
	return f.lock.Close()
}

// Remove deletes the folder. Its marker goes last, so that the next rehearsal finishes the job after a kill.
func (f *Folder) Remove() error {
	entries, err := os.ReadDir(f.Dir)
	for _, entry := range entries {
		if entry.Name() != marker {
			err = errors.Join(err, os.RemoveAll(filepath.Join(f.Dir, entry.Name())))
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(f.Dir)
}

// lockFolder creates the marker, and locks it if the file system has locks.
func lockFolder(dir string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(dir, marker), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, noRoom(dir, err)
	}
	if errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		_ = f.Close()
		return nil, outcome.Refuse("a rehearsal is still running in "+dir, "another bastide uses that folder",
			"wait until it ends, or use --dir to name another folder")
	}
	return f, nil
}

// noRoom refuses a folder that is not writable.
func noRoom(dir string, err error) error {
	why := err.Error()
	if pe := new(fs.PathError); errors.As(err, &pe) {
		why = pe.Path + ": " + pe.Err.Error()
	}
	return outcome.Refuse("cannot rehearse in "+dir, why, "use --dir to name a folder that you can write to")
}

// clearFolder deletes an earlier rehearsal, unless it still runs.
func clearFolder(dir string) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return noRoom(dir, err)
	}
	if _, err := os.Stat(filepath.Join(dir, marker)); err != nil {
		return outcome.Refuse(dir+" is in the way", "it exists and does not belong to a rehearsal",
			"use --dir to name another folder")
	}
	lock, err := lockFolder(dir)
	if err != nil {
		return err
	}
	folder := Folder{dir, lock}
	defer func() { _ = folder.Close() }()
	region := filepath.Join(dir, "region")
	if a, err := sim.ReadAccess(region); err == nil && a.Alive() {
		return outcome.Refuse("a rehearsal is still running in "+dir,
			fmt.Sprintf("its region runs as process %d", a.PID),
			advice.Sayf("stop it with `%s`", advice.Bastide("sim", "stop", dir)))
	}
	return folder.Remove()
}
