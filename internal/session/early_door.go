package session

import (
	"context"
	"os"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway/api"
	"bastide/internal/secretref"
)

// earlyDoor is a door that begins to open while Scaleway is still read, because SSH needs five round trips before it
// asks for a key. It leads to the last known bastion, and is used only if Scaleway still reports that one. A stranger
// at the old address lacks the host key, so it is offered no key. Keys that need a passphrase or a touch wait until
// Door has made its checks.
type earlyDoor struct {
	config  door.Config
	began   time.Time
	keys    *door.Keys // nil if there are none
	signers chan func() ([]ssh.Signer, error)
	used    bool // by enter
	opening *once.Task[error]
	opened  *door.Door // set when the opening has ended
}

// earlyDoorLife is how long an early door may be taken over. After that, too much of its time limit has passed.
const earlyDoorLife = 2 * time.Second

// headStartTimeout limits the readings of secrets that begin together with the inventory.
const headStartTimeout = 1500 * time.Millisecond

// headStart begins the work that needs no inventory, if this machine has reached the cluster before: the door begins to
// open, and secrets are read. stop ends the work that was not used.
func (s *Session) headStart(ctx context.Context) (stop func()) {
	if hasBundle, err := s.Vault().Exists(); err != nil || !hasBundle {
		return func() {}
	}

	early := s.beginEarlyDoor(ctx)

	// An outage is left to the later readings, which know how long each command waits for it.
	var running sync.WaitGroup
	brief, cancel := context.WithTimeout(ctx, headStartTimeout)
	if s.expectsCluster(ctx) {
		for program, name := range s.Estate.KeySecrets() {
			running.Go(func() { _, _ = s.Key(brief, program, name) }) // the add-ons ask again, and get the error
		}
		running.Go(s.Values.ReadAhead(brief, func() []string { return secretref.UsesOf(s.Estate).Names() }))
	}

	return func() {
		cancel()
		running.Wait()
		if early == nil {
			return
		}

		early.opening.Stop()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.early = nil
		if !early.used && early.opened != nil {
			_ = early.opened.Close()
		}
	}
}

// expectsCluster reports whether this machine has reached the cluster before, so that its secrets are worth reading
// before the inventory says that it exists.
func (s *Session) expectsCluster(ctx context.Context) bool {
	if _, err := os.Stat(s.knownHosts()); err != nil || s.Wrote() || s.Pod() != nil {
		return false
	}

	_, err := s.Cloud(ctx)
	return err == nil
}

// beginEarlyDoor opens an early door. It returns nil if the door is already open, and before the first contact with a
// bastion, which is left to a survey that needs the nodes.
func (s *Session) beginEarlyDoor(ctx context.Context) *earlyDoor {
	s.mu.Lock()
	defer s.mu.Unlock()

	last, known := door.LastBastion(s.knownHosts())
	if !known || s.opened != nil || s.Estate.Public() {
		return nil
	}
	if !last.Address.Addr().IsLoopback() && api.NamesAnAPI(s.config.LookupEnv) {
		return nil // a command in a simulated region must not contact a real bastion
	}
	if s.Estate.ShutsDoor() { // the bastion has to be opened first
		return nil
	}

	s.early = &earlyDoor{
		began:   time.Now(),
		signers: make(chan func() ([]ssh.Signer, error), 1),
		config: door.Config{
			Gateway:    last.Address,
			GatewayID:  last.GatewayID,
			Network:    s.Estate.Network.CIDR.Prefix,
			KnownHosts: s.knownHosts(),
			OnlyKnown:  true,
			Notice:     s.config.Notice,
			Knock:      s.knock,
			Losses:     &s.Interruptions,
		},
	}

	if s.Getenv(door.IdentityVariable) == "" || s.config.Ask == nil { // reading that key may ask for its passphrase
		_ = s.findKeys() // Door gets the error itself
	}

	s.early.keys = s.sshKeys
	s.early.opening = once.Go(ctx, s.early.open)
	return s.early
}

// open connects to the bastion. If the SSH keys need the user's help, it waits until enter provides them.
func (early *earlyDoor) open(life context.Context) (err error) {
	awaitSigners := once.Value(func() func() ([]ssh.Signer, error) {
		if early.keys != nil && early.keys.Silent() {
			return early.keys.Signers
		}
		select {
		case signers := <-early.signers:
			return signers
		case <-life.Done():
			return func() ([]ssh.Signer, error) { return nil, life.Err() }
		}
	})

	config := early.config
	config.Signers = func() ([]ssh.Signer, error) {
		signers := awaitSigners()
		return signers()
	}
	early.opened, err = openDoor(life, config)
	return err
}

// enter takes over the early door if that leads to the same bastion, and otherwise opens one. The caller holds mu.
func (s *Session) enter(ctx context.Context, config door.Config) (*door.Door, error) {
	early := s.early
	s.early = nil
	if early == nil {
		return openDoor(ctx, config)
	}

	sameBastion := early.config.Gateway == config.Gateway && early.config.GatewayID == config.GatewayID
	if !sameBastion || config.Fresh || time.Since(early.began) > earlyDoorLife {
		early.opening.Cancel()
		return openDoor(ctx, config)
	}

	early.used = true
	early.signers <- config.Signers
	err := early.opening.Wait() // it ends with the survey, as ctx does
	return early.opened, err
}
