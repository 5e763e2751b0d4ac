// Package hardware has the interfaces between the simulated Scaleway API and what it
// controls: machines, load balancers, gateways, databases and object storage. The API
// calls these interfaces and knows nothing of Talos or SSH. The packages that implement
// them know nothing of HTTP or of Scaleway's states.
package hardware

import (
	"context"
	"net/netip"
	"time"
)

// Machine is an Instance as its firmware sees it at the start.
type Machine struct {
	ServerID       string
	Name           string // as given at creation
	Hostname       string // derived from the name, what the metadata service tells
	Zone           string
	Project        string
	CommercialType string
	Arch           string // its processor: arm64, or empty for amd64
	RAMBytes       int64
	CPUs           int
	PublicIPs      []netip.Addr
	NICs           []NIC
	Volumes        []Volume          // in slot order; the first with Boot set, else slot 0, is the boot disk
	UserData       map[string][]byte // key to raw value
	Group          *SecurityGroup    // filters the public addresses; nil admits all
	// NoMetadata is true for Elastic Metal, which has no metadata service.
	NoMetadata bool
	UUID       string // of its mainboard; empty for the server's ID
	// BootsRescue is true for an Instance whose boot type is rescue. RescueKeys may log in there.
	BootsRescue bool
	RescueKeys  []string
}

// NIC is a private network interface with its leased address.
type NIC struct {
	ID        string
	MAC       string
	NetworkID string
	Address   netip.Prefix // with the subnet's mask
	// Gateway is the default route from DHCP, invalid if the private network has no ready
	// gateway that pushes one.
	Gateway netip.Addr
	// Masquerade is the public address from which others see what the gateway forwards.
	Masquerade netip.Addr
	// VLAN is the network's number on the public interface of a server of Elastic Metal. There, MAC is that
	// interface's, and the operating system has to configure the VLAN and the address itself.
	VLAN int
}

// SecurityGroup is what a security group lets into its machines: the first rule that
// is about a connection decides. It is never changed, only replaced.
type SecurityGroup struct {
	Drop  bool           // what no rule is about
	Rules []SecurityRule // for TCP
	// Only real nodes send these protocols.
	UDP, ICMP []SecurityRule
}

// SecurityRule is about the connections from a range to some ports.
type SecurityRule struct {
	Drop        bool
	From        netip.Prefix
	First, Last int
}

// Volume is a disk. It keeps its content when it moves to another machine.
type Volume struct {
	ID        string
	SizeBytes int64
	// Image is the volume's source; nil for an empty volume.
	Image *TalosImage
	// Device is Linux's name for it; empty names disks in their order, vda first.
	Device string
	// Full says that other data takes all of it: a file system, or partitions.
	Full bool
}

// TalosImage describes the Talos disk image behind a snapshot.
type TalosImage struct {
	Version    string   // such as v1.13.5
	Schematic  string   // Image Factory schematic id
	Extensions []string // official extension names of that schematic
	KernelArgs []string // the schematic's own arguments of the kernel
	Platform   string   // what Talos takes the machine for; empty means metal
	Text       string   // the schematic itself; empty if it is not known
	Arch       string   // for which processor it is: arm64, or empty for amd64
}

// Machines runs machines. Calls return at once. What a machine does shows in its own
// network services.
type Machines interface {
	// PowerOn boots a machine from its current disks.
	PowerOn(m Machine)
	// PowerOff stops a machine; its disks stay. It returns when the machine's listeners
	// and processes are gone.
	PowerOff(serverID string)
	// Shutdown presses the power button of a machine, and returns when it is off. A machine that
	// cannot shut down loses its power.
	Shutdown(serverID string)
	// Reboot restarts a machine with the given hardware.
	Reboot(m Machine)
	// Remove stops and forgets a deleted machine: another one may get its name. Its disks
	// stay.
	Remove(serverID string)
	// Filter changes the security group of a machine. Open connections stay.
	Filter(serverID string, g *SecurityGroup)
	// Join changes the VLANs that lead to a machine, also while it runs.
	Join(serverID string, vlans []NIC)
	// DeleteVolume deletes the content of a volume.
	DeleteVolume(volumeID string)
}

// Metal is a server of Elastic Metal as its firmware sees it at the start. Its machine has
// no volumes: what it boots from its disks follows from the bytes on them.
type Metal struct {
	Machine
	Disks    []MetalDisk // in the order of their ports
	Rescue   *Rescue     // nil boots from the disks
	BootDisk int         // index of the only disk that the firmware boots
	Swapped  bool        // in this boot, Linux names equal disks in reverse order
	Used     bool        // new disks have a file system
	Installs bool        // it boots Scaleway's installer, which writes a mirrored system and runs nothing
}

// MetalDisk is a disk that belongs to its server.
type MetalDisk struct {
	Device    string // as Linux names it in the order of the ports, such as nvme0n1
	Kind      string // NVMe, SSD, HDD or MMC
	SizeBytes int64
}

// Rescue is a system from the network, and who may log in.
type Rescue struct {
	User, Password string
	AuthorizedKeys []string
	// Impostor lets every connection but the first one see another host key.
	Impostor bool
	Lacks    []string // programs that this system does not have
	FreeSudo bool     // sudo asks for no password
}

// Metals runs servers of Elastic Metal.
type Metals interface {
	// PowerOn boots a server, which it first switches off if it runs.
	PowerOn(m Metal)
	// PowerOff returns when nothing runs on the server any more. Its disks stay.
	PowerOff(id string)
	// Join changes the VLANs that lead to a server.
	Join(id string, vlans []NIC)
	// Remove also deletes the disks.
	Remove(id string)
}

// Balancer is a load balancer's complete configuration. Source addresses of
// private attachments are those of the balancer.
type Balancer struct {
	ID          string
	PublicIPs   []netip.Addr
	Attachments []Attachment // ready ones only
	Frontends   []Frontend
}

// Attachment is an address in a private network.
type Attachment struct {
	NetworkID string
	Address   netip.Addr
}

// Frontend is a listening port and its target.
type Frontend struct {
	Port    int
	Backend Backend
	// Allow lists the only ranges that may connect if AllowOnly is set.
	AllowOnly bool
	Allow     []netip.Prefix
	Deny      []netip.Prefix // of the rules before the first that allows
}

// Backend is a pool of TCP servers with a health check.
type Backend struct {
	Port           int
	Servers        []netip.Addr
	CheckPort      int
	CheckHTTP      bool
	CheckHTTPS     bool   // with neither, the check is plain TCP
	CheckURI       string // for both
	CheckCode      int    // the status that they expect
	CheckDelay     time.Duration
	CheckTimeout   time.Duration
	CheckRetries   int
	ConnectTimeout time.Duration
	Retries        int  // how often a connection that failed is tried again
	Redispatch     bool // each time with another server
}

// Balancers runs load balancers.
type Balancers interface {
	// Apply starts or changes a balancer. Connections that the change does not concern
	// stay open.
	Apply(b Balancer)
	Remove(id string)
	// Health is the result of a backend's checks of one server. It is zero before the
	// first check, and if no frontend leads to the backend.
	Health(id string, b Backend, server netip.Addr) Health
}

// Health is the state of a server behind a load balancer.
type Health struct {
	Checked bool
	Up      bool
	Since   time.Time // of Up
}

// Gateway is the configuration of a public gateway's network.
type Gateway struct {
	ID             string
	PublicIP       netip.Addr
	Attachments    []Attachment
	BastionEnabled bool
	BastionPort    int
	// BastionAllowed are the source ranges that the bastion accepts. The
	// simulator's clients all live in 127.0.0.0/8: see docs/develop/fidelity.md for how
	// their source is judged.
	BastionAllowed []netip.Prefix
	// AuthorizedKeys are the project's SSH public keys in authorized_keys
	// form, as last pushed to the gateway.
	AuthorizedKeys []string
}

// Gateways runs the public gateways' bastions.
type Gateways interface {
	Apply(g Gateway)
	Remove(id string)
}

// Database is a managed PostgreSQL's complete configuration.
type Database struct {
	ID     string
	Engine string // such as PostgreSQL-17
	// From is the database whose content this one starts with; may be empty.
	From      string
	Endpoints []DatabaseEndpoint
	// Certificate and Key are its TLS certificate, as PEM.
	Certificate, Key []byte
	Roles            []DatabaseRole
	Databases        []string
	Grants           []DatabaseGrant
}

// DatabaseEndpoint is an address of the database: in a private network or, without a
// network, a public one for certain ranges.
type DatabaseEndpoint struct {
	NetworkID string
	Address   netip.Addr
	Port      int
	Allow     []netip.Prefix
}

// DatabaseRole is a user with a verifier of the password in PostgreSQL's own form
// (SCRAM-SHA-256$...). Nobody has the password itself.
type DatabaseRole struct {
	Name, Verifier string
	Admin          bool
}

// DatabaseGrant is a role's right in a database: readonly, readwrite, all, or none.
type DatabaseGrant struct {
	Database, Role, Permission string

	Repeats int // how often it was set again; each time, it covers the tables that exist then
}

// LoadOptions say how the load of a dump differs from the usual one, which keeps owners and drops grants.
type LoadOptions struct{ KeepGrants, DropOwners bool }

// Databases runs managed databases. Calls return when they have taken effect or failed.
type Databases interface {
	Apply(d Database)
	Remove(id string)
	// Dump and Load take and restore a backup of one logical database.
	Dump(id, database string) ([]byte, error)
	Load(id, database string, dump []byte, o LoadOptions) error
	// Sizes has the bytes of each logical database. It is empty while no engine runs.
	Sizes(id string) map[string]int64
	// CustomGrants returns the grants whose role has other rights on some table. It is empty while no engine runs.
	CustomGrants(id string) []DatabaseGrant
}

// NodeEvent is an event from a fault script that happens to a machine.
type NodeEvent struct {
	Node   string         `json:"node" yaml:"node"` // machine name
	Event  string         `json:"event" yaml:"event"`
	Params map[string]any `json:"params,omitempty" yaml:"params,omitempty"`
}

// Trouble is implemented by packages that can apply node events.
type Trouble interface {
	// Event applies to a machine, or if none of that name runs, to the next boot of one.
	Event(ctx context.Context, e NodeEvent) error
	// Check refuses an impossible event, so that a later one fails at once.
	Check(e NodeEvent) error
}

// Store is the region's object storage for the API's pages and its reset. Clients talk to
// it directly.
type Store interface {
	// Reset empties the store.
	Reset()
	// Buckets lists all buckets by name.
	Buckets() []Bucket
	// Age makes the objects of a bucket older whose keys have a prefix.
	Age(bucket, prefix string, by time.Duration) error
}

// Bucket is a bucket and the amount of its content.
type Bucket struct {
	Name       string   `json:"name"`
	Region     string   `json:"region"`
	Project    string   `json:"project_id"`
	Versioning string   `json:"versioning,omitempty"` // Enabled, Suspended or empty
	ObjectLock bool     `json:"object_lock"`
	Tags       []string `json:"tags,omitempty"` // key=value
	Objects    int      `json:"objects"`        // keys with a current version
	Versions   int      `json:"versions"`       // delete markers too
	Uploads    int      `json:"uploads"`        // multipart uploads that have not ended
	Bytes      int64    `json:"bytes"`          // all versions and parts
}
