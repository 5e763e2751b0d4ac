//go:build linux

package metal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const groupRoot = "/sys/fs/cgroup"

// group is a machine's control group: for one controller, or with control groups v2 for
// all, without a name.
type group struct{ Controller, Dir string }

func (g group) unified() bool { return g.Controller == "" }

// unifiedRoot is where a host with control groups v1 has those of v2, without controllers.
const unifiedRoot = groupRoot + "/unified"

// ownGroups returns the control groups of this process: one for each controller of v1, and
// one without a name for v2.
func ownGroups() ([]group, error) {
	raw, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	var out []group
	for line := range strings.Lines(string(raw)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 {
			continue
		}
		root := filepath.Join(groupRoot, strings.TrimPrefix(parts[1], "name="))
		if parts[1] == "" && v1() {
			root = unifiedRoot
		}
		out = append(out, group{Controller: parts[1], Dir: filepath.Join(root, parts[2])})
	}
	return out, nil
}

// groupPrefix starts the names of all machines' groups. A dot and the number of the
// region's process follow.
const groupPrefix = "bastide-"

func groupName(machine string) string {
	return fmt.Sprintf("%s%s.%d", groupPrefix, machine, os.Getpid())
}

// makeGroups creates a machine's groups below those of this process.
func makeGroups(machine string) ([]group, error) {
	if _, err := os.Stat(unifiedRoot + "/cgroup.controllers"); err != nil && v1() {
		return nil,
			fmt.Errorf("a node needs its own control group of version 2: mount the file system cgroup2 at %s", unifiedRoot)
	}
	out, err := ownGroups()
	if err != nil {
		return nil, err
	}
	for i := range out {
		g := &out[i]
		g.Dir = filepath.Join(g.Dir, groupName(machine))
		if err := os.MkdirAll(g.Dir, 0o755); err != nil {
			return nil, fmt.Errorf("making a control group: %w", err)
		}
		if g.Controller == "cpuset" {
			g.inherit("cpuset.cpus", "cpuset.mems")
			_ = os.WriteFile(filepath.Join(g.Dir, "cgroup.clone_children"), []byte("1"), 0o644)
		}
	}
	return out, nil
}

// v1 says whether the host has a file system for each controller.
func v1() bool {
	_, err := os.Stat(filepath.Join(groupRoot, "cgroup.controllers"))
	return err != nil
}

// inherit copies settings of the parent group: a new cpuset group has none and accepts no
// processes.
func (g group) inherit(files ...string) {
	for _, f := range files {
		if value, err := os.ReadFile(filepath.Join(filepath.Dir(g.Dir), f)); err == nil {
			_ = os.WriteFile(filepath.Join(g.Dir, f), value, 0o644)
		}
	}
}

// enter moves this process into the group.
func (g group) enter() error {
	return os.WriteFile(filepath.Join(g.Dir, "cgroup.procs"), []byte("0"), 0o644)
}

// sweepGroups removes the groups of killed regions.
func sweepGroups() error {
	own, err := ownGroups()
	if err != nil {
		return err
	}
	var left []group
	for _, g := range own {
		found, _ := filepath.Glob(filepath.Join(g.Dir, groupPrefix+"*.*"))
		for _, dir := range found {
			pid, err := strconv.Atoi(strings.TrimPrefix(filepath.Ext(dir), "."))
			if err == nil && errors.Is(unix.Kill(pid, 0), unix.ESRCH) {
				left = append(left, group{Dir: dir})
			}
		}
	}
	removeGroups(left)
	return nil
}

// removeGroups removes a machine's groups and those inside them. The kernel frees a group
// a moment after the end of its last process.
func removeGroups(groups []group) {
	for range 50 {
		left := false
		for _, g := range groups {
			left = removeGroup(g.Dir) || left
		}
		if !left {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func removeGroup(dir string) (left bool) {
	below, _ := os.ReadDir(dir)
	for _, e := range below {
		if e.IsDir() {
			removeGroup(filepath.Join(dir, e.Name()))
		}
	}
	err := os.Remove(dir)
	return err != nil && !os.IsNotExist(err)
}
