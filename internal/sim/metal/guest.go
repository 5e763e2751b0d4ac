//go:build linux && soak

package metal

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

const (
	// guestProcessor has the instructions for AES and SHA, and few others that are costly to emulate.
	guestProcessor = "Westmere,+xsave,+avx,+sha-ni"
	guestFirmware  = "/usr/share/OVMF/OVMF_CODE_4M.fd"
	// NewVariables is the file with the EFI variables of a server that has never run.
	NewVariables = "/usr/share/OVMF/OVMF_VARS_4M.fd"
)

// Guest is a virtual machine with UEFI. Unlike the nodes of a Farm, it has a kernel and disks of its own.
type Guest struct {
	UUID      string
	Disks     []string // qcow2 files; it boots the first
	Variables string   // a copy of NewVariables, to which the firmware writes

	MemoryMiB  int64 // by default 3 GiB
	Processors int   // by default one
}

// port is a guest's place in a network.
type port struct{ tap, mac string }

// RunningGuest is the qemu process of a guest.
type RunningGuest struct{ qemu *child }

// PowerOn starts a guest with the qemu in a result of tools/guest/build.sh. The console also gets its errors.
func (n *GuestNetwork) PowerOn(system string, g Guest, console io.Writer) (*RunningGuest, error) {
	return n.powerOn(g.command(system, n.ports...), console)
}

// command returns qemu's command. With csum=off, the guest sends packets of the size that they have on a wire.
func (g Guest) command(system string, ports ...port) *exec.Cmd {
	cmd := exec.Command(filepath.Join(system, "qemu"), "-nodefaults", "-display", "none", "-serial", "stdio",
		"-machine", "q35", "-accel", Accelerator(), "-cpu", guestProcessor, "-uuid", g.UUID,
		"-m", fmt.Sprint(cmp.Or(g.MemoryMiB, 3072)), "-smp", fmt.Sprint(cmp.Or(g.Processors, 1)),
		"-drive", "if=pflash,format=raw,readonly=on,file="+guestFirmware,
		"-drive", "if=pflash,format=raw,file="+g.Variables)
	for _, at := range ports {
		cmd.Args = append(cmd.Args, "-netdev", "tap,script=no,downscript=no,ifname="+at.tap+",id="+at.tap,
			"-device", "virtio-net-pci,romfile=,csum=off,netdev="+at.tap+",mac="+at.mac)
	}

	cmd.Args = append(cmd.Args, "-device", "virtio-rng-pci")
	for i, disk := range g.Disks {
		cmd.Args = append(cmd.Args,
			"-drive", fmt.Sprintf("if=none,id=disk%d,format=qcow2,discard=unmap,detect-zeroes=unmap,file=%s", i, disk),
			"-device", fmt.Sprintf("virtio-blk-pci,drive=disk%d", i))
	}
	return cmd
}

func (n *GuestNetwork) powerOn(cmd *exec.Cmd, console io.Writer) (*RunningGuest, error) {
	cmd.Stdout, cmd.Stderr = console, console
	qemu, err := n.start(cmd)
	if err != nil {
		return nil, err
	}
	return &RunningGuest{qemu}, nil
}

// CutPower ends the guest at once.
func (r *RunningGuest) CutPower() { r.qemu.kill() }

// Off is closed when the guest has ended.
func (r *RunningGuest) Off() <-chan struct{} { return r.qemu.ended }

// Accelerator is kvm if /dev/kvm opens and the processor can virtualise. Otherwise it is tcg, qemu's emulation.
func Accelerator() string {
	processor, err := os.ReadFile("/proc/cpuinfo")
	if err != nil || !regexp.MustCompile(`\b(vmx|svm)\b`).Match(processor) {
		return "tcg"
	}
	device, err := os.OpenFile("/dev/kvm", os.O_RDWR, 0)
	if err != nil || device.Close() != nil {
		return "tcg"
	}
	return "kvm"
}
