package estate

import "net/netip"

// APIVersion and Kind are the only ones that this build reads.
const (
	APIVersion = "bastide/v1"
	Kind       = "Estate"
	FileName   = "estate.yaml"
)

// Estate is one environment, with everything that bastide creates, runs and destroys.
type Estate struct {
	APIVersion   string       `yaml:"apiVersion" estate:"required,example=bastide/v1"` // version of this file's form
	Kind         string       `yaml:"kind" estate:"required,example=Estate"`           // what the file describes
	Name         string       `yaml:"name" estate:"required,example=staging"`          // at most 32 characters; nodes, load balancer and network are named after it
	Extends      string       `yaml:"extends"`                                         // a base file, or its folder; this file then has only what differs from it
	Scaleway     Scaleway     `yaml:"scaleway"`
	Secrets      Secrets      `yaml:"secrets"`
	Store        Store        `yaml:"store"`
	Talos        Talos        `yaml:"talos"`
	Kubernetes   Kubernetes   `yaml:"kubernetes"`
	Network      Network      `yaml:"network"`
	Admin        Admin        `yaml:"admin"`
	Edge         Edge         `yaml:"edge"`
	API          API          `yaml:"api"`
	ControlPlane ControlPlane `yaml:"controlPlane"`
	Pools        []Pool       `yaml:"pools"` // groups of worker nodes
	Addons       Addons       `yaml:"addons"`
	GitOps       *GitOps      `yaml:"gitops"` // Argo CD, which applies what is in a git repository
	Services     Services     `yaml:"services"`
	DNS          *DNS         `yaml:"dns"`    // records in a zone that exists at Scaleway
	Backup       *Backup      `yaml:"backup"` // regular etcd snapshots and restore points, which are on by default, and off-site copies

	// People are the members of the team, each with their own keys and rights.
	People []Person `yaml:"people"`

	// Tenants confines the pods of namespaces that run strangers' code.
	Tenants *Tenants `yaml:"tenants"`

	// HealthChecks have to hold before a node is drained, and before an upgrade.
	HealthChecks []HealthCheck `yaml:"healthChecks"`

	// Maintenance says what bastide maintain may do, and where it runs.
	Maintenance Maintenance `yaml:"maintenance"`

	// Frozen are names of nodes that bastide leaves alone: it does not configure, reboot, upgrade or remove them.
	Frozen []string `yaml:"frozen"`

	// Acknowledged are the warnings that you have read and accept, such as controlPlane.count or people.talos=ada.
	Acknowledged []string `yaml:"acknowledged"`

	// Protected makes destroy refuse. After an up with true, only false ends that, and a file without the field does not.
	Protected *bool `yaml:"protected"`
	// ProtectionUnread are the mistakes that may have been meant as Protected; only a Place has them.
	ProtectionUnread Problems `yaml:"-"`
	// ProtectionInherited is true if Protected comes from a base, and not from the environment's own file.
	ProtectionInherited bool `yaml:"-"`

	// Dir is the directory of the file; relative paths in it start there.
	Dir string `yaml:"-"`
	// File is the path that it was read from.
	File string `yaml:"-"`
	// Digest identifies the content of the file and its bases; only Load and LoadFor set it.
	Digest string `yaml:"-"`
	// Roster is empty in the parsed file; see With.
	Roster `yaml:"-"`
	// FileValues are the merged valuesFiles of built-in add-ons, by the add-on's name; see OwnValues.
	FileValues map[string]map[string]any `yaml:"-"`

	passedOver  Problems // warnings about files that a folder or pattern leaves out, and about doubtful forms
	unreadFiles Problems // see FileError

	unmet       map[string]Problems // see Unmet
	unmentioned Problems            // see RefuseUnmentioned
	inherited   []Inherited         // see Unmentioned

	patched patchSubjects
}

// Scaleway says where the estate is built. These values always win over the
// SCW_* environment and the scw configuration file.
type Scaleway struct {
	Project string   `yaml:"project" estate:"required,example=11111111-1111-4111-8111-111111111111"` // project UUID
	Region  string   `yaml:"region" estate:"required,example=fr-par"`                                // such as fr-par
	Zones   []string `yaml:"zones" estate:"required,example=[fr-par-1]"`                             // the zone of the gateway and the load balancer, and of the nodes, such as fr-par-1
	// LostZones are zones that you have given up. bastide does not read them, and replaces their nodes.
	LostZones []string `yaml:"lostZones"`
}

// Secrets names who can decrypt the machine secrets bundle, and the secrets that files refer to.
type Secrets struct {
	Recipients []string `yaml:"recipients" estate:"example=[age1...]"` // age public keys (age1...); needed unless people has an admin

	// Values are the secrets that patches, chart values and manifests refer to as ${NAME}, by name.
	Values map[string]SecretValue `yaml:"values"`
	// Read gives the values that this run has read. It is nil in the parsed file; see Estate.Reading.
	Read func(name string) (value string, known bool) `yaml:"-" json:"-"`
}

// SecretValue is a secret that patches, values and manifests refer to as ${NAME}. Without a source, it is
// in the environment's values.age.
type SecretValue struct {
	SecretManager string `yaml:"secretManager"` // path and name of a secret in Secret Manager, such as app/smtp; without it, `bastide secrets set` stores the value
	Key           string `yaml:"key"`           // one key of that secret, if it is a JSON object
	Example       string `yaml:"example"`       // a harmless value of the same form, for validate, render and rehearse
}

// Store is the estate's own bucket in object storage, the home of its lock,
// journals, images and backups. See Estate.BucketName.
type Store struct {
	Bucket  string   `yaml:"bucket"`  // name of the bucket; one is derived from project and name where none is given
	Replica *Replica `yaml:"replica"` // a second, off-site store for copies of the secrets bundle and of snapshots

	// Policy gives the bucket a policy that keeps your application's API key out, and restricts the API keys for
	// backups and for readers. It is on by default with services.buckets, backup.copies or exclude. False removes it.
	Policy *bool `yaml:"policy"`

	// Exclude are more IAM applications, by name or ID, that the policy keeps out.
	Exclude []string `yaml:"exclude"`
}

// Replica is an S3 store in another failure domain than the estate's own. What
// is kept there is encrypted before it leaves.
type Replica struct {
	Endpoint string `yaml:"endpoint" estate:"required,example=https://s3.example.net"` // https address of the store, without a bucket, a path or a key
	Region   string `yaml:"region" estate:"required,example=eu-west-1"`                // the store's own name for its region, which signatures name
	Bucket   string `yaml:"bucket" estate:"required,example=staging-replica"`          // a private bucket that exists there; bastide makes none
}

// Talos is the operating system of the nodes.
type Talos struct {
	Version    string   `yaml:"version" estate:"required,example=v1.14.1"` // such as v1.14.1
	Extensions []string `yaml:"extensions"`                                // official system extensions; their order is part of the schematic id
	KernelArgs []string `yaml:"kernelArgs"`                                // further kernel arguments, baked into the image in this order; part of the schematic id
	Snapshot   string   `yaml:"snapshot"`                                  // name or UUID of a block snapshot that holds the Talos disk; left out, bastide makes the image
	Image      Image    `yaml:"image"`
	Patches    Patches  `yaml:"patches"`
	// DiskEncryption encrypts the disks of new nodes; by default all but those with metal.volumes. A node keeps what it
	// has, because Talos encrypts a disk only when it first uses it.
	DiskEncryption *bool `yaml:"diskEncryption"`
	// FirstBootFirewall lets only the bastion configure a new Instance of a private estate. It is on by default,
	// except with talos.snapshot.
	FirstBootFirewall *bool `yaml:"firstBootFirewall"`
	// WorkloadIsolation runs the kubelet and the pods in namespaces of their own, apart from Talos's services. By
	// default, new nodes do so from Talos 1.14.2, and running ones stay as they are.
	WorkloadIsolation *bool `yaml:"workloadIsolation"`

	// FirstConfig is what an image does until the node is configured: a firewall, or nothing.
	FirstConfig string `yaml:"-"`
	// Arch is the processor of one of the images: empty for amd64, or ARM.
	Arch string `yaml:"-"`
}

// Image is how the image of the nodes' disks is made, where no snapshot is named.
type Image struct {
	Source string `yaml:"source" estate:"default=raw.zst"` // what is fetched from the Image Factory: raw.zst, raw.xz or qcow2
}

// Patches are files of strategic merge patches, relative to the estate file,
// applied in this order: all, then controlPlane or workers, then the pool's,
// then the node's.
type Patches struct {
	All          []string            `yaml:"all"`          // for every node
	ControlPlane []string            `yaml:"controlPlane"` // for control plane nodes
	Workers      []string            `yaml:"workers"`      // for the nodes of all pools
	Pools        map[string][]string `yaml:"pools"`        // by pool name
	Nodes        map[string][]string `yaml:"nodes"`        // by node name, such as staging-system-2
}

// Kubernetes is the cluster that runs on the nodes.
type Kubernetes struct {
	Version   string            `yaml:"version" estate:"required,example=1.36.3"` // such as 1.36.3
	APIServer APIServer         `yaml:"apiServer"`
	Etcd      Etcd              `yaml:"etcd"`
	Kubelet   Kubelet           `yaml:"kubelet"`
	Admission []AdmissionPlugin `yaml:"admission"` // configuration of admission plug-ins
	OIDC      *OIDC             `yaml:"oidc"`      // users of an identity provider, for kubectl

	PublicAPI  *PublicAPI  `yaml:"publicApi"`  // lets people use kubectl without the bastion
	Encryption *Encryption `yaml:"encryption"` // of more resources than Secrets in etcd; it needs Talos 1.14
}

// OIDC lets the users of an OpenID Connect provider log in to Kubernetes. They have no rights
// until a role binding names them or one of their groups.
type OIDC struct {
	Issuer   string `yaml:"issuer" estate:"required,example=https://login.example.org"` // address of the provider, exactly as in its tokens
	ClientID string `yaml:"clientID" estate:"required,example=kubernetes"`              // for which the provider issues tokens
	Username string `yaml:"username" estate:"default=email"`                            // claim with the user's name
	Groups   string `yaml:"groups" estate:"default=groups"`                             // claim with the user's groups
	Prefix   string `yaml:"prefix" estate:"default=oidc:"`                              // before names and groups, so that no user can take the name of another account
}

// APIServer holds kube-apiserver settings that are the user's.
type APIServer struct {
	ExtraArgs   map[string]string `yaml:"extraArgs"`   // kube-apiserver flags, without dashes; those that Talos or bastide decide are refused
	AuditPolicy string            `yaml:"auditPolicy"` // file with an audit.k8s.io/v1 Policy; empty keeps the default of Talos

	AuditWebhook *AuditWebhook `yaml:"auditWebhook"` // a receiver of the audit log
}

// AuditWebhook sends the API server's audit log to a receiver too. Events get lost while that is down.
type AuditWebhook struct {
	URL      string `yaml:"url" estate:"required,example=https://audit.example.org/events"` // gets lists of events by POST
	Token    string `yaml:"token"`                                                          // bearer token, as ${NAME} of secrets.values
	CABundle string `yaml:"caBundle"`                                                       // PEM file with the authority of the receiver's certificate; by default the public ones
}

// Encryption says what the API server encrypts in etcd besides Secrets, with the key of the secrets bundle. A cluster
// that has this section can read every resource encrypted or plain, so the list can change in both directions.
type Encryption struct {
	Resources []string `yaml:"resources"` // in the plural and with their group, such as configmaps or certificates.cert-manager.io
}

// AdmissionPlugin is one admission plug-in and the file with its configuration.
type AdmissionPlugin struct {
	Name          string `yaml:"name" estate:"required,example=PodSecurity"`                // such as PodSecurity
	Configuration string `yaml:"configuration" estate:"required,example=pod-security.yaml"` // file with its configuration, relative to the estate file
}

// Etcd holds etcd settings that are the user's.
type Etcd struct {
	Quota     Size              `yaml:"quota"`     // size limit of the database (quota-backend-bytes)
	ExtraArgs map[string]string `yaml:"extraArgs"` // etcd flags, without dashes
}

// Kubelet holds kubelet settings that are the user's.
type Kubelet struct {
	ExtraArgs map[string]string `yaml:"extraArgs"` // kubelet flags, without dashes
	// ExtraConfig is merged into the KubeletConfiguration document.
	ExtraConfig map[string]any `yaml:"extraConfig"`
}

// Network is how nodes reach each other, and the cluster's own ranges.
type Network struct {
	Mode     string  `yaml:"mode" estate:"default=private"`          // private: no node has a public address; public: each has one, and there is no private network
	CIDR     Prefix  `yaml:"cidr" estate:"example=172.16.0.0/22"`    // of the Private Network: private IPv4, /20 to /28; it cannot be changed later
	Pods     Prefix  `yaml:"pods" estate:"default=10.244.0.0/16"`    // each node takes a /24 of it
	Services Prefix  `yaml:"services" estate:"default=10.96.0.0/12"` // at most a /12
	Gateway  Gateway `yaml:"gateway"`
	// EdgeAddress reserves a public IPv4 address of the load balancers' own
	// family, for the load balancer that the cluster's ingress will ask for.
	EdgeAddress string `yaml:"edgeAddress" estate:"default=none"` // none or reserved
	AllowMail   bool   `yaml:"allowMail"`                         // Instances of a public estate may send mail; the account needs a verified identity
	// PreferPrivateRoute makes the gateway's default route win on private Instances, if another interface gets one too.
	// By default it does on new nodes, and running ones stay as they are.
	PreferPrivateRoute *bool `yaml:"preferPrivateRoute"`
	// VPC is the ID of an existing VPC of the project, in which bastide creates the estate's private network. It cannot
	// be changed later. Without it, the estate gets its own VPC.
	VPC string `yaml:"vpc"`
}

// Gateway is the public gateway: NAT for the nodes and the SSH bastion.
type Gateway struct {
	Type string `yaml:"type" estate:"default=VPC-GW-S"` // such as VPC-GW-S
}

// Admin says who may come in, and how.
type Admin struct {
	CIDRs   []Prefix `yaml:"cidrs" estate:"example=[198.51.100.7/32]"`         // public IPv4 ranges that may reach the bastion, or the nodes of a public estate; needed without admitCaller
	Door    string   `yaml:"door" estate:"default=bastion"`                    // bastion
	SSHKeys []string `yaml:"sshKeys" estate:"example=[~/.ssh/id_ed25519.pub]"` // public keys: a file (~ allowed) or the key itself; needed unless an admin of people has one

	// KubernetesCIDRs are public IPv4 ranges that reach only the Kubernetes API of a public estate, for people
	// who are no admins.
	KubernetesCIDRs []Prefix `yaml:"kubernetesCidrs"`
	// OpenToTheWorld allows ranges such as 0.0.0.0/0 in cidrs and kubernetesCidrs. Each run then says so.
	OpenToTheWorld bool `yaml:"openToTheWorld"`
	// TalosAPI says when cidrs reach the bastion, or the Talos API of a public estate: always, or
	// onDemand while bastide works on the nodes.
	TalosAPI string `yaml:"talosApi" estate:"default=always"`
	// AdmitCaller lets each command of an admin admit its own public address while it runs. It needs talosApi: onDemand.
	AdmitCaller bool `yaml:"admitCaller"`
	// AddressURL is an HTTPS URL that answers with the caller's IPv4 address as plain text, for admitCaller. It is not
	// asked if --caller-address or BASTIDE_CALLER_ADDRESS gives the address.
	AddressURL string `yaml:"addressUrl"`

	// PublicKeys are the admins' SSH keys as one line each, type and key without
	// comment, gathered by Load from SSHKeys and from people.
	PublicKeys []string `yaml:"-"`
}

// API is the Kubernetes API's load balancer and names.
type API struct {
	LoadBalancer string   `yaml:"loadBalancer" estate:"default=LB-S"` // such as LB-S
	Names        []string `yaml:"names"`                              // further DNS names in the API server's certificate
}

// ControlPlane is the control plane nodes; an odd number of them.
type ControlPlane struct {
	Count     int               `yaml:"count" estate:"default=3"`                  // 1, 3, 5 or 7
	Zones     []string          `yaml:"zones"`                                     // zones of the region over which the nodes are spread; by default that of scaleway.zones
	Type      string            `yaml:"type" estate:"required,example=PLAY2-NANO"` // Instance type, such as PLAY2-NANO
	Disk      Disk              `yaml:"disk"`
	Ephemeral *Disk             `yaml:"ephemeral"` // a second volume for EPHEMERAL, where wanted
	Labels    map[string]string `yaml:"labels"`    // node labels

	Workloads bool `yaml:"workloads"` // its nodes also run applications, and load balancers lead to them

	Names []string `yaml:"names"` // host names of the first nodes; a node cannot change its name
}

// Pool is a group of worker nodes that are alike.
type Pool struct {
	Name      string            `yaml:"name" estate:"required,example=system"`      // its nodes are called ESTATE-POOL-1 and on
	Count     int               `yaml:"count" estate:"required,example=2"`          // number of nodes; 0 is allowed
	Zones     []string          `yaml:"zones"`                                      // zones of the region over which the nodes are spread; by default that of scaleway.zones
	Type      string            `yaml:"type" estate:"required,example=PLAY2-MICRO"` // Instance type, such as PLAY2-MICRO, or a type of Elastic Metal, such as EM-A116X-SSD
	Disk      Disk              `yaml:"disk"`
	Ephemeral *Disk             `yaml:"ephemeral"` // a second volume for EPHEMERAL, where wanted
	Metal     *Metal            `yaml:"metal"`     // only for types of Elastic Metal
	Labels    map[string]string `yaml:"labels"`    // node labels; workers cannot set those of kubernetes.io on themselves
	Taints    []Taint           `yaml:"taints"`    // node taints
	Names     []string          `yaml:"names"`     // host names of its first nodes, such as edge-01; a node cannot change its name

	// Extensions are system extensions for the nodes of this pool, after those of talos.extensions. The pool then has its
	// own image.
	Extensions []string `yaml:"extensions"`

	MaxCount       int  `yaml:"maxCount"`                          // bastide autoscale may add nodes until the pool has this many
	MaxUnavailable int  `yaml:"maxUnavailable" estate:"default=1"` // how many of its nodes may reboot at the same time, for changes and upgrades
	Canary         bool `yaml:"canary"`                            // upgrade Talos here first, and go on only if these nodes still work some minutes later
}

// Metal is how servers of Elastic Metal are ordered and installed.
type Metal struct {
	Disk        MetalDisk `yaml:"disk"`
	Billing     string    `yaml:"billing" estate:"default=hourly"` // hourly or monthly
	Unencrypted bool      `yaml:"unencrypted"`                     // new nodes of this pool ignore talos.diskEncryption; for mainboards whose UUID cannot be a key

	Bandwidth string        `yaml:"bandwidth"` // paid option for more public bandwidth, such as 1Gbps
	Volumes   []LocalVolume `yaml:"volumes"`   // partitions on the other disks of each server; each is a PersistentVolume
}

// LocalVolume is a partition on a disk of Elastic Metal that does not have Talos.
type LocalVolume struct {
	Name      string `yaml:"name" estate:"required,example=data"`  // its PersistentVolume is called NODE.NAME
	Size      Size   `yaml:"size" estate:"required,example=200GB"` // it cannot change later
	Namespace string `yaml:"namespace"`                            // only claims of this namespace get it; without it, all but those of tenants
}

// MetalDisk says which disk of the server gets Talos. Exactly one has to match.
type MetalDisk struct {
	MinSize   Size   `yaml:"minSize" estate:"default=10GB"` // the disk has at least this size
	Transport string `yaml:"transport"`                     // such as sata or nvme
	Model     string `yaml:"model"`                         // as lsblk shows it
	Path      string `yaml:"path"`                          // such as /dev/sda; position is safer, because names can change between boots
	Position  int    `yaml:"position"`                      // which of the disks that match, from 1, in the order of their ports
}

// Disk is a block storage volume.
type Disk struct {
	Size Size `yaml:"size" estate:"default=20GB"` // whole decimal GB, up to 10TB; at least 7GB for a root volume that holds everything
	IOPS int  `yaml:"iops" estate:"default=5000"` // 5000 or 15000
}

// Taint is a Kubernetes node taint.
type Taint struct {
	Key    string `yaml:"key" estate:"required,example=dedicated"`     // such as dedicated, or a domain and a name
	Value  string `yaml:"value"`                                       // may be left out
	Effect string `yaml:"effect" estate:"required,example=NoSchedule"` // NoSchedule, PreferNoSchedule, NoExecute

	Startup bool `yaml:"startup"` // a controller removes it, so a node gets it only when it joins
}

// Size is a number of bytes, written as 20GB (decimal) or 20GiB.
type Size int64

// Prefix is an address range in CIDR notation; its zero value means "not given".
type Prefix struct{ netip.Prefix }
