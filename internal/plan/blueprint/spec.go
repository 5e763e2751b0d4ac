package blueprint

import (
	"net/netip"
	"time"

	"bastide/internal/estate"
)

// Spec is what a step should be, or what was observed. Both have the same type, so a plan is a
// comparison of values. References to other steps are step IDs in both.
type Spec interface {
	Kind() Kind
	// Attributes returns what is compared and printed, in a fixed order.
	Attributes() []Attribute
}

// VPC is the routing domain of the private network.
type VPC struct{ Name string }

// PrivateNetwork is the layer 2 network that all nodes share.
type PrivateNetwork struct {
	Name string
	VPC  string
	CIDR netip.Prefix
}

// SSHKey is a public key of the project. The gateway's bastion accepts it.
type SSHKey struct {
	PublicKey string // type and key; Scaleway removes the comment
	Disabled  bool   // the bastion does not accept it; never wanted
}

// GatewayIP is the gateway's public address.
type GatewayIP struct {
	Zone string
	// Address is assigned by Scaleway; invalid in a desired spec.
	Address netip.Addr
}

// Gateway is the public gateway with its SSH bastion.
type Gateway struct {
	Name           string
	Zone           string
	Type           string
	IP             string // step
	BastionPort    int
	BastionAllowed []netip.Prefix
	ShutAtRest     bool `json:",omitempty"` // the bastion allows those ranges only while a command runs
}

// Address is a booked address in the private network. It is booked before anything uses it, so that
// certificates and rules can contain it.
type Address struct {
	Network string // step
	Address netip.Addr
}

// GatewayNetwork attaches the gateway to the private network.
type GatewayNetwork struct {
	Gateway, Network, Address string // steps
	NAT                       bool
	DefaultRoute              bool
}

// SecurityGroup filters the public interfaces of Instances. Nodes of a private estate have none, but
// if someone adds one by hand, it is closed. A public estate has one group for each pool, and its
// rules are a step of their own.
type SecurityGroup struct {
	Name            string
	Description     string
	Zone            string
	Stateful        bool
	InboundDefault  string // drop or accept
	OutboundDefault string
	BlocksMail      bool // Scaleway's default rules against outgoing mail are active
	Rules           []Rule
}

type Rule struct {
	Action, Protocol, Direction string
	Range                       netip.Prefix
	PortFrom, PortTo            int // 0 for protocols without ports
}

// PlacementGroup spreads Instances over hypervisors.
type PlacementGroup struct {
	Name   string
	Zone   string
	Policy string // max_availability
	Mode   string // optional or enforced
}

type Volume struct {
	Name     string
	Zone     string
	Size     estate.Size
	IOPS     int
	Snapshot string // name or UUID of the snapshot that it is created from; empty for a blank volume
	Image    string // step of the snapshot that bastide builds for it; once created, the volume does not need it
	Key      VolumeKey
	Used     bool // an earlier server had it; it is not compared
}

// Server is an Instance. bastide creates it stopped.
type Server struct {
	Name           string
	Zone           string
	Type           string
	Volumes        []string // steps; it boots from the first one
	SecurityGroup  string   // step
	PlacementGroup string   // step
	PublicIPs      []string // steps; none in private estates
	DynamicIP      bool     // it gets a public address at each start; never wanted
	Autoscaled     bool     // the autoscaler may delete it
	Protected      bool     // Scaleway does not reboot, stop or delete it; not compared, because only a person sets it
}

// PrivateNIC is the only network interface of an Instance. On Elastic Metal, it is a VLAN on the public one.
type PrivateNIC struct {
	Server, Network, Address string // steps
	// VLAN and MAC are assigned by Scaleway. Only Elastic Metal has them, and they are not compared.
	VLAN int
	MAC  string // of the public interface
}

// Power is whether an Instance runs.
type Power struct {
	Server string // step
	State  string // running or stopped
}

// LoadBalancer is a load balancer of the Kubernetes API.
type LoadBalancer struct {
	Name        string
	Description string
	Zone        string
	Type        string
	Private     bool
	TLS         string // the oldest accepted TLS version, in Scaleway's words
	IP          string // the step of a public one's address; not compared
}

// LBAttachment attaches the load balancer to the private network.
type LBAttachment struct{ LoadBalancer, Network, Address string }

// LBBackend is the group of servers behind the load balancer.
type LBBackend struct {
	LoadBalancer string // step
	Name         string
	Port         int
	Servers      []netip.Addr
	Forwarding   string // see ForwardingText
	Retries      string // see RetryText
	Timeouts     string // see TimeoutsText
	Check        string // see CheckText
}

// LBFrontend is the port on which the load balancer listens.
type LBFrontend struct {
	LoadBalancer, Backend string // steps
	Name                  string
	Port                  int
	Idle                  time.Duration // until a silent client is disconnected
	Denied                []netip.Addr  // nodes of lost zones

	// Only a public frontend has the rest.
	Rules   []string // see AccessRule
	Allowed []string // the ranges in them; not compared
	Closed  string   // the step of the backend that it has until then; not compared
}

// Machine is a node's Talos machine configuration.
type Machine struct {
	Node string
	Role estate.Role
	// Digest replaces the configuration, which is secret. It is empty if the configuration cannot
	// be rendered yet; Pending says why.
	Digest  string
	Pending string
}

// EtcdBootstrap is the one bootstrap in a cluster's life. A restore begins another life.
type EtcdBootstrap struct {
	Done     bool
	Snapshot string // whose data etcd starts with; empty if that does not matter
}

// EtcdMembers is etcd's membership with every control plane node as a voter.
type EtcdMembers struct{ Voters []string } // node names, sorted

// KubernetesNodes are the Ready nodes in Kubernetes.
type KubernetesNodes struct {
	Ready    []string // node names, sorted
	Cordoned []string // nodes that bastide cordoned to remove them; none should stay so
	Relabel  []string // workers whose labels or taints differ from the file; none should stay so

	Rejoining []string // nodes with a new server that Kubernetes does not fully know yet; none should stay so
}

func (VPC) Kind() Kind             { return KindVPC }
func (PrivateNetwork) Kind() Kind  { return KindPrivateNetwork }
func (SSHKey) Kind() Kind          { return KindSSHKey }
func (GatewayIP) Kind() Kind       { return KindGatewayIP }
func (Gateway) Kind() Kind         { return KindGateway }
func (Address) Kind() Kind         { return KindAddress }
func (GatewayNetwork) Kind() Kind  { return KindGatewayNetwork }
func (SecurityGroup) Kind() Kind   { return KindSecurityGroup }
func (PlacementGroup) Kind() Kind  { return KindPlacementGroup }
func (Volume) Kind() Kind          { return KindVolume }
func (Server) Kind() Kind          { return KindServer }
func (PrivateNIC) Kind() Kind      { return KindPrivateNIC }
func (Power) Kind() Kind           { return KindPower }
func (LoadBalancer) Kind() Kind    { return KindLoadBalancer }
func (LBAttachment) Kind() Kind    { return KindLBAttachment }
func (LBBackend) Kind() Kind       { return KindLBBackend }
func (LBFrontend) Kind() Kind      { return KindLBFrontend }
func (Machine) Kind() Kind         { return KindMachine }
func (EtcdBootstrap) Kind() Kind   { return KindEtcdBootstrap }
func (EtcdMembers) Kind() Kind     { return KindEtcdMembers }
func (KubernetesNodes) Kind() Kind { return KindKubernetesNodes }
