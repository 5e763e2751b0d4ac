package reach

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// Identity is who asks the nodes and Kubernetes: the secrets bundle, or a reader's credentials.
type Identity interface {
	TalosClient(now time.Time, lifetime time.Duration) (tls.Certificate, *x509.CertPool, error)
	KubernetesClient(now time.Time, lifetime time.Duration) (tls.Certificate, *x509.CertPool, error)
	Fingerprint() string
	Signed(leaf *x509.Certificate) bool
}

// Reader is a user without the secrets bundle.
type Reader struct {
	Identity
	// Base is an earlier version of the file, which the nodes are taken to have; optional.
	Base      *estate.Estate
	BaseGraph *blueprint.Graph

	// Token takes the place of a certificate for Kubernetes; optional.
	Token vault.Secret
	// WithoutTalos says that the reader can ask only Kubernetes.
	WithoutTalos bool
	// ClockAhead is how far this machine's clock is ahead of Scaleway's.
	ClockAhead time.Duration
}

// ErrReader says that Talos does not show something to a reader.
var ErrReader = errors.New("that needs an admin")

var errWithoutTalos = errors.New(
	"your credentials do not open Talos's API; that needs an admin, or `talos: true` in people")

// WithoutTalos says that the user can ask only Kubernetes.
func (c *Client) WithoutTalos() bool { return c.Reader != nil && c.Reader.WithoutTalos }

// User is who asks: the reader, or else the secrets bundle.
func (c *Client) User() Identity {
	if c.Reader != nil {
		return c.Reader
	}
	return c.Bundle
}
