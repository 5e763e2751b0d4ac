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

// KnownHosts returns the path of the file with the bastion's host key.
func (s *Session) KnownHosts() string { return s.knownHosts() }

// Credentials returns the credentials that the user's age key opens. They are nil for a user who can open the bundle,
// and if the file lists only admins.
func (s *Session) Credentials() (c *vault.Credentials, err error) {
	switch {
	case s.Pod() != nil:
		c, err = s.Pod().Credentials()
	case len(s.Estate.Members()) > 0 && s.bundle.Load() == nil:
		_, c, err = s.user().Open(time.Now())
	}

	// Every secret that was read has to be masked, even after an error.
	if c != nil {
		for _, secret := range c.Secrets() {
			s.learn(secret)
		}
	}
	return c, err
}

// JournalDecrypter opens journals with the user's age key. It refuses people who are neither admins nor operators.
func (s *Session) JournalDecrypter() (vault.Decrypter, error) {
	if member, _ := s.Credentials(); member != nil { // Bundle reports the error too
		return s.user().JournalDecrypter(time.Now())
	}

	bundle, err := s.Bundle()
	if err != nil {
		return nil, err
	}
	return bundle.Decrypt, nil
}

// Person returns the user's name in the file. It is empty if people does not list their age key, or if that key cannot
// be read.
func (s *Session) Person() string {
	if len(s.Estate.People) == 0 {
		return ""
	}

	c, err := s.Credentials()
	// Credentials that were read give the name, even if they come with an error.
	if c != nil {
		return c.Name
	}
	if err != nil {
		return ""
	}

	bundle, err := s.Bundle()
	if err != nil {
		return ""
	}
	return bundle.Person()
}
