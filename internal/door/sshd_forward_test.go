//go:build soak

package door

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// TestOpenSSHServer runs the door against OpenSSH's server, which shares no code with it.
func TestOpenSSHServer(t *testing.T) {
	needOpenSSH(t)

	t.Run("parallel connections", sshdCarriesParallelConnections)
	t.Run("new session keys", sshdRenewsSessionKeys)
	t.Run("half-close", sshdPassesHalfCloses)
	t.Run("refused and prohibited", sshdRefusesOrProhibits)
	t.Run("MaxStartups", sshdDropsLogins)
	t.Run("restart", sshdRestarts)
	t.Run("keepalives", sshdAnswersKeepalives)
	t.Run("keepalives of the server", sshdSendsKeepalives)
	t.Run("key types", sshdAcceptsKeyTypes)
	t.Run("many keys", sshdAcceptsTheLastOfManyKeys)
	t.Run("unknown keys", sshdRefusesUnknownKeys)
	t.Run("host key types", sshdHasSeveralHostKeys)
	t.Run("changed host key", sshdChangesItsHostKey)
}

func mustDial(t *testing.T, d *Door, address string) net.Conn {
	t.Helper()
	c, err := dial(t, d, address)
	must(t, err)
	return c
}

// transfer opens count connections, and then sends other data through each, all at once.
func transfer(t *testing.T, d *Door, count, size int) {
	t.Helper()
	target := echo(t)
	var opened, done sync.WaitGroup
	opened.Add(count)

	for i := range count {
		done.Go(func() {
			c, err := dial(t, d, target)
			opened.Done()
			opened.Wait()
			if err == nil {
				err = roundTrip(c, strings.Repeat(fmt.Sprintf("%7d ", i), size/8))
			}
			if err != nil {
				t.Errorf("connection %d: %v", i, err)
			}
		})
	}
	done.Wait()
}

// sshdCarriesParallelConnections goes far beyond MaxSessions, and then beyond a channel's window of 2 MiB.
func sshdCarriesParallelConnections(t *testing.T) {
	cfg := startSSHD(t).config()
	d := open(t, cfg)

	transfer(t, d, 200, 128<<10)
	transfer(t, d, 4, 8<<20)

	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.links) > usualLinks || d.cfg.Losses.Load() > 0 {
		t.Errorf("it has %d SSH connections and lost %d", len(d.links), d.cfg.Losses.Load())
	}
}

func sshdRenewsSessionKeys(t *testing.T) {
	s := startSSHD(t, "RekeyLimit 1M")
	transfer(t, open(t, s.config()), 8, 4<<20)
	s.log.await("SSH2_MSG_NEWKEYS received", 3)
}

// sshdPassesHalfCloses lets the client end its direction first, and then the target.
func sshdPassesHalfCloses(t *testing.T) {
	d := open(t, startSSHD(t).config())
	must(t, roundTrip(mustDial(t, d, echo(t)), "the answer comes after the end of the request"))

	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	defer func() { _ = l.Close() }()
	near := mustDial(t, d, l.Addr().String())
	far, err := l.AcceptTCP()
	must(t, err)
	defer func() { _ = far.Close() }()

	_, err = io.WriteString(far, "first")
	must(t, errors.Join(err, far.CloseWrite()))
	if got, err := io.ReadAll(near); string(got) != "first" || err != nil {
		t.Fatalf("the client read %q, %v", got, err)
	}

	_, err = io.WriteString(near, "second")
	must(t, errors.Join(err, near.Close()))
	if got, err := io.ReadAll(far); string(got) != "second" || err != nil {
		t.Errorf("the target read %q, %v", got, err)
	}
}

func wantFailure(t *testing.T, d *Door, address string, want Failure) {
	t.Helper()
	_, err := dial(t, d, address)
	if failed := (*DialError)(nil); !errors.As(err, &failed) || failed.Failure != want {
		t.Errorf("got %v, want %q", err, want)
	}
}

func sshdRefusesOrProhibits(t *testing.T) {
	permitted := parrot(t)
	other := parrot(t)
	holder, err := net.Dial("tcp", permitted) // its own port is taken, and nothing listens there
	must(t, err)
	defer func() { _ = holder.Close() }()
	closed := holder.LocalAddr().String()

	d := open(t, startSSHD(t, "PermitOpen "+permitted+" "+closed).config())
	wantFailure(t, d, closed, Refused)
	wantFailure(t, d, other, Prohibited)

	c := mustDial(t, d, permitted)
	wantFailure(t, d, other, Prohibited) // beside an open channel, it could also mean a full connection
	must(t, roundTrip(c, "not disturbed"))

	wantFailure(t, open(t, startSSHD(t, "AllowTcpForwarding no").config()), permitted, Prohibited)
}

// sshdDropsLogins takes the only place for a login, and frees it when the server has dropped the door.
func sshdDropsLogins(t *testing.T) {
	s := startSSHD(t, "MaxStartups 1")
	idle, err := net.Dial("tcp", s.address.String())
	must(t, err)
	defer func() { _ = idle.Close() }()
	s.log.await("Connection from", 1)

	cfg := s.config()
	opened := make(chan error, 1)
	go func() { opened <- openAndClose(t, cfg) }()
	s.log.await("past MaxStartups", 1)

	must(t, idle.Close())
	must(t, <-opened)
}

func openAndClose(t *testing.T, cfg Config) error {
	d, err := Open(t.Context(), cfg)
	if err != nil {
		return err
	}
	return d.Close()
}

func wantLost(t *testing.T, c net.Conn) {
	t.Helper()
	if _, err := io.ReadAll(c); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("reading from the lost connection gives %v, want an unexpected end", err)
	}
}

// sshdRestarts restarts the service, which keeps connections, and then ends them too, as a reboot does.
func sshdRestarts(t *testing.T) {
	s := startSSHD(t)
	target := parrot(t)
	var told notices
	knocks := make(chan struct{}, 100)
	cfg := s.config()
	cfg.Notice = told.add
	cfg.Knock = func() { knocks <- struct{}{} }
	d := open(t, cfg)
	kept := mustDial(t, d, target)
	lost := mustDial(t, d, target)
	session := s.session()

	s.restart()
	must(t, roundTrip(kept, "after a restart"))

	s.stop()
	must(t, session.Signal(syscall.SIGTERM))
	wantLost(t, lost)

	again := make(chan error, 1)
	go func() {
		c, err := dial(t, d, target)
		if err == nil {
			err = roundTrip(c, "after a reboot")
		}
		again <- err
	}()
	<-knocks // the loss
	<-knocks // a refused connection
	s.restart()
	must(t, <-again)

	must(t, d.Close()) // every notice has been given
	for _, want := range []string{"first contact", "lost the connection", "connected to the bastion again"} {
		if strings.Count(told.String(), want) != 1 {
			t.Errorf("want one message with %q:\n%s", want, told.String())
		}
	}
}

// sshdAnswersKeepalives keeps an idle connection, and loses it when its process is frozen.
func sshdAnswersKeepalives(t *testing.T) {
	s := startSSHD(t)
	target := parrot(t)
	cfg := s.config()
	cfg.KeepAlive = 2 * time.Second
	d := open(t, cfg)
	kept := mustDial(t, d, target)
	lost := mustDial(t, d, target)
	session := s.session()

	s.log.await("rtype keepalive@openssh.com", 3)
	must(t, roundTrip(kept, "after three keepalives"))

	must(t, session.Signal(syscall.SIGSTOP))
	defer func() { must(t, session.Kill()) }()
	wantLost(t, lost)
	must(t, roundTrip(mustDial(t, d, target), "on a new connection"))
}

// sshdSendsKeepalives asks on the connection, or on a channel if there is one. It hangs up without answers.
func sshdSendsKeepalives(t *testing.T) {
	s := startSSHD(t, "ClientAliveInterval 1")
	d := open(t, s.config())
	s.log.await("Got 82/", 2) // SSH_MSG_REQUEST_FAILURE

	c := mustDial(t, d, parrot(t))
	s.log.await("Got 100/", 2) // SSH_MSG_CHANNEL_FAILURE
	must(t, roundTrip(c, "still there"))
}
