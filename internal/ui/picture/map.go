package picture

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/firewall"
	"bastide/internal/plan/blueprint"
)

// Map is an estate as people draw it: by place, not by order. It has the same steps as a Picture.
type Map struct {
	Estate     string             `json:"estate"`
	Region     string             `json:"region"`
	Talos      string             `json:"talos"`
	Kubernetes string             `json:"kubernetes"`
	Network    string             `json:"network,omitempty"` // the private range; empty in a public estate
	Wiring     []string           `json:"wiring,omitempty"`  // the steps of that network
	Admins     []string           `json:"admins"`
	Users      []string           `json:"users,omitempty"` // further ranges that reach the Kubernetes API
	Gateway    Box                `json:"gateway,omitzero"`
	Balancer   Box                `json:"balancer,omitzero"`
	PublicAPI  Box                `json:"publicApi,omitzero"`
	Edge       Box                `json:"edge,omitzero"` // the public way into a private estate
	Database   Box                `json:"database,omitzero"`
	Zones      []string           `json:"zones"`
	Pools      []Pool             `json:"pools"`
	Services   []Box              `json:"services,omitempty"` // outside the network
	Openings   []firewall.Opening `json:"openings"`
}

type Pool struct {
	Name  string `json:"name"`
	Type  string `json:"type"`
	Nodes []Box  `json:"nodes"`
}

// Box is some steps that people see as one resource.
type Box struct {
	Name   string   `json:"name"`
	Detail string   `json:"detail,omitempty"`
	Zone   string   `json:"zone,omitempty"`
	Ports  []string `json:"ports,omitempty"` // on which it listens
	Steps  []string `json:"steps"`
}

// MapOf arranges the steps of a graph or a plan.
func MapOf(e *estate.Estate, steps []blueprint.Step) Map {
	m := Map{Estate: e.Name, Region: e.Scaleway.Region, Talos: e.Talos.Version, Kubernetes: e.Kubernetes.Version, Openings: firewall.Openings(e)}
	for _, r := range e.Admin.CIDRs {
		m.Admins = append(m.Admins, strings.Replace(r.String(), estate.PlaceholderAdmin, "a placeholder", 1))
	}
	if e.Admin.AdmitCaller {
		m.Admins = append(m.Admins, "each command's own address")
	}
	for _, r := range e.Admin.KubernetesCIDRs {
		m.Users = append(m.Users, r.String())
	}
	if p := e.Kubernetes.PublicAPI; p != nil {
		for _, r := range p.CIDRs {
			m.Users = append(m.Users, r.String())
		}
		m.PublicAPI = Box{Name: "Public API", Detail: "access list", Ports: []string{"6443"}}
	}
	m.Edge = edgeOf(e)
	of := map[string][]blueprint.Step{}
	for _, s := range steps {
		of[s.Node] = append(of[s.Node], s)
	}
	for _, s := range of[""] {
		if name := e.PublicAPIBalancer(); s.Name == name || s.Name == blueprint.ClosedName(name) {
			m.PublicAPI.Steps = append(m.PublicAPI.Steps, s.ID)
		} else {
			m.addShared(s)
		}
	}
	for _, n := range e.Nodes() {
		m.addNode(n, of[n.Name])
		delete(of, n.Name)
	}
	for _, s := range steps {
		if n, ok := s.Spec.(blueprint.RemovedNode); ok && of[n.Node] != nil {
			m.addNode(leaving(n), of[n.Node])
		}
	}
	slices.Sort(m.Zones)
	return m
}

// edgeOf is the load balancer at the reserved address of a private estate. The cluster creates it, so it has no step.
func edgeOf(e *estate.Estate) Box {
	address := blueprint.EdgeAddressStep(e)
	switch {
	case e.Public(), e.Network.EdgeAddress != "reserved":
		return Box{}
	case !e.Edge.Serves():
		return Box{Name: "Edge address", Detail: "for your own Service", Steps: []string{address}}
	}
	return Box{Name: "Edge load balancer", Detail: "LB-S, public", Ports: []string{"80", "443"},
		Steps: []string{address, blueprint.ID(blueprint.KindAddOn, estate.EdgeName)}}
}

// leaving is a node that the file does not have any more.
func leaving(r blueprint.RemovedNode) estate.Node {
	n := estate.Node{Name: r.Node, Pool: r.Pool, Zone: "no server"}
	for _, p := range r.Parts {
		switch s := p.Spec.(type) {
		case blueprint.Server:
			n.Zone, n.Type = s.Zone, s.Type
		case blueprint.MetalServer:
			n.Zone, n.Type = s.Zone, s.Type
		}
	}
	return n
}

func (m *Map) addNode(n estate.Node, steps []blueprint.Step) {
	b := Box{Name: n.Name, Zone: n.Zone}
	for _, s := range steps {
		b.Steps = append(b.Steps, s.ID)
		switch spec := s.Spec.(type) {
		case blueprint.Address:
			b.Detail = spec.Address.String()
		case blueprint.MetalServer:
			b.Detail = "Elastic Metal"
		}
	}
	i := slices.IndexFunc(m.Pools, func(p Pool) bool { return p.Name == n.Pool })
	if i < 0 {
		i, m.Pools = len(m.Pools), append(m.Pools, Pool{Name: n.Pool, Type: n.Type})
	}
	m.Pools[i].Nodes = append(m.Pools[i].Nodes, b)
	if !slices.Contains(m.Zones, n.Zone) {
		m.Zones = append(m.Zones, n.Zone)
	}
}

// addShared adds a step that belongs to no node.
func (m *Map) addShared(s blueprint.Step) {
	switch spec := s.Spec.(type) {
	case blueprint.PrivateNetwork:
		m.Network = spec.CIDR.String()
	case blueprint.Gateway:
		m.Gateway.Name, m.Gateway.Detail = "Gateway and bastion", spec.Type+", "+spec.Zone
		m.Gateway.Ports = []string{fmt.Sprint(spec.BastionPort)}
	case blueprint.LoadBalancer:
		m.Balancer.Name, m.Balancer.Detail = "Load balancer of the API", spec.Type+", "+spec.Zone
	case blueprint.LBFrontend:
		m.Balancer.Ports = append(m.Balancer.Ports, fmt.Sprint(spec.Port))
	case blueprint.Postgres:
		m.Database.Name = strings.ReplaceAll(cmp.Or(spec.Engine, "PostgreSQL"), "-", " ")
		m.Database.Detail = fmt.Sprintf("%s, %s", spec.Type, spec.Size)
	case blueprint.Bucket, blueprint.Registry, blueprint.Secret, blueprint.EdgeIP, blueprint.DNSRecord:
		m.Services = append(m.Services, Box{Name: s.Name, Detail: string(s.Kind), Steps: []string{s.ID}})
	}
	switch {
	case s.Group() == blueprint.KindVPC.Facts().Group:
		m.Wiring = append(m.Wiring, s.ID)
	case s.Group() == blueprint.KindGateway.Facts().Group:
		m.Gateway.Steps = append(m.Gateway.Steps, s.ID)
	case s.Group() == blueprint.KindLoadBalancer.Facts().Group:
		m.Balancer.Steps = append(m.Balancer.Steps, s.ID)
	case s.Kind.Data() == blueprint.DataPostgres:
		m.Database.Steps = append(m.Database.Steps, s.ID)
	}
}

// Size is the number of nodes.
func (m Map) Size() (n int) {
	for _, p := range m.Pools {
		n += len(p.Nodes)
	}
	return n
}

// ports lists the TCP ports of a pool that a source, such as the admins, may reach.
func (m Map) ports(who, pool string) string {
	var out []string
	for _, o := range m.Openings {
		if port, tcp := strings.CutPrefix(o.Ports, "tcp "); tcp && slices.Contains(o.From, who) && slices.Contains(o.Pools, pool) {
			out = append(out, port)
		}
	}
	return strings.Join(out, ", ")
}
