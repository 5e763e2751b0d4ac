//go:build soak

package door

import (
	"bufio"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
)

// nobody is the user and group of sshd if the test runs as root. As root, sshd would need a folder in /run.
const nobody = 65534

// jumpHost is the configuration of a server that only forwards. All limits have OpenSSH's defaults.
const jumpHost = `PidFile none
LogLevel DEBUG1
StrictModes no
PasswordAuthentication no
KbdInteractiveAuthentication no
AllowTcpForwarding local
AllowStreamLocalForwarding no
AllowAgentForwarding no
PermitOpen 127.0.0.1:*
PermitTTY no
ForceCommand /bin/false
`

// sshd is OpenSSH's server on a port of loopback. Its one user exists only in a file that nss_wrapper reads.
type sshd struct {
	t        *testing.T
	dir      string
	uid, gid int
	address  netip.AddrPort
	settings []string // come before jumpHost, and so replace its lines
	hostKeys []string // names of files in dir
	listener *exec.Cmd
	log      *serverLog
}

// needOpenSSH returns the paths of sshd and nss_wrapper, or skips the test.
func needOpenSSH(t *testing.T) (server, wrapper string) {
	t.Helper()
	server, err := exec.LookPath("sshd")
	if err != nil {
		server, err = exec.LookPath("/usr/sbin/sshd") // not in the PATH of an ordinary user
	}
	if err != nil {
		t.Skip("it needs sshd, of the package openssh-server")
	}

	found, err := filepath.Glob("/usr/lib/*/libnss_wrapper.so")
	if err != nil || len(found) == 0 {
		t.Skip("it needs libnss_wrapper.so, of the package libnss-wrapper")
	}
	return server, found[0]
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shortDir makes a folder whose path fits a socket, and whose parent another user can enter.
func shortDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "sshd")
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	return dir
}

// keygen runs ssh-keygen and returns the public key.
func keygen(t *testing.T, file string, args ...string) ssh.PublicKey {
	t.Helper()
	args = append([]string{"-q", "-N", "", "-f", file}, args...)
	if out, err := exec.Command("ssh-keygen", args...).CombinedOutput(); err != nil {
		t.Fatalf("ssh-keygen: %v: %s", err, out)
	}

	text, err := os.ReadFile(file + ".pub")
	must(t, err)
	public, _, _, _, err := ssh.ParseAuthorizedKey(text)
	must(t, err)
	return public
}

// startSSHD starts a server with an ed25519 host key. It knows no user's key yet.
func startSSHD(t *testing.T, settings ...string) *sshd {
	t.Helper()
	s := &sshd{t: t, dir: shortDir(t), uid: os.Getuid(), gid: os.Getgid(), settings: settings}
	if s.uid == 0 {
		s.uid, s.gid = nobody, nobody
	}
	must(t, os.Chown(s.dir, s.uid, s.gid))
	s.write("passwd", fmt.Sprintf("%s:x:%d:%d::%s:/bin/false\n", User, s.uid, s.gid, s.dir))
	s.write("group", fmt.Sprintf("%s:x:%d:\n", User, s.gid))

	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	s.address = netip.MustParseAddrPort(free.Addr().String())
	must(t, free.Close())

	s.addHostKey("ed25519")
	t.Cleanup(s.stop)
	s.restart()
	return s
}

func (s *sshd) path(name string) string { return filepath.Join(s.dir, name) }

func (s *sshd) write(name, text string) {
	must(s.t, os.WriteFile(s.path(name), []byte(text), 0o600))
	must(s.t, os.Chown(s.path(name), s.uid, s.gid))
}

// addHostKey makes a new key, which the server has from its next start.
func (s *sshd) addHostKey(kind string) ssh.PublicKey {
	name := fmt.Sprintf("host-%s-%d", kind, time.Now().UnixNano())
	public := keygen(s.t, s.path(name), "-t", kind)
	must(s.t, os.Chown(s.path(name), s.uid, s.gid))
	s.hostKeys = append(s.hostKeys, name)
	return public
}

// admit makes this key the only one that may log in.
func (s *sshd) admit(key ssh.PublicKey) {
	s.write("authorized_keys", string(ssh.MarshalAuthorizedKey(key)))
}

// restart replaces the process that listens. Connections have their own processes, and go on.
func (s *sshd) restart() {
	s.stop()
	lines := append([]string{"ListenAddress " + s.address.String(), "AuthorizedKeysFile " + s.path("authorized_keys")},
		s.settings...)
	for _, name := range s.hostKeys {
		lines = append(lines, "HostKey "+s.path(name))
	}
	s.write("config", strings.Join(append(lines, jumpHost), "\n"))

	server, wrapper := needOpenSSH(s.t)
	cmd := exec.Command(server, "-D", "-e", "-f", s.path("config"))
	cmd.Env = []string{
		"LD_PRELOAD=" + wrapper, "NSS_WRAPPER_PASSWD=" + s.path("passwd"), "NSS_WRAPPER_GROUP=" + s.path("group"),
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{}
	endWithParent(cmd.SysProcAttr)
	if s.uid != os.Getuid() {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}

	s.log = startLogged(s.t, cmd)
	s.listener = cmd
	s.log.await("Server listening on", 1)
}

// stop ends the process that listens.
func (s *sshd) stop() {
	if s.listener != nil {
		end(s.listener)
		s.listener = nil
	}
}

func end(cmd *exec.Cmd) {
	_ = cmd.Process.Signal(syscall.SIGTERM) // it may have ended already
	_ = cmd.Wait()                          // reports the signal
}

// session returns the process that serves the first login since the last start.
func (s *sshd) session() *os.Process {
	pid, err := strconv.Atoi(s.log.await("User child is on pid ", 1))
	must(s.t, err)
	process, err := os.FindProcess(pid)
	must(s.t, err)
	return process
}

// config returns the configuration of a door with a new key, which the server admits.
func (s *sshd) config() Config {
	key := newKey(s.t)
	s.admit(key.PublicKey())
	return Config{
		Gateway: s.address, GatewayID: "11111111-2222-4333-8444-555555555555",
		Network:    netip.MustParsePrefix("127.0.0.1/32"),
		KnownHosts: filepath.Join(s.t.TempDir(), "known_hosts"),
		Signers:    func() ([]ssh.Signer, error) { return []ssh.Signer{key}, nil },
	}
}

// serverLog is the output of a program and its children.
type serverLog struct {
	t       *testing.T
	changed *sync.Cond
	lines   []string
	ended   bool
}

// startLogged starts a program and collects its output.
func startLogged(t *testing.T, cmd *exec.Cmd) *serverLog {
	t.Helper()
	r, w, err := os.Pipe()
	must(t, err)
	cmd.Stdout, cmd.Stderr = w, w
	must(t, cmd.Start())
	must(t, w.Close())

	l := &serverLog{t: t, changed: sync.NewCond(new(sync.Mutex))}
	go func() {
		defer func() { _ = r.Close() }()
		for lines := bufio.NewScanner(r); lines.Scan(); {
			l.change(func() { l.lines = append(l.lines, lines.Text()) })
		}
		l.change(func() { l.ended = true })
	}()
	return l
}

func (l *serverLog) change(do func()) {
	l.changed.L.Lock()
	defer l.changed.L.Unlock()
	do()
	l.changed.Broadcast()
}

// await waits for the nth line that contains text, and returns the rest of that line.
func (l *serverLog) await(text string, nth int) string {
	l.t.Helper()
	l.changed.L.Lock()
	defer l.changed.L.Unlock()

	for i := 0; ; i++ {
		for i == len(l.lines) && !l.ended {
			l.changed.Wait()
		}
		if i == len(l.lines) {
			l.t.Fatalf("the program ended before it said %q:\n%s", text, strings.Join(l.lines, "\n"))
		}

		if _, rest, found := strings.Cut(l.lines[i], text); found {
			nth--
			if nth == 0 {
				return rest
			}
		}
	}
}
