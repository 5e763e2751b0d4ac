package rescue

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// PortVariable is the environment variable for another SSH port than 22.
const PortVariable = "BASTIDE_RESCUE_PORT"

// forLogin limits one login.
const forLogin = 30 * time.Second

// Limits are how long a rescue system may take. Zero fields take their defaults.
type Limits struct {
	Boot  time.Duration // until it answers; 20 minutes, minutes are usual
	Keys  time.Duration // until it knows the SSH keys; 2 minutes
	Pause time.Duration // between two tries; 3 seconds
}

// Target is a rescue system that boots.
type Target struct {
	Address netip.Addr
	Login   blueprint.RescueLogin
	// Ask reads the login again if it has no password when one is needed. It may be nil.
	Ask       func(context.Context) (blueprint.RescueLogin, error)
	Signers   func() ([]ssh.Signer, error) // the user's SSH keys
	LookupEnv func(string) (string, bool)
	Limits    Limits
}

// errHostKey means that the host key changed within one boot, so another machine answers at the address.
var errHostKey = errors.New("its SSH host key changed although it did not boot")

// noLoginError is a blueprint.ErrNoRescue with its reason.
type noLoginError struct{ error }

func (e noLoginError) Unwrap() []error { return []error{e.error, blueprint.ErrNoRescue} }

func sshPort(lookup func(string) (string, bool)) (uint16, error) {
	text, _ := lookup(PortVariable)
	port, err := strconv.ParseUint(cmp.Or(text, "22"), 10, 16)
	if err != nil {
		return 0,
			outcome.Refuse("the rescue system cannot be reached", text+" is not a port", "correct "+PortVariable+" or unset it")
	}
	return uint16(port), nil
}

// Open waits until a rescue system lets bastide in and become root. The error is blueprint.ErrNoRescue if the
// system stays silent, or takes neither a key nor the password.
func Open(ctx context.Context, t Target) (*System, error) {
	port, err := sshPort(t.LookupEnv)
	if err != nil {
		return nil, err
	}
	s := &System{target: t, address: netip.AddrPortFrom(t.Address, port)}
	l := Limits{Boot: cmp.Or(t.Limits.Boot, 20*time.Minute), Keys: cmp.Or(t.Limits.Keys, 2*time.Minute),
		Pause: cmp.Or(t.Limits.Pause, 3*time.Second)}
	if err := s.waitForLogin(ctx, l); err != nil {
		return nil, fmt.Errorf("the rescue system at %s does not let bastide in: %w", s.address, err)
	}
	if _, err = s.Root(ctx, "true", nil); commandFailed(err) {
		if !s.hasPassword(ctx) {
			return nil, fmt.Errorf("sudo fails in the rescue system, and Scaleway tells no password for it: %w", err)
		}
		s.SudoAsks = true
		_, err = s.Root(ctx, "true", nil)
	}
	if err != nil {
		return nil, fmt.Errorf("bastide cannot become root in the rescue system: %w", err)
	}
	return s, nil
}

func (s *System) hasPassword(ctx context.Context) bool {
	if t := &s.target; t.Login.Password == "" && t.Ask != nil {
		if login, err := t.Ask(ctx); err == nil {
			t.Login = login
		}
	}
	return s.target.Login.Password != ""
}

// waitForLogin waits until the system lets bastide in.
func (s *System) waitForLogin(ctx context.Context, l Limits) error {
	begun := time.Now()
	var refused time.Time
	for {
		s.ByPassword = false
		_, hangUp, err := s.connect(ctx)
		if errors.Is(err, door.ErrNotAccepted) && s.hasPassword(ctx) {
			s.ByPassword = true // on a new connection: a server hangs up after six wrong keys
			if _, hangUp, err = s.connect(ctx); errors.Is(err, door.ErrNotAccepted) {
				err = fmt.Errorf("%w, nor the password", door.ErrNotAccepted)
			}
		}
		switch {
		case err == nil:
			hangUp()
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, door.ErrNotAccepted):
			if refused = cmp.Or(refused, time.Now()); time.Since(refused) > l.Keys {
				return noLoginError{err}
			}
		case time.Since(begun) > l.Boot:
			return noLoginError{fmt.Errorf("it did not answer within %s: %w", l.Boot, err)}
		default:
			refused = time.Time{} // that was the system before the reboot
		}
		_ = poll.Sleep(ctx, l.Pause)
	}
}

// withAuth gives a connection the user's keys, or the password.
func (s *System) withAuth(config *ssh.ClientConfig) *ssh.ClientConfig {
	if !s.ByPassword {
		door.Offer(config, s.target.Signers)
		return config
	}
	password := s.target.Login.Password
	config.Auth = []ssh.AuthMethod{ssh.Password(password),
		ssh.KeyboardInteractive(func(_, _ string, questions []string, _ []bool) ([]string, error) {
			return slices.Repeat([]string{password}, len(questions)), nil
		})}
	return config
}

// connect logs in. The connection ends with ctx. Only a host that lets bastide in is remembered: an installed
// system may still answer for a moment after the reboot was sent.
func (s *System) connect(ctx context.Context) (*ssh.Client, func(), error) {
	dialing, cancel := context.WithTimeout(ctx, forLogin)
	defer cancel()
	raw, err := (&net.Dialer{}).DialContext(dialing, "tcp", s.address.String())
	if err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	late := context.AfterFunc(dialing, func() { _ = raw.Close() })
	known := s.host
	shown := make(chan ssh.PublicKey, 1)
	conn, channels, requests, err := ssh.NewClientConn(raw, s.address.String(), s.withAuth(&ssh.ClientConfig{
		User: s.target.Login.User, ClientVersion: "SSH-2.0-bastide",
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			if known == nil {
				known = key
				shown <- key
			}
			if !bytes.Equal(known.Marshal(), key.Marshal()) {
				return fmt.Errorf("%w: it was %s and is %s", errHostKey, ssh.FingerprintSHA256(known), ssh.FingerprintSHA256(key))
			}
			return nil
		}}))
	if !late() && err == nil {
		err = context.Cause(dialing)
	}
	if err != nil {
		stop()
		_ = raw.Close()
		return nil, nil, door.NotAccepted(err)
	}
	if s.host == nil {
		s.host = <-shown
	}
	client := ssh.NewClient(conn, channels, requests)
	return client, func() { stop(); _ = client.Close() }, nil
}
