//go:build linux && soak

package metal

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"bastide/internal/sim/hardware"
)

func init() { newHypervisor = newGuestFarm }

// guestFarm runs the servers that a GuestFolder names under qemu, in the networks of the other real nodes. Its guests
// are either all in one private network, or there is one guest with a public address.
type guestFarm struct {
	farm     *Farm
	folder   GuestFolder
	registry *registry

	mu        sync.Mutex
	network   *GuestNetwork         // nil until the first guest starts
	addresses map[string]netip.Addr // by MAC
}

func newGuestFarm(f *Farm) hypervisor {
	g := &guestFarm{farm: f, folder: GuestFolder(f.opt.Dir), addresses: map[string]netip.Addr{},
		registry: newRegistry(f.opt.guestImages(), f.outside.authority())}
	g.registry.offers = offersIn(f.opt.Dir)

	native := f.outside.registry
	f.outside.registry = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if g.sent(r) {
			g.serveImage(w, r)
		} else {
			native.ServeHTTP(w, r)
		}
	})
	return g
}

// sent reports whether a request comes from a guest.
func (g *guestFarm) sent(r *http.Request) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	from, err := netip.ParseAddrPort(r.RemoteAddr)
	return err == nil && slices.Contains(slices.Collect(maps.Values(g.addresses)), from.Addr().Unmap())
}

// serveImage answers as every registry, and as the Image Factory for installers.
func (g *guestFarm) serveImage(w http.ResponseWriter, r *http.Request) {
	asked := askedManifest.FindStringSubmatch(r.URL.Path)
	isInstaller := asked != nil && strings.HasPrefix(asked[1], "metal-installer/") && release.MatchString(asked[2])
	if isInstaller {
		layer := filepath.Join(g.folder.system(path.Base(asked[1]), asked[2]), "installer.tar")
		if err := g.registry.addLayer(asked[1]+":"+asked[2], layer); err != nil {
			g.farm.opt.Log.Error("a guest asks for an installer that was not built", "err", err)
		}
	}

	g.registry.ServeHTTP(w, r)
}

func (g *guestFarm) has(hw hardware.Machine) bool {
	_, err := os.Stat(g.folder.Capture(hw.Name))
	return err == nil || g.folder.isFull(hw.Name)
}

func (g *guestFarm) run(hw hardware.Machine, console io.Writer, stop <-chan struct{}) error {
	if len(hw.NICs)+len(routed(hw)) != 1 || len(hw.Volumes) != 1 {
		return errors.New("a guest needs exactly one volume, and one private network or public address")
	}

	plug := g.plugPublic
	if len(hw.NICs) == 1 {
		plug = g.plugPrivate
	}
	at, unplug, err := plug(hw)
	if err != nil {
		return err
	}
	defer unplug()

	cmd, err := g.command(hw, at)
	if err != nil {
		return err
	}
	guest, err := g.network.powerOn(cmd, console)
	if err != nil {
		return err
	}
	defer guest.CutPower()

	select {
	case <-stop:
	case <-guest.Off():
	}
	return nil
}

// command returns qemu's command for a server. At its first start, that gets a disk and EFI variables.
func (g *guestFarm) command(hw hardware.Machine, at port) (*exec.Cmd, error) {
	volume := hw.Volumes[0]
	system := g.folder.system(volume.Image.Schematic, volume.Image.Version)
	dir := g.farm.disk(volume.ID)
	authority := filepath.Join(dir, "authority.pem")
	guest := Guest{UUID: hw.ServerID, Disks: []string{filepath.Join(dir, "disk.qcow2")},
		Variables: filepath.Join(dir, "variables.fd")}

	if _, err := os.Stat(guest.Variables); err != nil {
		err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(authority, g.farm.outside.authority(), 0o600),
			guest.install(filepath.Join(system, "disk.raw"), volume.SizeBytes))
		if err != nil {
			return nil, err
		}
	}

	more := []string{"-fw_cfg", "name=opt/bastide/authority,file=" + authority}
	if g.folder.isFull(hw.Name) {
		guest.MemoryMiB = hw.RAMBytes >> 20
		guest.Processors = hw.CPUs
	} else {
		more = append(more, "-object", "filter-dump,id=capture,netdev="+at.tap+",file="+g.folder.Capture(hw.Name))
	}

	cmd := guest.command(system, at)
	cmd.Args = append(cmd.Args, more...)
	return cmd, nil
}

// install creates the guest's files from a raw disk image.
func (g Guest) install(raw string, size int64) error {
	for _, argv := range [][]string{
		{"qemu-img", "convert", "-f", "raw", "-O", "qcow2", raw, g.Disks[0]},
		{"qemu-img", "resize", g.Disks[0], fmt.Sprint(size)},
		{"cp", NewVariables, g.Variables},
	} {
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", argv[0], err, out)
		}
	}
	return nil
}

func (g *guestFarm) serveCompiler(l *lan) error {
	listener, err := l.listen(internet[0] + compilerPort)
	if err != nil {
		return err
	}
	l.also(listener)

	programs := g.farm.opt.Programs
	sources := filepath.Join(filepath.Dir(programs["cilium-agent"]), "cilium-bpf")
	go bpfCompiler{clang: programs["clang-19"], sources: sources}.serve(listener)
	return nil
}

func (g *guestFarm) close() {
	if g.network != nil {
		g.network.stopServers()
	}
}
