package blueprint

import (
	"fmt"
	"net/netip"
	"slices"
	"sort"
	"strings"

	"bastide/internal/estate"
)

// BastionPort is the default port of the bastion on Scaleway's gateways.
const BastionPort = 61000

// APIPort is the port of the Kubernetes API, on nodes and on the load balancer.
const APIPort = 6443

// TalosPort is the port of the Talos API on nodes.
const TalosPort = 50000

// TrustPort is the port of Talos's trustd, on control plane nodes and on the load balancer. It
// signs the certificates of workers, which find it at the cluster endpoint's address.
const TrustPort = 50001

// TrustName is the name of the load balancer's backend and frontend for trustd.
func TrustName(balancer string) string { return balancer + "-trustd" }

// Build creates the graph of an estate. booked has the addresses that are booked at Scaleway, by
// address step ID. They stay, so a changed node count never moves a running node.
func Build(e *estate.Estate, booked map[string]netip.Addr, sshKeys []string) (*Graph, error) {
	addresses, err := Assign(e, booked)
	if err != nil {
		return nil, err
	}
	b := &builder{e: e, g: &Graph{Estate: e.Name, Place: Place{e.Scaleway.Project, e.Scaleway.Region, strings.Join(e.NodeZones(), ", ")}},
		addresses: addresses, booked: booked, zone: e.Home(), groupOf: map[site]string{}, snapshots: map[string]string{}}
	if e.TakesPoints() {
		b.g.Points = e.Backup.Points.Retention().Count()
	}
	if e.Public() {
		b.keys(sshKeys)
		b.publicNetwork()
	} else {
		b.network()
		b.keys(sshKeys)
		b.gateway()
		b.groups()
		b.loadBalancer()
		b.publicAPI()
	}
	b.image()
	b.services()
	for _, n := range e.Nodes() {
		b.node(n)
	}
	b.cluster()
	b.edgeRecords()
	b.metalBilling()
	b.g.takeTurns(e)
	return b.g, nil
}

type builder struct {
	e         *estate.Estate
	g         *Graph
	addresses map[string]netip.Addr
	booked    map[string]netip.Addr
	zone      string // of the gateway and the load balancer

	network_, gatewayNetwork  string
	keyIDs                    []string
	groupOf                   map[site]string   // security groups
	snapshots                 map[string]string // of the image, by zone and processor
	api                       []string          // steps through which nodes reach the API
	machines, controlMachines []string
}

// site is a part of a pool that is in one zone: Instances use only what is in their own zone.
type site struct{ pool, zone string }

func (b *builder) name(suffix string) string { return b.e.Name + "-" + suffix }

// in is the name of a resource that each zone has. An underscore is in no name of an estate or a pool.
func (b *builder) in(zone, name string) string {
	if zone == b.zone {
		return name
	}
	return name + "_" + zone
}

func (b *builder) madeBy() string { return "made by bastide for the estate " + b.e.Name }

func (b *builder) network() {
	vpc := b.g.add(Step{Kind: KindVPC, Name: b.e.Name, Spec: VPC{Name: b.e.Name}})
	b.network_ = b.g.add(Step{Kind: KindPrivateNetwork, Name: b.e.Name, Needs: []string{vpc},
		Spec: PrivateNetwork{Name: NetworkName(b.e.Name), VPC: vpc, CIDR: b.e.Network.CIDR.Prefix}})
}

// address adds a booked address. The step has the name of what uses the address.
func (b *builder) address(name, node string) string {
	id := addressID(name)
	return b.g.add(Step{Kind: KindAddress, Name: name, Node: node, Needs: []string{b.network_},
		Spec: Address{Network: b.network_, Address: b.addresses[id]}})
}

func (b *builder) keys(keys []string) {
	for _, k := range slices.Sorted(slices.Values(keys)) {
		b.keyIDs = append(b.keyIDs, b.g.add(Step{Kind: KindSSHKey, Name: keyName(b.e.Name, k), Spec: SSHKey{PublicKey: k}}))
	}
}

func (b *builder) gateway() {
	ip := b.g.add(Step{Kind: KindGatewayIP, Name: GatewayName(b.e.Name), Spec: GatewayIP{Zone: b.zone}})
	// The bastion reads the project's keys when the gateway is created, so they come first.
	gw := b.g.add(Step{Kind: KindGateway, Name: GatewayName(b.e.Name), Needs: append([]string{ip}, b.keyIDs...), Spec: Gateway{
		Name: GatewayName(b.e.Name), Zone: b.zone, Type: b.e.Network.Gateway.Type, IP: ip, BastionPort: BastionPort,
		BastionAllowed: BastionRanges(b.e), ShutAtRest: b.e.ShutsDoor(),
	}})
	address := b.address(GatewayName(b.e.Name), "")
	b.gatewayNetwork = b.g.add(Step{Kind: KindGatewayNetwork, Name: GatewayName(b.e.Name), Needs: []string{gw, b.network_, address},
		Spec: GatewayNetwork{Gateway: gw, Network: b.network_, Address: address, NAT: true, DefaultRoute: true}})
}

func (b *builder) groups() {
	for _, s := range b.sites() {
		b.groupOf[s] = b.group("nodes", s.zone)
		b.placement(s, 1)
	}
}

// sites are those of all pools of Instances, the control plane's first.
func (b *builder) sites() []site {
	pools := []string{estate.ControlPlanePool}
	for _, p := range b.e.Pools {
		if p.Metal == nil {
			pools = append(pools, p.Name)
		}
	}
	var out []site
	for _, pool := range pools {
		for _, zone := range b.e.ZonesOf(pool) {
			out = append(out, site{pool, zone})
		}
	}
	return out
}

// group returns a security group that lets nothing in.
func (b *builder) group(name, zone string) string {
	name = b.in(zone, b.name(name))
	if s, ok := b.g.Step(ID(KindSecurityGroup, name)); ok {
		return s.ID
	}
	return b.g.add(Step{Kind: KindSecurityGroup, Name: name, Spec: SecurityGroup{
		Name: name, Description: b.madeBy(), Zone: zone, Stateful: true, InboundDefault: "drop",
		OutboundDefault: "accept", BlocksMail: !b.e.Network.AllowMail,
	}})
}

// groupHolds is how many Instances fit into a placement group.
const groupHolds = 20

// placement returns the placement group of a pool's node. It depends only on the node's number, so
// a node never moves to another group. The underscore tells a pool's second group from the first
// group of another pool.
func (b *builder) placement(s site, index int) string {
	name := b.name(s.pool)
	if n := (index-1)/groupHolds + 1; n > 1 {
		name = fmt.Sprintf("%s_%d", name, n)
	}
	name = b.in(s.zone, name)
	if s, ok := b.g.Step(ID(KindPlacementGroup, name)); ok {
		return s.ID
	}
	return b.g.add(Step{Kind: KindPlacementGroup, Name: name,
		Spec: PlacementGroup{Name: name, Zone: s.zone, Policy: "max_availability", Mode: "optional"}})
}

func backendSpec(lb, name string, port int, servers []netip.Addr) LBBackend {
	return LBBackend{LoadBalancer: lb, Name: name, Port: port, Servers: servers,
		Forwarding: ForwardingText(Protocol, Algorithm, Stickiness, ProxyProtocol, OnMarkedDown),
		Retries:    RetryText(Retries, Redispatch),
		Timeouts:   TimeoutsText(IdleTimeout, DialTimeout, IdleTimeout),
		Check:      CheckText(Protocol, port, CheckDelay, CheckTimeout, CheckRetries)}
}

func (b *builder) loadBalancer() {
	var servers []netip.Addr
	var needs []string
	lbAddress := b.address(b.name("api"), "")
	for _, n := range b.e.Nodes() {
		if n.Role == estate.RoleControlPlane {
			id := b.address(n.Name, n.Name)
			servers = append(servers, b.addresses[id])
			needs = append(needs, id)
		}
	}
	lb := b.g.add(Step{Kind: KindLoadBalancer, Name: b.name("api"),
		Spec: LoadBalancer{Name: b.name("api"), Description: b.madeBy(), Zone: b.zone, Type: b.e.API.LoadBalancer, Private: true,
			TLS: OldestTLS}})
	attach := b.g.add(Step{Kind: KindLBAttachment, Name: b.name("api"), Needs: []string{lb, b.network_, lbAddress},
		Spec: LBAttachment{LoadBalancer: lb, Network: b.network_, Address: lbAddress}})
	// lead forwards a port of the load balancer to the same port of the control plane nodes.
	lead := func(name string, port int) string {
		backend := b.g.add(Step{Kind: KindLBBackend, Name: name, Needs: append([]string{lb, attach}, needs...),
			Spec: backendSpec(lb, name, port, servers)})
		return b.g.add(Step{Kind: KindLBFrontend, Name: name, Needs: []string{backend},
			Spec: LBFrontend{LoadBalancer: lb, Backend: backend, Name: name, Port: port, Idle: IdleTimeout,
				Denied: b.e.Fenced}})
	}
	b.api = []string{lead(b.name("api"), APIPort)}
	// Without trustd, a worker's Talos API stays closed until its kubelet has joined, so nobody
	// could correct a worker whose kubelet cannot join.
	lead(TrustName(b.name("api")), TrustPort)
}

func (b *builder) node(n estate.Node) {
	address := addressID(n.Name)
	if _, ok := b.g.Step(address); !ok && !b.e.Public() {
		b.address(n.Name, n.Name)
	}
	if n.Metal != nil {
		b.metal(n, address)
		return
	}
	volumes := []string{b.g.add(b.rootVolume(n))}
	if n.Ephemeral != nil {
		volumes = append(volumes, b.g.add(Step{Kind: KindVolume, Name: n.Name + "-ephemeral", Node: n.Name,
			Spec: Volume{Name: n.Name + "-ephemeral", Zone: n.Zone, Size: n.Ephemeral.Size, IOPS: n.Ephemeral.IOPS}}))
	}
	spec := Server{Name: n.Name, Zone: n.Zone, Type: n.Type, Volumes: volumes, SecurityGroup: b.groupOf[site{n.Pool, n.Zone}],
		PlacementGroup: b.placement(site{n.Pool, n.Zone}, n.Index), Autoscaled: n.Extra}
	if b.e.Public() {
		spec.PublicIPs = []string{ID(KindPublicIP, n.Name)}
	}
	server := b.g.add(Step{Kind: KindServer, Name: n.Name, Node: n.Name, Spec: spec,
		Needs: slices.Concat([]string{spec.SecurityGroup, spec.PlacementGroup}, volumes, spec.PublicIPs)})
	needs := []string{server}
	if !b.e.Public() {
		nic := b.nic(n, server, address)
		// If a node boots before its default route exists, it has no time, DNS or images until it
		// renews the DHCP lease, which takes about a day.
		needs = []string{nic, b.gatewayNetwork}
	}
	power := b.g.add(Step{Kind: KindPower, Name: n.Name, Node: n.Name, Needs: needs, Spec: Power{Server: server, State: "running"}})
	b.machine(n, power)
}

// metal adds a node on Elastic Metal. Its first configuration names the VLAN, so it joins before that.
func (b *builder) metal(n estate.Node, address string) {
	if b.e.Public() {
		b.machine(n, b.metalDisk(n))
		return
	}
	nic := b.nic(n, b.metalServer(n), address)
	b.machine(n, b.metalDisk(n), nic, b.gatewayNetwork)
}

func (b *builder) nic(n estate.Node, server, address string) string {
	return b.g.add(Step{Kind: KindPrivateNIC, Name: n.Name, Node: n.Name, Needs: []string{server, b.network_, address},
		Spec: PrivateNIC{Server: server, Network: b.network_, Address: address}})
}

// machine adds the configuration of a node, which needs the steps after which Talos can be reached there.
func (b *builder) machine(n estate.Node, needs ...string) {
	if b.e.Public() {
		needs = append(needs, b.api...) // bastide comes through the same rules
		if n.Metal != nil {             // its own firewall names all nodes
			needs = append(needs, b.publicAddresses(func(n estate.Node) bool { return n.Metal != nil })...)
		}
	}
	if b.e.Kubernetes.PublicAPI != nil && n.Role == estate.RoleControlPlane {
		needs = append(needs, PublicAPIAddress(b.e)) // for its certificate
	}
	machine := b.g.add(Step{Kind: KindMachine, Name: n.Name, Node: n.Name, Needs: needs,
		Spec: Machine{Node: n.Name, Role: n.Role, Pending: "it holds an address and an ID that Scaleway assigns"}})
	b.machines = append(b.machines, machine)
	if n.Role == estate.RoleControlPlane {
		b.controlMachines = append(b.controlMachines, machine)
	}
}

func (b *builder) cluster() {
	var voters, all []string
	for _, n := range b.e.Nodes() {
		all = append(all, n.Name)
		if n.Role == estate.RoleControlPlane {
			voters = append(voters, n.Name)
		}
	}
	sort.Strings(voters)
	sort.Strings(all)
	// Without discovery, the other control plane nodes find etcd through the Kubernetes API, so the way
	// there must exist first.
	bootstrap := b.g.add(Step{Kind: KindEtcdBootstrap, Name: b.e.Name,
		Needs: append(b.api, b.controlMachines...), Spec: EtcdBootstrap{Done: true}})
	members := b.g.add(Step{Kind: KindEtcdMembers, Name: b.e.Name, Needs: []string{bootstrap}, Spec: EtcdMembers{Voters: voters}})
	needs := append([]string{members}, b.profiles(true, bootstrap)...)
	b.addOns(b.g.add(Step{Kind: KindKubernetesNodes, Name: b.e.Name, Needs: append(needs, b.machines...),
		Spec: KubernetesNodes{Ready: all}}))
}

func prefixes(ps []estate.Prefix) []netip.Prefix {
	out := make([]netip.Prefix, 0, len(ps))
	for _, p := range ps {
		out = append(out, p.Prefix)
	}
	return out
}
