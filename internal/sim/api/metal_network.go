package api

import (
	"maps"
	"net/http"
	"slices"
	"time"

	"bastide/internal/sim/hardware"
)

// metalNetwork connects a server to a private network by a VLAN on its only interface.
type metalNetwork struct {
	record
	Zone, Server, PrivateNetwork string
	VLAN                         int
	IPAM                         []string
	Status                       string // attaching, attached, detaching
}

const (
	metalAttaches = 10 * time.Second
	metalDetaches = 5 * time.Second
)

func (r *Region) metalNetworkRoutes(base string) {
	r.route("GET "+base+"/server-private-networks", http.StatusOK, inMetalZone(listMetalNetworks))
	r.route("POST "+base+"/servers/{id}/private-networks", http.StatusOK, addMetalNetwork)
	r.route("PUT "+base+"/servers/{id}/private-networks", http.StatusOK, setMetalNetworks)
	r.route("DELETE "+base+"/servers/{id}/private-networks/{network}", http.StatusNoContent, deleteMetalNetwork)
}

func viewMetalNetwork(n *metalNetwork) doc {
	return doc{"id": n.ID, "project_id": n.Project, "server_id": n.Server, "private_network_id": n.PrivateNetwork, "vlan": n.VLAN,
		"status": n.Status, "ipam_ip_ids": list(n.IPAM), "created_at": stamp(n.Created), "updated_at": stamp(n.Updated)}
}

func listMetalNetworks(c *call) (any, error) {
	servers, pns, ips := c.values("server_id"), c.values("private_network_id"), c.values("ipam_ip_ids")
	items := c.MetalNetworks.where(func(n *metalNetwork) bool {
		return n.Zone == c.zone() && c.matches(&n.record) && oneOf(n.Server, servers) && oneOf(n.PrivateNetwork, pns) &&
			(len(ips) == 0 || anyTag(n.IPAM, ips))
	})
	return paged(c, "server_private_networks", items, viewMetalNetwork)
}

func (c *call) metalNetworksOf(s *metalServer) []*metalNetwork {
	return c.MetalNetworks.where(func(n *metalNetwork) bool { return n.Server == s.ID })
}

func addMetalNetwork(c *call) (any, error) {
	var in struct {
		PrivateNetwork string   `json:"private_network_id"`
		IPAM           []string `json:"ipam_ip_ids"`
	}
	s, err := c.metalServer()
	if err == nil {
		err = c.decode(&in)
	}
	if err != nil {
		return nil, err
	}
	n, err := c.attachMetal(s, in.PrivateNetwork, in.IPAM)
	if err != nil {
		return nil, err
	}
	return viewMetalNetwork(n), nil
}

// setMetalNetworks attaches a server to exactly these networks.
func setMetalNetworks(c *call) (any, error) {
	var in struct {
		Networks map[string][]string `json:"per_private_network_ipam_ip_ids"`
	}
	s, err := c.metalServer()
	if err == nil {
		err = c.decode(&in)
	}
	if err != nil {
		return nil, err
	}
	for _, n := range c.metalNetworksOf(s) {
		if ips, wanted := in.Networks[n.PrivateNetwork]; !wanted {
			c.detachMetal(n)
		} else if err := c.changeMetalIPs(s, n, ips); err != nil {
			return nil, err
		}
		delete(in.Networks, n.PrivateNetwork)
	}
	for _, pn := range slices.Sorted(maps.Keys(in.Networks)) {
		if _, err := c.attachMetal(s, pn, in.Networks[pn]); err != nil {
			return nil, err
		}
	}
	return doc{"server_private_networks": views(c.metalNetworksOf(s), viewMetalNetwork)}, nil
}

// attachMetal needs the paid option for private networks.
func (c *call) attachMetal(s *metalServer, pn string, booked []string) (*metalNetwork, error) {
	p, err := c.privateNetwork(pn, regionOf(s.Zone))
	if err == nil {
		err = c.mayJoin(p)
	}
	if err != nil {
		return nil, err
	}
	option, _ := findRow(metalCatalogue().options, "key", "pn")
	if !slices.ContainsFunc(s.Options, func(o metalServerOption) bool { return o.ID == option["id"] && o.Status != "disabling" }) {
		return nil, precondition("resource_not_usable", "the option Private Network is not enabled on this server")
	}
	if slices.ContainsFunc(c.metalNetworksOf(s), func(n *metalNetwork) bool { return n.PrivateNetwork == p.ID }) {
		return nil, conflict("private network is already attached to the server")
	}
	c.NextVLAN++
	n := &metalNetwork{record: newRecord(s.Project, "", nil), Zone: s.Zone, Server: s.ID, PrivateNetwork: p.ID, Status: "attaching",
		VLAN: 1000 + c.NextVLAN}
	if n.IPAM, err = c.lend(p, booked, "46", c.metalNIC(s, n)); err != nil {
		return nil, err
	}
	add(c.world, c.MetalNetworks, n)
	c.after(metalAttaches, func(w *world) {
		if n, ok := w.MetalNetworks.get(n.ID); ok && n.Status == "attaching" {
			n.Status = "attached"
			w.region.effects.joinMetal(s.ID, w.vlans(s.ID))
		}
	})
	return n, nil
}

// vlans are the private networks that reach a server.
func (w *world) vlans(server string) (out []hardware.NIC) {
	for _, n := range w.MetalNetworks.where(func(n *metalNetwork) bool { return n.Server == server && n.Status == "attached" }) {
		s, _ := w.MetalServers.get(server)
		out = append(out, hardware.NIC{ID: n.ID, MAC: s.MAC, NetworkID: n.PrivateNetwork, Address: w.address4(n.IPAM), VLAN: n.VLAN})
	}
	return out
}

func (c *call) metalNIC(s *metalServer, n *metalNetwork) ipamResource {
	return ipamResource{"baremetal_private_nic", n.ID, s.MAC, s.Name}
}

// changeMetalIPs gives an attached server other addresses of the same network.
func (c *call) changeMetalIPs(s *metalServer, n *metalNetwork, ips []string) error {
	var more, less []string
	for _, id := range ips {
		if !slices.Contains(n.IPAM, id) {
			more = append(more, id)
		}
	}
	for _, id := range n.IPAM {
		if len(ips) > 0 && !slices.Contains(ips, id) {
			less = append(less, id)
		}
	}
	if len(more) > 0 {
		p, err := c.privateNetwork(n.PrivateNetwork, regionOf(s.Zone))
		if err == nil {
			_, err = c.lend(p, more, "46", c.metalNIC(s, n))
		}
		if err != nil {
			return err
		}
	}
	c.giveBack(less)
	n.IPAM = append(slices.DeleteFunc(n.IPAM, func(id string) bool { return slices.Contains(less, id) }), more...)
	c.region.effects.joinMetal(s.ID, c.vlans(s.ID))
	return nil
}

func deleteMetalNetwork(c *call) (any, error) {
	s, err := c.metalServer()
	if err != nil {
		return nil, err
	}
	for _, n := range c.metalNetworksOf(s) {
		if n.PrivateNetwork == c.path("network") {
			c.detachMetal(n)
			return nil, nil
		}
	}
	return nil, metalNotFound()
}

func (c *call) detachMetal(n *metalNetwork) {
	c.giveBack(n.IPAM)
	n.Status, n.IPAM = "detaching", nil
	change(c.world, c.MetalNetworks, n)
	c.region.effects.joinMetal(n.Server, c.vlans(n.Server))
	c.after(metalDetaches, func(w *world) { w.removeMetalNetwork(n) })
}

func (w *world) removeMetalNetwork(n *metalNetwork) {
	w.giveBack(n.IPAM)
	remove(w, w.MetalNetworks, n.ID)
}
