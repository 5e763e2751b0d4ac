package member

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/vault"
)

// UsesPublicAPI reports whether a person reaches the cluster only through its public endpoint, because they have no SSH
// key or cannot open the bastion.
func UsesPublicAPI(e *estate.Estate, c *vault.Credentials) bool {
	if c == nil || !c.Access.PublicAPI.IsValid() {
		return false
	}
	return len(e.SSHKeyOf(c.Name)) == 0 || e.ShutsDoor()
}

// CheckAddress is what a person can do if that endpoint does not answer.
const CheckAddress = "check that your public address is in kubernetes.publicApi.cidrs"

// NeedsSSHKey returns the refusal for anything that can be reached only through the bastion.
func NeedsSSHKey(name string) error {
	return outcome.Refuse(name+" reaches only Kubernetes's API",
		"they have no sshKey for the bastion, or admin.talosApi keeps it shut", "ask an admin to run it")
}

// PublicDialer sends each connection for an API server to the public endpoint. The certificate is the same there.
func PublicDialer(c *vault.Credentials) func(ctx context.Context, network, address string) (net.Conn, error) {
	d := net.Dialer{Timeout: 10 * time.Second}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if to, _ := netip.ParseAddrPort(address); to.Port() != c.Access.PublicAPI.Port() {
			return nil, NeedsSSHKey(c.Name)
		}
		return d.DialContext(ctx, network, c.Access.PublicAPI.String())
	}
}

// NoAnswer returns the error of a command that could not read the cluster through the public endpoint.
func NoAnswer(cause error) error {
	return outcome.CannotTell("could not read Kubernetes through its public endpoint", cause.Error(),
		advice.Sayf("%s; if it is, ask an admin to run `%s`", CheckAddress, advice.Bastide("status", advice.Env)))
}

// LeadToPublicAPI changes the advice of a door that did not open, if the file gives the person no SSH key.
func LeadToPublicAPI(e *estate.Estate, c *vault.Credentials, err error) error {
	original, ok := errors.AsType[*outcome.Error](err)
	keyless := func(p estate.Person) bool { return p.Name == c.Name && p.SSHKey == "" }
	if !ok || !slices.ContainsFunc(e.People, keyless) {
		return err
	}

	advised := *original
	advised.Do = advice.Sayf("%s has no sshKey, so ask an admin to list your address in kubernetes.publicApi.cidrs, "+
		"to run `%s`, and to commit people/%s.age; then pull", c.Name, advice.Up(), c.Name)
	return &advised
}
