//go:build linux && soak

package e2e

import (
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// kernelState is what Cilium would change on this machine if it left its nodes, by the name of each place.
type kernelState map[string]string

// readKernel only reads.
func readKernel(t testing.TB) kernelState {
	t.Helper()
	s := kernelState{}
	s.parameters()
	s.groups(t, groupsV2(), "bastide-")
	succeeds(t, s.devices())
	pinned, _ := filepath.Glob("/sys/fs/bpf/*")
	s["/sys/fs/bpf"] = strings.Join(pinned, " ")
	return s
}

// unchanged fails if this machine differs from an earlier reading.
func (s kernelState) unchanged(t testing.TB) {
	t.Helper()
	now := readKernel(t)
	all := maps.Clone(s)
	maps.Copy(all, now)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if now[name] != s[name] {
			t.Errorf("this machine has changed: %s was %q, and is %q", name, s[name], now[name])
		}
	}
}

// parameters adds those that can be set.
func (s kernelState) parameters() {
	_ = filepath.WalkDir("/proc/sys", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path == "/proc/sys/kernel/ns_last_pid" { // it counts processes
			return nil //nolint:nilerr // what cannot be read cannot be compared
		}
		if info, err := entry.Info(); err == nil && info.Mode()&0o600 == 0o600 {
			value, _ := os.ReadFile(path)
			s[path] = string(value)
		}
		return nil
	})
}

func groupsV2() string {
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		return "/sys/fs/cgroup"
	}
	return "/sys/fs/cgroup/unified"
}

// groups adds the programs of the control groups in a folder, except those whose names have a prefix.
func (s kernelState) groups(t testing.TB, root, except string) {
	t.Helper()
	succeeds(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.IsDir():
			return nil //nolint:nilerr // groups end meanwhile
		case except != "" && strings.HasPrefix(entry.Name(), except):
			return fs.SkipDir
		}
		if fd, err := unix.Open(path, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0); err == nil {
			for hook := range uint32(64) {
				if !slices.Contains(notOfGroups, hook) {
					s.attached(path, fd, hook)
				}
			}
			return unix.Close(fd)
		}
		return nil
	}))
}

// notOfGroups are the hooks of network devices, and the filter that systemd attaches to each new service.
var notOfGroups = []uint32{unix.BPF_TCX_INGRESS, unix.BPF_TCX_EGRESS, unix.BPF_CGROUP_DEVICE}

var olderHooks = regexp.MustCompile(`prog/xdp.*|qdisc (clsact|ingress)`)

// devices adds the network devices of this thread's namespace, and their programs.
func (s kernelState) devices() error {
	all, err := net.Interfaces()
	if err != nil {
		return err
	}
	for _, device := range all {
		s["device "+device.Name] = "there"
		s.attached("device "+device.Name, device.Index, unix.BPF_TCX_INGRESS)
		s.attached("device "+device.Name, device.Index, unix.BPF_TCX_EGRESS)
	}
	for _, command := range [][]string{{"ip", "-details", "link"}, {"tc", "qdisc"}} {
		out, err := exec.Command(command[0], command[1:]...).Output()
		if err != nil {
			return fmt.Errorf("%s: %w", command[0], err)
		}
		s[strings.Join(command, " ")] = strings.Join(olderHooks.FindAllString(string(out), -1), ", ")
	}
	return nil
}

// attached adds the IDs of the programs at one hook of a control group or a device.
func (s kernelState) attached(name string, target int, hook uint32) {
	ids := new([64]uint32)
	var pin runtime.Pinner
	pin.Pin(ids)
	defer pin.Unpin()
	query := struct {
		target, hook, flags, attachFlags uint32
		ids                              unsafe.Pointer
		count                            uint32
		_                                [9]uint32
	}{target: uint32(target), hook: hook, ids: unsafe.Pointer(ids), count: uint32(len(ids))}
	_, _, failed := unix.Syscall(unix.SYS_BPF, unix.BPF_PROG_QUERY, uintptr(unsafe.Pointer(&query)), unsafe.Sizeof(query))
	if failed == 0 && query.count > 0 {
		s[fmt.Sprintf("programs of %s at hook %d", name, hook)] = fmt.Sprint(ids[:query.count])
	}
}

// confined fails if Cilium has changed this machine. The same readings first have to find its programs in each node.
func (r *real) confined(before kernelState) {
	r.t.Helper()
	for name, dir := range r.processes() {
		own, err := os.ReadFile(dir + "/cgroup")
		succeeds(r.t, err)
		_, group, _ := strings.Cut("\n"+string(own), "\n0::")
		group = groupsV2() + regexp.MustCompile(`.*/bastide-[^/\n]*`).FindString(group)
		r.t.Logf("waiting for the programs of %s", name) // an agent is ready before it has attached all
		for ; ; <-time.After(time.Second) {
			groups, devices := kernelState{}, kernelState{}
			groups.groups(r.t, group, "")
			succeeds(r.t, inNetwork(dir+"/ns/net", devices.devices))
			if len(groups) > 0 && (strings.Contains(fmt.Sprint(devices), "programs of device eth") || strings.Contains(devices["tc qdisc"], "clsact")) {
				break
			}
		}
	}
	before.unchanged(r.t)
}

// processes are the folders in /proc of the nodes' first processes, by host name.
func (r *real) processes() map[string]string {
	r.t.Helper()
	all, err := filepath.Glob("/proc/[0-9]*")
	succeeds(r.t, err)
	out := map[string]string{}
	for _, dir := range all {
		status, _ := os.ReadFile(dir + "/status") // processes end meanwhile
		if !strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", r.Access.PID)) {
			continue
		}
		if _, err := os.Stat(dir + "/root/usr/etc/in-container"); err == nil {
			name, err := os.ReadFile(dir + "/root/etc/hostname")
			succeeds(r.t, err)
			out[strings.TrimSpace(string(name))] = dir
		}
	}
	if len(out) != r.nodes {
		r.t.Fatalf("the region runs %v, want %d nodes", out, r.nodes)
	}
	return out
}

// inNetwork runs a function in a network namespace of the region, on a thread that ends afterwards.
func inNetwork(path string, do func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		file, err := os.Open(path)
		if err == nil {
			err = unix.Setns(int(file.Fd()), unix.CLONE_NEWNET)
			_ = file.Close()
		}
		if err == nil {
			err = do()
		}
		done <- err
	}()
	return <-done
}
