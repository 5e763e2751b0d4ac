package door

import (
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
