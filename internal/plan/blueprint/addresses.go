package blueprint

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// Assign gives everything in the private network an address, by address step ID. Booked addresses
// stay. The others get the lowest free ones: first the gateway, then the load balancer, then the
// nodes. booked also has the addresses of other resources in the network, under any other name.
// Scaleway never assigns the first two and the last two addresses of a network.
func Assign(e *estate.Estate, booked map[string]netip.Addr) (map[string]netip.Addr, error) {
	if e.Public() {
		return nil, nil
	}
	wanted := []string{addressID(GatewayName(e.Name)), addressID(e.Name + "-api")}
	for _, n := range e.Nodes() {
		wanted = append(wanted, addressID(n.Name))
	}
	if e.Kubernetes.PublicAPI != nil {
		wanted = append(wanted, addressID(e.PublicAPIBalancer()))
	}
	cidr := e.Network.CIDR.Prefix
	taken := map[netip.Addr]string{}
	for _, id := range slices.Sorted(maps.Keys(booked)) {
		if !strings.HasPrefix(id, string(KindAddress)+"/") {
			continue // not in the private network
		}
		addr := booked[id]
		if !cidr.Contains(addr) {
			return nil, fmt.Errorf("%s is booked as %s, outside network.cidr %s: the range of an existing network cannot change",
				id, addr, cidr)
		}
		taken[addr] = id
	}
	out := map[string]netip.Addr{}
	next := cidr.Masked().Addr().Next().Next()
	for _, id := range wanted {
		if addr, ok := booked[id]; ok {
			out[id] = addr
			continue
		}
		for taken[next] != "" {
			next = next.Next()
		}
		if last := next.Next().Next(); !cidr.Contains(last) {
			return nil, fmt.Errorf("network.cidr %s has no address left for %s: choose a shorter prefix or fewer nodes", cidr, id)
		}
		taken[next] = id
		out[id] = next
	}
	return out, nil
}

// DoorOf is the address that Assign gives to the gateway. It is invalid if there is none.
func DoorOf(e *estate.Estate, booked map[string]netip.Addr) netip.Addr {
	all, _ := Assign(e, booked) // Build reports the error
	return all[addressID(GatewayName(e.Name))]
}

// AddressOf returns the address of a node, of the gateway or of the load balancer. It is invalid if
// Scaleway has not assigned it yet.
func AddressOf(g *Graph, name string) netip.Addr {
	for _, id := range []string{addressID(name), ID(KindPublicIP, name), ID(KindMetalServer, name)} {
		if s, ok := g.Step(id); ok {
			return AddressIn(s.Spec)
		}
	}
	return netip.Addr{}
}

// AddressIn returns the address of a resource, if it has one.
func AddressIn(s Spec) netip.Addr {
	switch s := s.(type) {
	case Address:
		return s.Address
	case PublicIP:
		return s.Address
	case MetalServer:
		return s.Address
	case EdgeIP:
		return s.Address
	case GatewayIP:
		return s.Address
	}
	return netip.Addr{}
}

func addressID(name string) string { return ID(KindAddress, name) }

// keyName names an SSH key in the project. SSH keys have no tags, so the estate's name and a part
// of the key's digest identify them.
func keyName(estateName, key string) string {
	sum := sha256.Sum256([]byte(key))
	return estateName + "-bastide-" + hex.EncodeToString(sum[:4])
}
