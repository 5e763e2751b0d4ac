//go:build linux

package metal

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/extensions"
	"golang.org/x/sys/unix"

	"bastide/internal/sim/hardware"
)

// boot has the firmware's settings, which it reads from its standard input.
type boot struct {
	Hostname string
	Root     string // Talos's root file system, shared and read-only
	Memory   string // folder for what does not outlive a power cycle
	Disk     string // folder for what does
	Devices  string // folder with the attached volumes
	Groups   []group
	Layers   []*extensions.Layer // of the image, for Talos to read
}

// networkFile is the file descriptor of the firmware's network.
const networkFile = 3

// Boot is the firmware. It returns only when it fails.
func Boot() error {
	runtime.LockOSThread()
	// The machine must not outlive its region. The kernel ties this to the thread, and
	// this thread becomes Talos.
	if err := unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0); err != nil {
		return err
	}
	var b boot
	if err := json.NewDecoder(os.Stdin).Decode(&b); err != nil { // nothing comes from a region that has ended
		return fmt.Errorf("reading the machine's settings: %w", err)
	}
	if err := errors.Join(unix.Setns(networkFile, unix.CLONE_NEWNET), unix.Close(networkFile)); err != nil {
		return fmt.Errorf("entering the machine's network: %w", err)
	}
	for _, g := range b.Groups {
		if err := g.enter(); err != nil {
			return fmt.Errorf("entering a control group: %w", err)
		}
	}
	if err := unix.Unshare(unix.CLONE_NEWCGROUP); err != nil { // its groups are the root of what it sees
		return err
	}
	if err := errors.Join(ownsGroups(b.Groups, filepath.Join(b.Memory, "groups")), forbidModules()); err != nil {
		return err
	}
	if err := b.mount(); err != nil {
		return fmt.Errorf("putting the machine's file system together: %w", err)
	}
	env := []string{"PATH=/bin:/usr/bin", "PLATFORM=container", "TALOSSKU=simulated"}
	return fmt.Errorf("starting Talos: %w", unix.Exec("/sbin/init", []string{"/sbin/init"}, env))
}

// mounting runs mounts until one fails.
type mounting struct {
	root string
	err  error
}

func (m *mounting) do(source, target, kind string, flags uintptr, data string) {
	if m.err != nil {
		return
	}
	if err := unix.Mount(source, m.root+target, kind, flags, data); err != nil {
		m.err = fmt.Errorf("mounting %s at %s: %w", source, target, err)
	}
}

func (m *mounting) mkdir(dirs ...string) {
	for _, d := range dirs {
		if m.err == nil {
			m.err = os.MkdirAll(d, 0o755)
		}
	}
}

func (m *mounting) bind(source, target string) { m.do(source, target, "", unix.MS_BIND, "") }

func (m *mounting) tmpfs(target string) { m.do("tmpfs", target, "tmpfs", 0, "mode=755") }

// mount creates the file systems that Talos expects in a container, and enters them.
func (b boot) mount() error {
	if err := unix.Sethostname([]byte(b.Hostname)); err != nil {
		return err
	}
	upper, work, root := filepath.Join(b.Memory, "upper"), filepath.Join(b.Memory, "work"), filepath.Join(b.Memory, "root")
	m := &mounting{}
	m.mkdir(upper, work, root)
	m.do("none", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
	m.do("overlay", root, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s", b.Root, upper, work))
	m.root = root
	if m.err == nil {
		m.err = errors.Join(os.WriteFile(root+"/etc/hostname", []byte(b.Hostname+"\n"), 0o644),
			(&extensions.Config{Layers: b.Layers}).Write(root+constants.ExtensionsRuntimeConfigFile), addGVisor(root, b.Layers))
	}
	m.do("proc", "/proc", "proc", 0, "")
	// A node sets kernel parameters. Those outside its namespaces are the host's.
	for _, d := range []string{"/proc/sys/kernel", "/proc/sys/vm", "/proc/sys/fs"} {
		m.bind(root+d, d)
		m.do("", d, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
	}
	m.bootID(b.Memory)
	m.do("sysfs", "/sys", "sysfs", 0, "")
	// Without /sys/kernel/security: Talos binds it at each start of a kubelet, and in a
	// container that doubles the mounts each time.
	m.tmpfs("/sys/kernel")
	m.mkdir(root + "/sys/kernel/mm")
	m.bind("/sys/kernel/mm", "/sys/kernel/mm")
	if _, err := os.Stat("/sys/fs/bpf"); err == nil {
		m.do("bpf", "/sys/fs/bpf", "bpf", 0, "") // each mount is a new file system
	}
	m.groups(b.Groups)
	m.devices()
	m.mkdir(b.Devices, root+hardware.DeviceFolder)
	m.bind(b.Devices, hardware.DeviceFolder)
	for _, d := range []string{"/run", "/system", "/tmp"} {
		m.tmpfs(d)
	}
	m.mkdir(root + "/system/state")
	for _, d := range []string{"/var", "/system/state", "/etc/cni", "/etc/kubernetes", "/usr/libexec/kubernetes", "/opt"} {
		from := filepath.Join(b.Disk, strings.ReplaceAll(strings.Trim(d, "/"), "/", "-"))
		m.mkdir(from)
		m.bind(from, d)
	}
	m.mkdir(root+"/opt/containerd/bin", root+"/opt/containerd/lib")
	if m.err != nil {
		return m.err
	}
	if err := os.Chdir(root); err != nil {
		return err
	}
	// The old root is below the new one until it is unmounted.
	if err := unix.PivotRoot(".", "."); err != nil {
		return fmt.Errorf("entering the root file system: %w", err)
	}
	if err := unix.Unmount(".", unix.MNT_DETACH); err != nil {
		return fmt.Errorf("leaving the host's file system: %w", err)
	}
	return os.Chdir("/")
}

const bootIDFile = "/proc/sys/kernel/random/boot_id"

// bootID gives each boot its own ID instead of the host's.
func (m *mounting) bootID(memory string) {
	if m.err != nil {
		return
	}
	id, err := os.ReadFile("/proc/sys/kernel/random/uuid")
	file := filepath.Join(memory, "boot_id")
	if m.err = errors.Join(err, os.WriteFile(file, id, 0o444)); m.err == nil {
		m.bind(file, bootIDFile)
	}
}

// groups mounts the control groups like the host: one file system, or one for each
// controller.
func (m *mounting) groups(all []group) {
	if !v1() {
		m.do("cgroup2", groupRoot, "cgroup2", 0, "")
		return
	}
	m.tmpfs(groupRoot)
	for _, g := range all {
		if g.unified() {
			continue
		}
		name, isName := strings.CutPrefix(g.Controller, "name=")
		data := g.Controller
		if isName {
			data = "none," + data
		}
		m.mkdir(m.root + groupRoot + "/" + name)
		m.do("cgroup", groupRoot+"/"+name, "cgroup", 0, data)
	}
}

func (m *mounting) devices() {
	m.tmpfs("/dev")
	for _, f := range []string{"null", "zero", "full", "random", "urandom", "tty", "kmsg"} {
		if m.err == nil {
			m.err = os.WriteFile(m.root+"/dev/"+f, nil, 0o666)
		}
		m.bind("/dev/"+f, "/dev/"+f)
	}
	m.mkdir(m.root+"/dev/pts", m.root+"/dev/shm", m.root+"/dev/mqueue")
	m.do("devpts", "/dev/pts", "devpts", 0, "newinstance,ptmxmode=0666,mode=620")
	m.tmpfs("/dev/shm")
	m.do("mqueue", "/dev/mqueue", "mqueue", 0, "")
	for link, to := range map[string]string{"ptmx": "pts/ptmx", "fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2"} {
		if m.err == nil {
			m.err = os.Symlink(to, m.root+"/dev/"+link)
		}
	}
}
