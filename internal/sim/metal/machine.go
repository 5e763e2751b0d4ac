//go:build linux

package metal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/sim/bound"
	"bastide/internal/sim/hardware"
)

// machine is one server across its power cycles.
type machine struct {
	farm *Farm

	mu   sync.Mutex
	hw   hardware.Machine
	stop chan struct{} // closed to cut the power; nil when it is off
	done chan struct{} // closed when nothing of it runs any more

	unplug func() // disconnects the current boot from its networks; it can be called again
}

func (m *machine) hardware() hardware.Machine {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.hw
}

func (m *machine) name() string { return m.hardware().Name }

func (m *machine) on(hw hardware.Machine) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hw = hw
	if m.stop != nil {
		return // what is plugged in while it runs is seen at the next boot
	}
	m.stop, m.done = make(chan struct{}), make(chan struct{})
	go m.cycle(m.stop, m.done)
}

func (m *machine) off() {
	m.mu.Lock()
	stop, done := m.stop, m.done
	m.stop = nil
	m.mu.Unlock()
	if stop != nil {
		close(stop)
		<-done
	}
}

// losePower switches the machine off so that its peers get no last packets. The machine shares this kernel, which would
// otherwise close its connections.
func (m *machine) losePower() {
	m.mu.Lock()
	unplug := m.unplug
	m.mu.Unlock()

	if unplug != nil {
		unplug()
	}
	m.off()
}

// cycle boots the machine until its power is cut or Talos switches it off.
func (m *machine) cycle(stop, done chan struct{}) {
	defer close(done)
	for {
		hw := m.hardware()
		halted, err := m.boot(hw, stop)
		if err != nil {
			m.farm.opt.Log.Error("a machine does not run", "node", hw.Name, "err", err)
		}
		select {
		case <-stop:
			return
		default:
		}
		if halted {
			m.mu.Lock()
			m.stop = nil
			m.mu.Unlock()
			return
		}
		select {
		case <-stop:
			return
		case <-time.After(time.Second):
		}
	}
}

// boots returns an error if a machine cannot boot.
func (f *Farm) boots(hw hardware.Machine) error {
	if len(hw.Volumes) == 0 || hw.Volumes[0].Image == nil {
		return errors.New("its first volume holds no Talos")
	}
	if hw.Volumes[0].Image.Arch != hw.Arch {
		return errors.New("the Talos on its first volume is for another processor")
	}
	if len(routed(hw)) == 0 && !slices.ContainsFunc(hw.NICs, func(n hardware.NIC) bool { return n.Address.IsValid() }) {
		return errors.New("it is in no private network, and has no public address")
	}
	return Runs(f.opt.Programs, f.installed(hw.Volumes[0]).Version)
}

// installed is the Talos on a disk. Real nodes have no installer: in its place, the file "upgraded" in the
// disk's folder names another version for the next boot.
func (f *Farm) installed(v hardware.Volume) hardware.TalosImage {
	image := *v.Image
	if version, err := os.ReadFile(filepath.Join(f.disk(v.ID), "upgraded")); err == nil {
		image.Version = string(bytes.TrimSpace(version))
	}
	return image
}

// boot runs the machine once. It returns whether Talos switched it off.
func (m *machine) boot(hw hardware.Machine, stop chan struct{}) (halted bool, err error) {
	f := m.farm
	console, err := os.OpenFile(filepath.Join(f.opt.Dir, hw.Name+".console"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return false, err
	}
	defer console.Close()
	if err := f.boots(hw); err != nil {
		f.opt.Log.Error("a machine has nothing to boot", "node", hw.Name, "err", err)
		fmt.Fprintln(console, "nothing to boot:", err)
		<-stop
		return false, nil
	}
	if f.guests != nil && f.guests.has(hw) {
		err := f.guests.run(hw, console, stop)
		return err == nil, err
	}
	ns, err := newNamespace()
	if err != nil {
		return false, err
	}
	defer ns.close()
	unplug, err := m.plug(ns, hw)
	// A plug that has failed may have to be undone too.
	unplug = sync.OnceFunc(unplug)
	defer unplug()
	if err != nil {
		return false, err
	}
	m.mu.Lock()
	m.unplug = unplug
	m.mu.Unlock()
	image := f.installed(hw.Volumes[0])
	b := boot{Hostname: hw.Hostname, Root: f.root(image.Version), Layers: image.Layers(), Memory: filepath.Join(f.opt.Dir, "run", hw.ServerID), Disk: f.disk(hw.Volumes[0].ID)}
	b.Devices = f.devices(hw.ServerID)
	if err := errors.Join(os.RemoveAll(b.Memory), os.MkdirAll(b.Memory, 0o700), os.MkdirAll(b.Disk, 0o700)); err != nil {
		return false, err
	}
	defer os.RemoveAll(b.Memory)
	if err := b.embed(image); err != nil {
		return false, err
	}
	if b.Groups, err = makeGroups(hw.ServerID); err != nil {
		return false, err
	}
	defer removeGroups(b.Groups)
	return b.run(f.opt.Self, ns, console, stop)
}

// embed adds the image's first configuration to the root file system of this boot.
func (b boot) embed(image hardware.TalosImage) error {
	config := image.Embedded()
	if config == "" {
		return nil
	}
	if minor(image.Version) != "v1.13" { // in a container, later versions refuse any configuration without host DNS
		config += "\n---\n{apiVersion: v1alpha1, kind: ResolverConfig, hostDNS: {enabled: true, " +
			"forwardKubeDNSToHost: true}}\n"
	}
	dir := filepath.Join(b.Memory, "upper", constants.EmbeddedConfigDirectory)
	return errors.Join(os.MkdirAll(dir, 0o755),
		os.WriteFile(filepath.Join(dir, constants.ConfigFilename), []byte(config), 0o600))
}

// run starts the firmware in its own namespaces. It waits for its end, or cuts its power.
func (b boot) run(self string, ns *namespace, console *os.File, stop chan struct{}) (halted bool, err error) {
	text, err := json.Marshal(b)
	if err != nil {
		return false, err
	}
	cmd := exec.Command(self, BootCommand)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = bytes.NewReader(text), console, console, []*os.File{ns.file}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC}
	if err := bound.Start(cmd); err != nil {
		return false, fmt.Errorf("starting the machine: %w", err)
	}
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(ended)
	}()
	select {
	case <-stop:
		_ = cmd.Process.Kill() // everything in its process namespace goes with it
		<-ended
	case <-ended:
	}
	// The signal shows what process 1 of the namespace requested: SIGINT is "switch off",
	// SIGHUP "restart".
	status, _ := cmd.ProcessState.Sys().(syscall.WaitStatus)
	return status.Signaled() && status.Signal() == syscall.SIGINT, nil
}
