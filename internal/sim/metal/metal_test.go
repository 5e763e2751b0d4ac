//go:build linux && soak

package metal_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
)

// regionCommand has the test program run a region with one machine until it is killed.
const regionCommand = "test-region"

// TestMain lets the test program be the firmware of the machines that it starts.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == metal.BootCommand {
		fmt.Fprintln(os.Stderr, metal.Boot())
		os.Exit(1)
	}
	if len(os.Args) > 2 && os.Args[1] == regionCommand {
		r, err := newRegion(os.Args[2])
		if err == nil {
			r.farm.PowerOn(r.machine)
			err = r.maintenance(context.Background())
		}
		fmt.Println(err)
		select {}
	}
	os.Exit(m.Run())
}

// region is a farm with one machine, and a gateway that reaches it.
type region struct {
	packets *fabric.Fabric
	farm    *metal.Farm
	machine hardware.Machine
}

var gateway, address = netip.MustParseAddr("172.16.0.2"), netip.MustParseAddr("172.16.0.4")

func find() (map[string]string, error) {
	return metal.Find(func(name string) (string, error) { return program.Find(os.Getenv, name) })
}

func needRealNodes(t *testing.T) {
	if _, err := find(); err != nil {
		t.Skipf("this machine cannot run real Talos nodes: %v", err)
	}
}

func newRegion(dir string) (*region, error) {
	programs, err := find()
	if err != nil {
		return nil, err
	}
	r := &region{packets: fabric.New(), machine: hardware.Machine{
		ServerID: "test-" + fmt.Sprint(os.Getpid()), Name: "cp-1", Hostname: "cp-1",
		NICs:    []hardware.NIC{{ID: "nic", MAC: "02:00:00:00:00:01", NetworkID: "pn", Address: netip.PrefixFrom(address, 22), Gateway: gateway}},
		Volumes: []hardware.Volume{{ID: "volume", Image: &hardware.TalosImage{Version: "v1.13.5"}}},
	}}
	r.packets.HostUp("pn", gateway)
	r.farm, err = metal.New(metal.Options{Fabric: r.packets, Dir: dir, Self: os.Args[0], Programs: programs})
	return r, err
}

// maintenance waits until the machine answers as a node in maintenance mode does.
func (r *region) maintenance(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return errors.New("the node does not get into maintenance mode")
		case <-time.After(100 * time.Millisecond):
		}
		raw, err := r.packets.Dial(ctx, "pn", gateway, address, 50000)
		if err != nil {
			continue
		}
		c := tls.Client(raw, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
		there := c.HandshakeContext(ctx) == nil && c.ConnectionState().PeerCertificates[0].Subject.CommonName == "maintenance-service.talos.dev"
		_ = c.Close()
		if there {
			return nil
		}
	}
}

// A real node reaches maintenance mode, is gone when its power is cut, and comes back.
func TestARealNodeInMaintenance(t *testing.T) {
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		t.Run(version, func(t *testing.T) { maintained(t, version) })
	}
}

func maintained(t *testing.T, version string) {
	needRealNodes(t)
	r, err := newRegion(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if programs, _ := find(); metal.Runs(programs, version) != nil {
		t.Skip(metal.Runs(programs, version))
	}
	r.machine.Volumes[0].Image.Version = version
	t.Cleanup(func() { _ = r.farm.Close() })
	for range 2 {
		r.farm.PowerOn(r.machine)
		if err := r.maintenance(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.farm.PowerOff(r.machine.ServerID)
		if c, err := r.packets.Dial(t.Context(), "pn", gateway, address, 50000); err == nil {
			_ = c.Close()
			t.Fatal("a machine without power answers")
		}
	}
}

// A killed region ends every process of its nodes, and the next region removes their
// control groups.
func TestAKilledRegionLeavesNothing(t *testing.T) {
	needRealNodes(t)
	cmd := exec.Command(os.Args[0], regionCommand, t.TempDir())
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	said, err := bufio.NewReader(out).ReadString('\n')
	if said != "<nil>\n" {
		t.Errorf("the region said %q: %v", said, err)
	}
	id := fmt.Sprintf("bastide-test-%d", cmd.Process.Pid)
	if n := len(processes(t, id)); n < 2 {
		t.Errorf("a node in maintenance has %d processes, want Talos and containerd at least", n)
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	for len(processes(t, id)) > 0 {
		<-time.After(10 * time.Millisecond) // until the test's own deadline
	}
	if len(groups(t, id)) == 0 {
		t.Fatal("no control group is left: the test looks in the wrong place")
	}
	for len(groups(t, id)) > 0 { // the kernel may need a moment, and then one more region
		next, err := newRegion(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		_ = next.farm.Close()
	}
}

// groups are the control groups of a machine.
func groups(t *testing.T, name string) (out []string) {
	err := filepath.WalkDir("/sys/fs/cgroup", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasPrefix(filepath.Base(path), name) {
			out = append(out, path)
		}
		if errors.Is(err, fs.ErrNotExist) { // others end their groups meanwhile
			return nil
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// processes are those in a control group and in the groups below it.
func processes(t *testing.T, group string) (out []string) {
	all, err := filepath.Glob("/proc/[0-9]*/cgroup")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range all {
		if raw, err := os.ReadFile(file); err == nil && strings.Contains(string(raw), "/"+group) {
			out = append(out, filepath.Base(filepath.Dir(file)))
		}
	}
	return out
}
