package member

import (
	"context"
	"net"
	"net/netip"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// UsesPublicAPI says that a person reaches the cluster through its public endpoint alone, because they have no SSH key.
func UsesPublicAPI(e *estate.Estate, c *vault.Credentials) bool {
	return c != nil && c.Access.PublicAPI.IsValid() && len(e.SSHKeyOf(c.Name)) == 0
}

// CheckAddress is what a person can do if that endpoint does not answer.
const CheckAddress = "check that your public address is in kubernetes.publicApi.cidrs"

// NeedsSSHKey refuses what only the bastion leads to.
func NeedsSSHKey(name string) error {
	return outcome.Refuse(name+" reaches only Kubernetes's API", "they have no sshKey for the bastion",
		"ask an admin to run it")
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
