package session

import (
	"time"

	"bastide/internal/vault"
)

func (s *Session) newUser() *vault.User {
	u := &vault.User{File: s.Vault(), People: s.Estate.People,
		Keys: vault.Keys{IdentityFile: s.Getenv(vault.IdentityVariable), Notice: s.config.Notice}}
	if s.config.Ask != nil {
		u.Keys.Prompt = func(label string) (vault.Secret, error) {
			text, err := s.config.Ask(label)
			return vault.NewSecret(string(text)), err
		}
	}
	return u
}

// KnownHosts is the file of the bastion's host key.
func (s *Session) KnownHosts() string { return s.knownHosts() }

// Credentials are those that the user's age key opens. They are nil for a user who can open the bundle, and in a file
// that has only admins.
func (s *Session) Credentials() (c *vault.Credentials, err error) {
	switch {
	case s.Pod() != nil:
		c, err = s.Pod().Credentials()
	case len(s.Estate.Members()) > 0 && s.bundle.Load() == nil:
		_, c, err = s.user().Open(time.Now())
	}
	if c != nil {
		for _, secret := range c.Secrets() {
			s.learn(secret)
		}
	}
	return c, err
}

// JournalUnsealer opens journals with the user's age key. It refuses people who are neither admins nor operators.
func (s *Session) JournalUnsealer() (vault.Unsealer, error) {
	if member, _ := s.Credentials(); member != nil { // Bundle reports the error too
		return s.user().JournalUnsealer(time.Now())
	}
	bundle, err := s.Bundle()
	if err != nil {
		return nil, err
	}
	return bundle.Unseal, nil
}

// Person is the user's name in the file. It is empty if people does not have their age key, or that cannot be read.
func (s *Session) Person() string {
	if len(s.Estate.People) == 0 {
		return ""
	}
	if c, err := s.Credentials(); c != nil {
		return c.Name
	} else if err == nil {
		if b, err := s.Bundle(); err == nil {
			return b.Person()
		}
	}
	return ""
}
