package door

import (
	"net/netip"
	"slices"
	"strings"
)

// Bastion is a gateway's bastion whose host key is known.
type Bastion struct {
	GatewayID string
	Address   netip.AddrPort // at the first contact
}

// LastBastion returns the bastion that was recorded last in a file of host keys. The gateway may be gone by now.
func LastBastion(knownHosts string) (_ Bastion, found bool) {
	known, _, _ := (&hostKeys{file: knownHosts}).read() // Open reports a damaged file

	for _, k := range slices.Backward(known) {
		if k.revoked || len(k.names) != 2 {
			continue
		}

		address, err := netip.ParseAddrPort(strings.NewReplacer("[", "", "]", "").Replace(k.names[0]))
		id, isGateway := strings.CutPrefix(k.names[1], gatewayPrefix)
		if err == nil && isGateway {
			return Bastion{GatewayID: id, Address: address}, true
		}
	}
	return Bastion{}, false
}
