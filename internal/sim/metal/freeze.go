//go:build linux

package metal

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// freeze stops all processes of a machine, if it runs. The caller has to thaw it, even after an error.
func freeze(machine string) (thaw func(), err error) {
	own, err := ownGroups()
	i := slices.IndexFunc(own, group.unified)
	if err != nil || i < 0 {
		return func() {}, err
	}

	dir := filepath.Join(own[i].Dir, groupName(machine))
	set := func(value string) error {
		return os.WriteFile(filepath.Join(dir, "cgroup.freeze"), []byte(value), 0o644)
	}
	thaw = func() { _ = set("0") } // that fails only if the machine is off

	if err = set("1"); err == nil {
		err = awaitFrozen(dir)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return thaw, nil
	}
	return thaw, err
}

// awaitFrozen gives up after a second. A process that is still in the kernel then stops when its call returns.
func awaitFrozen(group string) error {
	for range 100 {
		events, err := os.ReadFile(filepath.Join(group, "cgroup.events"))
		if err != nil || strings.Contains(string(events), "frozen 1") {
			return err
		}
		time.Sleep(10 * time.Millisecond)
	}
	return nil
}
