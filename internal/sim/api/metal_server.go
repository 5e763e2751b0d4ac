package api

import (
	"net/http"
	"net/netip"
	"slices"
	"time"
)

// metalServer is a server of Elastic Metal.
type metalServer struct {
	record
	Zone, Offer, Description string
	Status                   string // ordered, delivering, ready, stopping, stopped, starting, migrating, deleting
	Boot                     string // normal, rescue
	Protected                bool
	UserData                 *string // in base64
	Install                  *metalInstall
	Options                  []metalServerOption
	IPs                      []metalIP
	Named                    bool // it has a domain, which is also the reverse of its addresses
	Pings                    bool
	MAC                      string
	Turn                     int      // counts actions, so that an older one does not end a newer one
	Boots                    int      // how often it has booted
	Password                 string   // of the rescue system
	RescueKeys               []string // ids of SSH keys, besides those of the installation
}

type metalServerOption struct {
	ID      string
	Status  string // enable (which means enabled), enabling, disabling
	Expires *time.Time
}

type metalIP struct {
	ID      string
	Address netip.Addr
}

// How long a delivery takes, as recorded. Older types take minutes, and are ready before
// they have addresses.
const (
	metalDelivers    = 5 * time.Second
	oldMetalDelivers = 220 * time.Second
	oldMetalIsWired  = 10 * time.Second // after it is ready
	metalGoes        = 10 * time.Second
)

func (r *Region) metalRoutes() {
	const base = "/baremetal/v1/zones/{zone}"
	r.metalCatalogueRoutes(base)
	r.route("GET "+base+"/servers", http.StatusOK, inMetalZone(listMetalServers))
	r.route("POST "+base+"/servers", http.StatusOK, inMetalZone(createMetalServer))
	r.route("GET "+base+"/servers/{id}", http.StatusOK, onMetal(func(*call, *metalServer) error { return nil }))
	r.route("PATCH "+base+"/servers/{id}", http.StatusOK, onMetal(updateMetalServer))
	r.route("DELETE "+base+"/servers/{id}", http.StatusOK, onMetal(deleteMetalServer))
	r.route("POST "+base+"/servers/{id}/install", http.StatusOK, onMetal(installMetalServer))
	r.route("POST "+base+"/servers/{id}/start", http.StatusOK, onMetal(startMetalServer))
	r.route("POST "+base+"/servers/{id}/stop", http.StatusOK, onMetal(stopMetalServer))
	r.route("POST "+base+"/servers/{id}/reboot", http.StatusOK, onMetal(rebootMetalServer))
	r.route("POST "+base+"/servers/{id}/migrate-offer-monthly", http.StatusOK, onMetal(migrateMetalServer))
	r.route("POST "+base+"/servers/{id}/options/{option}", http.StatusOK, onMetal(addMetalOption))
	r.route("DELETE "+base+"/servers/{id}/options/{option}", http.StatusOK, onMetal(deleteMetalOption))
	r.metalNetworkRoutes("/baremetal/v3/zones/{zone}")
}

// onMetal is a call for one server. Every such call answers with the server.
func onMetal(act func(*call, *metalServer) error) handler {
	return func(c *call) (any, error) {
		s, err := c.metalServer()
		if err == nil {
			err = act(c, s)
		}
		if err != nil {
			return nil, err
		}
		return c.viewMetalServer(s), nil
	}
}

func (c *call) metalServer() (*metalServer, error) {
	if s, ok := c.MetalServers.get(c.path("id")); ok && s.Zone == c.zone() {
		return s, nil
	}
	return nil, metalNotFound()
}

func (s *metalServer) offer() *metalOffer {
	o, _ := findMetalOffer(s.Offer) // the creation refuses any other
	return o
}

func (w *world) viewMetalServer(s *metalServer) doc {
	domain := ""
	if s.Named {
		domain = s.ID + "." + s.Zone + ".baremetal.scw.cloud"
	}
	ping := "ping_status_unknown"
	if s.Pings {
		ping = "ping_status_up"
	}
	d := doc{"id": s.ID, "organization_id": w.organization(s.Project), "project_id": s.Project, "name": s.Name, "description": s.Description,
		"tags": s.Tags, "created_at": stamp(s.Created), "updated_at": stamp(s.Updated), "status": s.Status, "zone": s.Zone,
		"offer_id": s.Offer, "offer_name": s.offer().Name, "domain": domain, "boot_type": s.Boot, "ping_status": ping,
		"protected": s.Protected, "user_data": s.UserData, "install": nil, "rescue_server": nil,
		"ips": views(s.IPs, func(ip metalIP) doc { return s.viewIP(ip, domain) }), "options": views(s.Options, viewServerOption)}
	if s.Install != nil {
		d["install"] = s.viewInstall()
	}
	if s.Boot == "rescue" {
		d["rescue_server"] = doc{"user": rescueUser, "password": s.Password}
	}
	return d
}

func (s *metalServer) viewIP(ip metalIP, domain string) doc {
	version, status := "IPv4", "unknown"
	if ip.Address.Is6() {
		version = "IPv6"
	}
	switch {
	case domain != "" && s.Install != nil && s.Install.Status != "completed":
		status = "pending"
	case domain != "":
		status = "active"
	}
	return doc{"id": ip.ID, "address": ip.Address.String(), "version": version, "reverse": domain, "reverse_status": status, "reverse_status_message": ""}
}

func listMetalServers(c *call) (any, error) {
	status := c.known("status")
	items := c.MetalServers.where(func(s *metalServer) bool {
		option := c.query("option_id") == "" || slices.ContainsFunc(s.Options, func(o metalServerOption) bool { return o.ID == c.query("option_id") })
		return s.Zone == c.zone() && c.matches(&s.record) && oneOf(s.Status, status) && option
	})
	return paged(c, "servers", items, c.viewMetalServer)
}

func createMetalServer(c *call) (any, error) {
	var in struct {
		Offer        string        `json:"offer_id"`
		Project      string        `json:"project_id"`
		Organization string        `json:"organization_id"`
		Name         string        `json:"name"`
		Description  string        `json:"description"`
		Tags         []string      `json:"tags"`
		Install      *metalInstall `json:"install"`
		Options      []string      `json:"option_ids"`
		Protected    bool          `json:"protected"`
		UserData     *string       `json:"user_data"`
	}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	owner, err := c.owner(in.Project, in.Organization, projectForbidden("server"))
	if err != nil {
		return nil, err
	}
	o, ok := findMetalOffer(in.Offer)
	if !ok {
		return nil, invalid("offer_id", "constraint", "offer "+in.Offer+" does not exist")
	}
	if o.row["stock"] == "empty" {
		return nil, outOfStock(o.Name)
	}
	if err := c.withinQuota(owner, o.Name); err != nil {
		return nil, err
	}
	if in.UserData != nil && !slices.Contains(split(o.row["tags"]), "cloud-init") {
		// The status says "try again", but it never works.
		return nil, untyped(http.StatusServiceUnavailable, "cloud-init is not supported on this offer")
	}
	s := &metalServer{record: newRecord(owner, in.Name, in.Tags), Zone: c.zone(), Offer: o.ID, Description: in.Description, Status: "ordered",
		Boot: "normal", Protected: in.Protected, UserData: in.UserData, MAC: c.mac("b4:83:51")}
	if in.Install != nil {
		if err := c.install(s, *in.Install); err != nil {
			return nil, err
		}
	}
	for _, id := range in.Options {
		if err := s.enable(id, nil); err != nil {
			return nil, err
		}
	}
	add(c.world, c.MetalServers, s)
	c.deliver(s)
	return c.viewMetalServer(s), nil
}

// deliver takes an ordered server to the state ready, gives it addresses, and starts its
// installation, if the order had one.
func (w *world) deliver(s *metalServer) {
	takes, old := metalDelivers, s.offer().Disks[0].Kind != "NVMe"
	if old {
		takes = oldMetalDelivers
	}
	longer, ends := w.deliveryTrouble(s)
	takes += longer
	w.stages(
		s.step(min(takes, metalDelivers)/2, func(_ *world, s *metalServer) { s.Status = "delivering" }),
		s.step(takes, func(w *world, s *metalServer) {
			if s.Status = ends; ends != "ready" {
				return
			}
			s.optionsSettle()
			if old {
				w.after(oldMetalIsWired, func(w *world) { w.wire(s.ID) })
			} else {
				w.wire(s.ID)
			}
			if s.Install != nil {
				w.installs(s)
			}
		}))
}

// wire gives a server its public addresses.
func (w *world) wire(id string) {
	s, ok := w.MetalServers.get(id)
	if !ok {
		return
	}
	s.IPs = []metalIP{{newID(), w.publicIPv4()}, {newID(), slaac(w.publicIPv6(), s.MAC)}}
	s.touch()
}

// step is a stage of an action. It ends if another action has started.
func (s *metalServer) step(at time.Duration, change func(*world, *metalServer)) stage {
	id, turn := s.ID, s.Turn
	return stage{at: at, do: func(w *world) bool {
		s, ok := w.MetalServers.get(id)
		if !ok || s.Turn != turn {
			return false
		}
		change(w, s)
		s.touch()
		return true
	}}
}

func updateMetalServer(c *call, s *metalServer) error {
	var in struct {
		Description opt[string] `json:"description"`
		Protected   opt[bool]   `json:"protected"`
		UserData    *string     `json:"user_data"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	in.Description.set(&s.Description)
	in.Protected.set(&s.Protected)
	if in.UserData != nil {
		s.UserData = in.UserData
	}
	err := c.rename(&s.record)
	change(c.world, c.MetalServers, s)
	return err
}

func deleteMetalServer(c *call, s *metalServer) error {
	if s.Protected {
		return precondition("protected_resource", "cannot delete a protected server")
	}
	if s.Status == "deleting" || c.keepsCancelled(s) {
		return nil
	}
	s.Turn++
	s.Status = "deleting"
	change(c.world, c.MetalServers, s)
	c.region.effects.removeMetal(s.ID)
	c.stages(s.step(metalGoes, func(w *world, s *metalServer) {
		for _, n := range w.MetalNetworks.where(func(n *metalNetwork) bool { return n.Server == s.ID }) {
			w.removeMetalNetwork(n)
		}
		for _, ip := range s.IPs {
			w.freePublic(ip.Address)
		}
		remove(w, w.MetalServers, s.ID)
	}))
	return nil
}
