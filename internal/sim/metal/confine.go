//go:build linux

package metal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A node can run Cilium, which loads BPF programs into this machine's kernel. What keeps it to the node:
//
//   - It attaches programs for packets to devices, and ends sockets, in the node's network namespace.
//   - It attaches programs for sockets to the root of a cgroup2 file system. In the node's namespace of control
//     groups, each such root is the node's own group: see ownsGroups.
//   - It pins programs and maps in the node's own BPF file system, so they end with the node.
//   - It sets kernel parameters. Those in net are the namespace's, and the others are read-only.
//   - It has no right to load modules: see forbidModules.
//
// Cilium 1.20 uses no kprobes, trace points or security hooks. Read its source again for another minor version.

// ownsGroups returns an error unless the root of the control groups v2, as this thread sees it, is the group
// that the region made for the machine. It mounts them in a folder for a moment.
func ownsGroups(groups []group, dir string) error {
	const refusal = "the machine does not boot, " +
		"because BPF programs of its control groups would apply to this host's processes"
	at := slices.IndexFunc(groups, group.unified)
	if at < 0 || !strings.HasPrefix(filepath.Base(groups[at].Dir), groupPrefix) {
		return errors.New(refusal + ": it has no group of version 2")
	}
	m := &mounting{}
	m.mkdir(dir)
	m.do("none", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
	m.do("cgroup2", dir, "cgroup2", unix.MS_RDONLY, "")
	if m.err != nil {
		return m.err
	}
	seen, unseen := os.Stat(dir)
	own, missing := os.Stat(groups[at].Dir)
	if err := errors.Join(unseen, missing, unix.Unmount(dir, 0)); err != nil {
		return err
	}
	if !os.SameFile(seen, own) {
		return fmt.Errorf("%s: their root is not %s", refusal, groups[at].Dir)
	}
	return nil
}

// forbidModules takes the right to load kernel modules from all programs that this thread starts.
func forbidModules() error {
	return unix.Prctl(unix.PR_CAPBSET_DROP, unix.CAP_SYS_MODULE, 0, 0, 0)
}
