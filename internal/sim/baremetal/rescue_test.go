//go:build cluster || soak

package baremetal_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/crypto/ssh"

	"bastide/internal/sim/baremetal"
	"bastide/internal/sim/hardware"
)

// lab is a server with two disks, and a key that may log in to its rescue system.
type lab struct {
	*testing.T
	all    *baremetal.Machines
	server hardware.Metal
	key    ssh.Signer
	dir    string
}

func newLab(t *testing.T) *lab {
	l := &lab{T: t, dir: t.TempDir()}
	l.all = baremetal.New(baremetal.Options{Dir: l.dir})
	t.Cleanup(func() { _ = l.all.Close() })
	l.server = hardware.Metal{Machine: hardware.Machine{ServerID: "a", Name: "edge-01"},
		Disks: []hardware.MetalDisk{{Device: "sda", Kind: "SSD", SizeBytes: diskSize}, {Device: "sdb", Kind: "HDD", SizeBytes: 1 << 20}}}
	l.rescue()
	return l
}

// rescue boots the server into its rescue system, at a random address, because tests run at
// the same time.
func (l *lab) rescue() {
	l.Helper()
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err == nil {
		l.key, err = ssh.NewSignerFromKey(private)
	}
	if err != nil {
		l.Fatal(err)
	}
	address := [4]byte{127, 52}
	_, _ = rand.Read(address[2:])
	l.server.PublicIPs = []netip.Addr{netip.AddrFrom4(address)}
	l.server.Rescue = &hardware.Rescue{User: "rescue", Password: "open sesame", FreeSudo: true,
		AuthorizedKeys: []string{string(ssh.MarshalAuthorizedKey(l.key.PublicKey()))}}
	l.all.PowerOn(l.server)
}

// login returns a connection and the host key of the rescue system.
func (l *lab) login(user string, how ssh.AuthMethod) (*ssh.Client, string, error) {
	var host string
	c := &ssh.ClientConfig{User: user, Auth: []ssh.AuthMethod{how}, HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
		host = ssh.FingerprintSHA256(key)
		return nil
	}}
	client, err := ssh.Dial("tcp", fmt.Sprintf("%s:%d", l.server.PublicIPs[0], baremetal.SSHPort()), c)
	return client, host, err
}

// run runs a command that has to end with a status, and returns what it printed.
func (l *lab) run(status int, command string) string {
	l.Helper()
	client, _, err := l.login("rescue", ssh.PublicKeys(l.key))
	if err != nil {
		l.Fatal(err)
	}
	defer client.Close()
	session, err := client.NewSession()
	if err != nil {
		l.Fatal(err)
	}
	out, err := session.CombinedOutput(command)
	got := 0
	var exit *ssh.ExitError
	if errors.As(err, &exit) {
		got = exit.ExitStatus()
	} else if err != nil {
		l.Fatalf("%s: %v\n%s", command, err, out)
	}
	if got != status {
		l.Errorf("%s: status %d, want %d\n%s", command, got, status, out)
	}
	return string(out)
}

// An image streams to a disk, is read back, and survives a boot. What was in memory does not.
func TestWriteADisk(t *testing.T) {
	l := newLab(t)
	var list struct {
		Disks []struct {
			Path, Type, Tran string
			Size             int64
		} `json:"blockdevices"`
	}
	if err := json.Unmarshal([]byte(l.run(0, "lsblk -J -b -o PATH,SIZE,TYPE,TRAN")), &list); err != nil {
		t.Fatal(err)
	}
	if d := list.Disks; len(d) != 2 || d[0].Path != "/dev/sda" || d[0].Size != diskSize || d[0].Tran != "sata" || d[0].Type != "disk" {
		t.Fatalf("%+v", d)
	}
	image := make([]byte, 12<<20+512) // with a long hole
	_, _ = rand.Read(image[:1<<20])
	_, _ = rand.Read(image[11<<20:])
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		z, err := zstd.NewWriter(w)
		if err == nil {
			_, err = z.Write(image)
			err = errors.Join(err, z.Close())
		}
		if err != nil {
			t.Error(err)
		}
	}))
	defer web.Close()
	l.run(0, "head -c 5000000 /dev/zero | tr '\\000' x | sudo dd of=/dev/sda seek=1 bs=2M iflag=fullblock status=none; sudo blkdiscard /dev/sda && echo left > /tmp/note")
	l.run(0, fmt.Sprintf("set -euo pipefail; curl -fsS %s/disk.zst | zstd -dc | sudo dd of=/dev/sda bs=4M iflag=fullblock conv=sparse,fsync status=none", web.URL))
	want := fmt.Sprintf("%x", sha256.Sum256(image))
	read := fmt.Sprintf("sudo head -c %d /dev/sda | sha256sum", len(image))
	if got := l.run(0, read); !strings.HasPrefix(got, want) {
		t.Errorf("the disk has %s, want %s", got, want)
	}
	if info, err := os.Stat(filepath.Join(l.dir, "baremetal", "a", "disks", "sda")); err != nil || info.Size() != diskSize {
		t.Errorf("%v, %v", info, err)
	}
	_, before, err := l.login("rescue", ssh.PublicKeys(l.key))
	if err != nil {
		t.Fatal(err)
	}
	l.all.PowerOn(l.server)
	_, after, err := l.login("rescue", ssh.PublicKeys(l.key))
	if err != nil || before == after {
		t.Errorf("the host key is the same after a boot: %s, %v", after, err)
	}
	if got := l.run(0, read); !strings.HasPrefix(got, want) {
		t.Errorf("after a boot the disk has %s", got)
	}
	l.run(1, "cat /tmp/note")
}

// Commands reach the server's disks and memory, and nothing of this machine.
func TestRescueKeepsToItself(t *testing.T) {
	l := newLab(t)
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("of the host"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		status        int
		command, says string
	}{
		{1, "cat " + secret, "No such file"},
		{1, "cat < " + secret, "no such file"},
		{1, "cat ../../../../../../.." + secret, "only absolute paths"},
		{1, "cat /tmp/../../../../../../.." + secret, "No such file"},
		{1, "sudo dd if=/dev/zero of=/dev/vda count=1", "No such file"},
		{1, "dd if=/dev/zero of=/dev/sda count=1", "Permission denied"},
		{1, "echo x > /dev/sda", "permission denied"},
		{1, "sudo zstd -f -o /dev/sda /dev/null", "only dd"},
		{1, "sudo dd if=/dev/zero of=/dev/sdb bs=1M count=2 status=none", "No space left"},
		{1, "sudo blkdiscard /dev/sdb", "not supported"},
		{1, "echo " + secret + " > /tmp/names; xz -dc --files=/tmp/names", "does not have the option"},
		{1, "curl -K /tmp/names", "does not have the option"},
		{127, "python3 -c 1", "command not found"},
		{127, "sudo rm -rf /", "command not found"},
		{7, "sudo sh -c 'exit 7'", ""},
		{3, "x=$(echo 3); exit $x", ""},
		{0, "echo kept > /tmp/f && cat /tmp/f", "kept"},
	} {
		if out := l.run(c.status, c.command); !strings.Contains(out, c.says) || strings.Contains(out, "of the host") {
			t.Errorf("%s says %q, want %q", c.command, out, c.says)
		}
	}
	if _, _, err := l.login("root", ssh.PublicKeys(l.key)); err == nil {
		t.Error("root may log in")
	}
	if _, _, err := l.login("rescue", ssh.Password("guess")); err == nil {
		t.Error("any password will do")
	}
	if _, _, err := l.login("rescue", ssh.Password("open sesame")); err != nil {
		t.Error(err)
	}
}

// A fault script changes the host key within a boot, and takes programs away.
func TestATroubledRescueSystem(t *testing.T) {
	l := newLab(t)
	l.server.Rescue.Impostor, l.server.Rescue.Lacks = true, []string{"zstd"}
	l.all.PowerOn(l.server)
	keys := map[string]bool{}
	for range 3 {
		c, key, err := l.login("rescue", ssh.PublicKeys(l.key))
		if err != nil {
			t.Fatal(err)
		}
		_ = c.Close()
		keys[key] = true
	}
	if len(keys) != 3 {
		t.Errorf("three connections saw %d host keys", len(keys))
	}
	l.run(127, "echo x | zstd -dc")
	l.run(1, "command -v zstd")
	l.run(0, "command -v sha256sum curl")
}

// A power cut ends commands, but a lost client does not.
func TestACommandOutlivesItsClient(t *testing.T) {
	l := newLab(t)
	asked, answer := make(chan struct{}), make(chan struct{})
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		close(asked)
		select {
		case <-answer:
			_, _ = io.WriteString(w, "late")
		case <-r.Context().Done():
		}
	}))
	defer web.Close()
	client, _, err := l.login("rescue", ssh.PublicKeys(l.key))
	if err != nil {
		t.Fatal(err)
	}
	session, err := client.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	if err := session.Start("curl -fsS " + web.URL + " | sudo dd of=/dev/sda status=none; echo > /tmp/done"); err != nil {
		t.Fatal(err)
	}
	<-asked
	_ = client.Close()
	close(answer)
	for !strings.Contains(l.run(0, "test -e /tmp/done && echo yes; true"), "yes") {
	}
	if got := l.run(0, "sudo head -c 4 /dev/sda"); got != "late" {
		t.Errorf("%q", got)
	}
}
