package door

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// RecordedKey is a gateway's host key in a file of known hosts, as a line of authorized_keys. It is empty if there is
// none.
func RecordedKey(knownHosts, gatewayID string) string {
	h := &hostKeys{file: knownHosts, id: gatewayID}
	known, _, _ := h.read() // the door says why it cannot read the file
	for _, k := range known {
		if !k.revoked && slices.Contains(k.names, h.name(netip.AddrPort{})) {
			return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(k.key)))
		}
	}
	return ""
}

// Record adds a key that RecordedKey has returned elsewhere to a file of known hosts. An empty key adds nothing.
func Record(knownHosts string, gateway netip.AddrPort, gatewayID, key string) error {
	if key == "" {
		return nil
	}
	parsed, _, _, _, err := ssh.ParseAuthorizedKey([]byte(key))
	if err != nil {
		return fmt.Errorf("the recorded host key of the bastion: %w", err)
	}
	return (&hostKeys{file: knownHosts, id: gatewayID}).check(gateway, parsed)
}
