package session

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/scaleway"
)

// knock is a door that began to open while Scaleway was read: SSH needs five round trips before it asks for a key.
// Keys that need a passphrase or a touch wait until Door has made its checks.
type knock struct {
	config  door.Config
	began   time.Time
	keys    *door.Keys // nil if there are none
	signers chan func() ([]ssh.Signer, error)
	used    bool          // by enter
	done    chan struct{} // closed when the following are set
	opened  *door.Door
	err     error
}

// knockFor is how long a knock is of use. Later, a new opening has more of its time limit left.
const knockFor = 2 * time.Second

// headStart returns the context for a survey's inventory. When that sees the bastion, the door begins to open and the
// keys of the add-ons are read. stop ends what was not used.
func (s *Session) headStart(ctx context.Context) (_ context.Context, stop func()) {
	if there, err := s.Vault().Exists(); err != nil || !there {
		return ctx, func() {}
	}
	life, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	var once sync.Once
	var k *knock
	seen := func(gateway string, at netip.AddrPort) {
		once.Do(func() {
			if e := s.meant(); e.FlannelAddons == nil {
				for program, name := range e.KeySecrets() {
					running.Go(func() { _, _ = s.Key(life, program, name) }) // the add-ons ask again, and get the error
				}
			}
			if k = s.newKnock(gateway, at); k != nil {
				running.Go(func() { k.open(life) })
			}
		})
	}
	return scaleway.OnBastion(ctx, seen), func() {
		cancel()
		running.Wait()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.knock = nil
		if k != nil && !k.used && k.opened != nil {
			_ = k.opened.Close()
		}
	}
}

func (s *Session) knownHosts() string { return filepath.Join(s.Estate.Dir, ".bastide", "known_hosts") }

// newKnock is nil if the door is open. A first contact is left to a survey that needs the nodes.
func (s *Session) newKnock(gateway string, at netip.AddrPort) *knock {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := os.Stat(s.knownHosts()); err != nil || s.opened != nil || s.Estate.Public() {
		return nil
	}
	s.knock = &knock{began: time.Now(), signers: make(chan func() ([]ssh.Signer, error), 1), done: make(chan struct{}),
		config: door.Config{Gateway: at, GatewayID: gateway, Network: s.Estate.Network.CIDR.Prefix, KnownHosts: s.knownHosts(), Notice: s.config.Notice}}
	if s.Getenv(door.IdentityVariable) == "" || s.config.Ask == nil { // to read that key can take its passphrase
		_ = s.findKeys() // Door gets the error itself
	}
	s.knock.keys = s.sshKeys
	return s.knock
}

func (k *knock) open(life context.Context) {
	defer close(k.done)
	given := sync.OnceValue(func() func() ([]ssh.Signer, error) {
		if k.keys != nil && k.keys.Silent() {
			return k.keys.Signers
		}
		select {
		case signers := <-k.signers:
			return signers
		case <-life.Done():
			return func() ([]ssh.Signer, error) { return nil, life.Err() }
		}
	})
	config := k.config
	config.Signers = func() ([]ssh.Signer, error) { return given()() }
	k.opened, k.err = openDoor(life, config)
}

// enter is openDoor. It completes the knock, if that is of the same door. The caller holds mu.
func (s *Session) enter(ctx context.Context, config door.Config) (*door.Door, error) {
	k := s.knock
	s.knock = nil
	if k == nil || config.Fresh || k.config.Gateway != config.Gateway || k.config.GatewayID != config.GatewayID || time.Since(k.began) > knockFor {
		return openDoor(ctx, config)
	}
	k.used = true
	k.signers <- config.Signers
	<-k.done // it ends with the survey, as ctx does
	return k.opened, k.err
}
