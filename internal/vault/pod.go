package vault

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	clientconfig "github.com/siderolabs/talos/pkg/machinery/client/config"

	"bastide/internal/estate"
)

// PodCredentials are what Talos and Kubernetes give to the service accounts of a pod.
func PodCredentials(talosconfig, authorities, token []byte, now time.Time) (*Credentials, error) {
	config, err := clientconfig.FromBytes(talosconfig)
	if err != nil || config.Contexts[config.Context] == nil { // the error could quote the key
		return nil, errors.New("the pod's talosconfig is damaged")
	}
	own := config.Contexts[config.Context]
	c := &Credentials{Name: "the pod " + estate.MaintainPod, Role: estate.PersonReader,
		Token:      NewSecret(strings.TrimSpace(string(token))),
		talos:      pair{Certificate: own.Crt, Key: own.Key, Authorities: own.CA},
		kubernetes: pair{Authorities: base64.StdEncoding.EncodeToString(authorities)}}
	if err := c.check(); err != nil {
		return nil, fmt.Errorf("the pod's credentials cannot be used: %w", err)
	}
	if !now.Before(c.Expires) {
		return nil, errors.New("the pod's certificate for Talos has expired, and is renewed only while Kubernetes works")
	}
	return c, nil
}

// OfPod says that the credentials are a pod's, and not a person's.
func (c *Credentials) OfPod() bool { return c != nil && !c.Token.Empty() }

// anonymous is client for a pair that has only authorities.
func (p pair) anonymous() (tls.Certificate, *x509.CertPool, error) {
	pool := x509.NewCertPool()
	for _, ca := range p.parsedAuthorities() {
		pool.AddCert(ca)
	}
	return tls.Certificate{}, pool, nil
}
