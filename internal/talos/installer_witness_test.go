//go:build soak

package talos

import (
	"bytes"
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/program"
	"bastide/internal/talos/config"
	"bastide/internal/talos/talostest"
)

// witness is Talos's own installer. It runs as for an upgrade, on an empty file in place of a disk. So it judges
// the configuration, and then ends because it finds no boot loader.
type witness struct{ program, disk, cmdline string }

func newWitness(t *testing.T, name string) witness {
	t.Helper()
	if _, err := os.Stat(constants.MachineSocketPath); err == nil {
		t.Skip("the installer would talk to the Talos of this machine")
	}
	dir := t.TempDir()
	w := witness{program.Need(t, name), filepath.Join(dir, "disk.raw"), filepath.Join(dir, "cmdline")}
	if err := errors.Join(os.WriteFile(w.disk, nil, 0o600), os.Truncate(w.disk, 64<<20),
		os.WriteFile(w.cmdline, []byte("talos.platform=metal\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if out, err := w.command("true").CombinedOutput(); err != nil {
		t.Skipf("it needs a mount namespace of its own: %v: %s", err, out)
	}
	return w
}

// command runs in a mount namespace in which the kernel's arguments name a platform. The installer panics without one.
func (w witness) command(args ...string) *exec.Cmd {
	return exec.Command("unshare",
		append([]string{"--map-root-user", "--mount", "sh", "-c", `mount --bind "$0" /proc/cmdline && exec "$@"`, w.cmdline}, args...)...)
}

func (w witness) judge(t *testing.T, platform string, text []byte) installerRun {
	t.Helper()
	cmd := w.command(w.program, "install", "--disk="+w.disk, "--platform="+platform, "--config=none", "--upgrade=true", "--force=false", "--zero=false")
	cmd.Stdin = bytes.NewReader(text)
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		t.Fatalf("the installer upgraded an empty file, or did not start: %v\n%s", err, out)
	}
	return installerRun{output: string(out), exit: int32(exit.ExitCode()), ended: true}
}

// says fails unless bastide reads this complaint from the installer's output, and that the disk is untouched.
func (w witness) says(t *testing.T, what, platform string, text []byte, complaint string) {
	t.Helper()
	if run := w.judge(t, platform, text); !strings.Contains(run.complaint(), complaint) || !run.wroteNothing() {
		t.Errorf("%s on %s: want %q, bastide reads %q in\n%s", what, platform, complaint, run.complaint(), run.output)
	}
}

// everyKindOfNode renders a control plane node, workers with one and two volumes and on arm64, and Elastic Metal.
func everyKindOfNode(t *testing.T, version, mode string) (*estate.Estate, []config.Rendered) {
	t.Helper()
	e := talostest.Estate(t)
	e.Talos.Version = version
	e.Network.Mode = mode
	e.ControlPlane.Count = 1
	e.Pools[0].Count = 1
	e.Admin.CIDRs = []estate.Prefix{talostest.Prefix("198.51.100.7/32")}
	disk := e.Pools[0].Disk
	e.Pools = append(e.Pools, estate.Pool{Name: "data", Count: 1, Type: "PLAY2-MICRO", Disk: disk, Ephemeral: &disk},
		estate.Pool{Name: "arm", Count: 1, Type: "BASIC2-A2C-4G", Disk: disk},
		estate.Pool{Name: "edge", Count: 1, Type: "EM-A116X-SSD", Metal: &estate.Metal{Disk: estate.MetalDisk{MinSize: 100 * estate.GB}}})
	if e.Public() {
		e.Network.CIDR = estate.Prefix{}
		e.Talos.DiskEncryption = new(true)
	}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := config.NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	all, err := r.Assumed(config.AddressesOf(g, e, netip.Addr{}))
	if err != nil || len(all) != 5 {
		t.Fatalf("%d nodes: %v", len(all), err)
	}
	return e, all
}

func TestRealInstallerJudgesEveryKindOfNode(t *testing.T) {
	const accepted, noDisk = "failed to detect bootloader", "either install disk or diskSelector should be defined"
	for _, c := range []struct{ installer, file, runs string }{
		{"installer", "v1.13.5", "v1.13.5"}, {"installer-1.14", "v1.14.1", "v1.13.5"}, {"installer-1.14", "v1.14.1", "v1.14.1"},
	} {
		for _, mode := range []string{estate.ModePrivate, estate.ModePublic} {
			t.Run(c.runs+" to "+c.file+", "+mode, func(t *testing.T) {
				w := newWitness(t, c.installer)
				e, all := everyKindOfNode(t, c.file, mode)
				for _, node := range all {
					text, err := node.TextFor(c.runs, node.Bytes())
					if err != nil {
						t.Fatal(err)
					}
					w.says(t, node.Node, "metal", text, accepted)
					if talostest.Node(e, node.Node).Metal != nil {
						continue
					}
					w.says(t, node.Node, "scaleway", text, accepted) // as in an imported cluster
					old := talostest.WithoutDisk(t, text)
					w.says(t, node.Node+" of the first release", "metal", old, noDisk)
					if text, err = config.ForInstaller(old); err != nil {
						t.Fatal(err)
					}
					w.says(t, node.Node+" after upgrade prepared it", "metal", text, accepted)
				}
			})
		}
	}
}

func TestRealInstallerKnowsNoWayBack(t *testing.T) {
	_, all := everyKindOfNode(t, "v1.14.1", estate.ModePrivate)
	newWitness(t, "installer").says(t, all[0].Node, "metal", all[0].Bytes(), "error loading machine configuration")
}
