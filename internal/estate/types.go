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
	// The version of the file's format, which is `bastide/v1`.
	APIVersion string `yaml:"apiVersion" estate:"required,example=bastide/v1"`
	// What the file describes, which is `Estate`.
	Kind string `yaml:"kind" estate:"required,example=Estate"`
	// The cluster's name, in lower-case letters, digits and dashes. Nodes are named `NAME-cp-1`, `NAME-POOL-1` and so
	// on, so the name cannot change later.
	Name string `yaml:"name" estate:"required,example=staging"`
	// The path of a base file, or of its folder. This file then contains only what differs from the base.
	Extends string `yaml:"extends"`
	// Where the cluster is created. These fields override the `SCW_*` variables and the `scw` configuration file.
	Scaleway Scaleway `yaml:"scaleway"`
	// Who can decrypt `secrets.age`, and the secrets that your files refer to.
	Secrets Secrets `yaml:"secrets"`
	// The cluster's bucket, which stores etcd snapshots, journals and the lock, and the off-site bucket.
	Store Store `yaml:"store"`
	// The operating system of the nodes.
	Talos Talos `yaml:"talos"`
	// The version and the settings of Kubernetes.
	Kubernetes Kubernetes `yaml:"kubernetes"`
	// The nodes' network, and the cluster's address ranges.
	Network Network `yaml:"network"`
	// The IP addresses and SSH keys with which you reach the cluster.
	Admin Admin `yaml:"admin"`
	// The proxy that serves your hosts over HTTPS, with their DNS records and certificates.
	Edge Edge `yaml:"edge"`
	// The load balancer and the names of the Kubernetes API.
	API API `yaml:"api"`
	// The control plane nodes.
	ControlPlane ControlPlane `yaml:"controlPlane"`
	// The groups of worker nodes.
	Pools []Pool `yaml:"pools"`
	// What bastide installs in the cluster.
	Addons Addons `yaml:"addons"`
	// Installs Argo CD, and points it at your git repository.
	GitOps *GitOps `yaml:"gitops"`
	// The Scaleway services that your application needs.
	Services Services `yaml:"services"`
	// The records that bastide manages in a DNS zone at Scaleway.
	DNS *DNS `yaml:"dns"`
	// Scheduled etcd snapshots and restore points, which are on by default, and off-site copies.
	Backup *Backup `yaml:"backup"`
	// The members of the team, each with their own credentials and role.
	People []Person `yaml:"people"`
	// Confines namespaces that run code that you do not trust.
	Tenants *Tenants `yaml:"tenants"`
	// Conditions on Kubernetes objects that have to hold before a node is drained, and before an upgrade.
	HealthChecks []HealthCheck `yaml:"healthChecks"`
	// What `bastide maintain` is allowed to do unattended, and where it sends alerts.
	Maintenance Maintenance `yaml:"maintenance"`
	// The names of nodes that bastide does not configure, reboot, upgrade or remove.
	Frozen []string `yaml:"frozen"`
	// The warnings that you accept, such as `controlPlane.count` or `people.talos=ada`.
	Acknowledged []string `yaml:"acknowledged"`
	// `true` makes `destroy` refuse to run. After an `up` with `true`, only `false` ends the protection; removing the
	// field does not.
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
	// The ID of the Scaleway project.
	Project string `yaml:"project" estate:"required,example=11111111-1111-4111-8111-111111111111"`
	// The Scaleway region.
	Region string `yaml:"region" estate:"required,example=fr-par"`
	// A list with exactly one zone, for the gateway, the load balancer and all nodes without their own `zones`. It
	// cannot be `fr-par-3`, which offers no gateways or load balancers, but you can put nodes there.
	Zones []string `yaml:"zones" estate:"required,example=[fr-par-1]"`
	// The zones that you have abandoned. bastide no longer queries them, and replaces their nodes.
	LostZones []string `yaml:"lostZones"`
}

// Secrets names who can decrypt the machine secrets bundle, and the secrets that files refer to.
type Secrets struct {
	// The age public keys to which `secrets.age` is encrypted. SSH keys are refused, and so is a mix of classic and
	// post-quantum age keys. Default: required without an admin in `people`.
	Recipients []string `yaml:"recipients" estate:"example=[age1...]"`
	// The secrets that your files refer to as `${NAME}`, by name. `NAME: {}` means that the value is in `values.age`.
	Values map[string]SecretValue `yaml:"values"`
	// Read gives the values that this run has read. It is nil in the parsed file; see Estate.Reading.
	Read func(name string) (value string, known bool) `yaml:"-" json:"-"`
}

// SecretValue is a secret that patches, values and manifests refer to as ${NAME}. Without a source, it is
// in the environment's values.age.
type SecretValue struct {
	// The secret's path and name in Secret Manager, such as `app/smtp`.
	SecretManager string `yaml:"secretManager"`
	// The key to read, if the value in Secret Manager is a JSON object.
	Key string `yaml:"key"`
	// A harmless value in the same format, which `validate`, `render` and `rehearse` use instead of the secret.
	Example string `yaml:"example"`
}

// Store is the estate's own bucket in object storage, the home of its lock,
// journals, images and backups. See Estate.BucketName.
type Store struct {
	// The name of the cluster's bucket. A new name is refused while the old bucket contains backups. Default: derived
	// from the project and `name`.
	Bucket string `yaml:"bucket"`
	// The off-site bucket, at another provider. It stores encrypted copies of the secrets bundle, etcd snapshots and
	// restore points.
	Replica *Replica `yaml:"replica"`
	// `true` gives the bucket a policy that keeps your application's API key out, and restricts the API keys for
	// backups and for readers. `false` removes that policy. Default: on with `services.buckets`, `backup.copies` or
	// `store.exclude`.
	Policy *bool `yaml:"policy"`
	// More IAM applications, by name or ID, that the policy keeps out.
	Exclude []string `yaml:"exclude"`
}

// Replica is an S3 store in another failure domain than the estate's own. What
// is kept there is encrypted before it leaves.
type Replica struct {
	// The provider's S3 service, as `https://HOST`.
	Endpoint string `yaml:"endpoint" estate:"required,example=https://s3.example.net"`
	// The bucket's region. Write `us-east-1` if the provider has no regions.
	Region string `yaml:"region" estate:"required,example=eu-west-1"`
	// The name of an existing private bucket. Dots are allowed.
	Bucket string `yaml:"bucket" estate:"required,example=staging-replica"`
}

// Talos is the operating system of the nodes.
type Talos struct {
	// The Talos version, such as `v1.14.9`.
	Version string `yaml:"version" estate:"required,example=v1.14.9"`
	// Official system extensions, such as `siderolabs/gvisor`. Their order is part of the image's schematic ID.
	Extensions []string `yaml:"extensions"`
	// Extra kernel arguments, one per item, in an order that is part of the schematic ID. bastide adds `console=tty0
	// console=ttyS0` on amd64 Instances and `iommu=pt` on `EM-A11*` servers, unless you set the same parameter.
	// Existing nodes get the arguments at their next upgrade.
	KernelArgs []string `yaml:"kernelArgs"`
	// The name or UUID of your own disk snapshot, to use instead of bastide's image.
	Snapshot string `yaml:"snapshot"`
	// How bastide builds the nodes' image.
	Image Image `yaml:"image"`
	// Files with strategic merge patches for the machine configuration. bastide applies `all` first, then
	// `controlPlane` or `workers`, then the pool's patches, and finally the node's.
	Patches Patches `yaml:"patches"`
	// Encrypts the disks of new nodes. Existing nodes stay as they are, because Talos encrypts only empty disks.
	// Default: on, except for pools with `metal.volumes`.
	DiskEncryption *bool `yaml:"diskEncryption"`
	// Allows only the bastion to configure a new private Instance, so that a pod cannot take it over. The firewall is
	// part of the image, so existing nodes get it at their next upgrade. Default: on, except with `talos.snapshot`.
	FirstBootFirewall *bool `yaml:"firstBootFirewall"`
	// Runs the kubelet and all pods in process and mount namespaces separate from Talos's own services. Running nodes
	// stay as they are, unless you write a value: `up` then reboots each node that differs. It is incompatible with
	// in-tree iSCSI volumes, and with programs that access the node's processes through `hostPID`. Default: on for new
	// nodes, from Talos 1.14.2.
	WorkloadIsolation *bool `yaml:"workloadIsolation"`

	// FirstConfig is what an image does until the node is configured: a firewall, or nothing.
	FirstConfig string `yaml:"-"`
	// Arch is the processor of one of the images: empty for amd64, or ARM.
	Arch string `yaml:"-"`
}

// Image is how the image of the nodes' disks is made, where no snapshot is named.
type Image struct {
	// The format in which bastide downloads Talos from the Image Factory.
	Source string `yaml:"source" estate:"default=raw.zst"`
}

// Patches are files of strategic merge patches, relative to the estate file,
// applied in this order: all, then controlPlane or workers, then the pool's,
// then the node's.
type Patches struct {
	// The patches for all nodes.
	All []string `yaml:"all"`
	// The patches for the control plane nodes.
	ControlPlane []string `yaml:"controlPlane"`
	// The patches for all workers.
	Workers []string `yaml:"workers"`
	// The patches for one pool, keyed by its name.
	Pools map[string][]string `yaml:"pools"`
	// The patches for one node, keyed by its name, such as `staging-web-2`.
	Nodes map[string][]string `yaml:"nodes"`
}

// Kubernetes is the cluster that runs on the nodes.
type Kubernetes struct {
	// The Kubernetes version, such as `1.36.3`.
	Version string `yaml:"version" estate:"required,example=1.36.3"`
	// Settings of the API server.
	APIServer APIServer `yaml:"apiServer"`
	// Settings of etcd.
	Etcd Etcd `yaml:"etcd"`
	// Settings of the kubelet.
	Kubelet Kubelet `yaml:"kubelet"`
	// The configuration of admission plug-ins.
	Admission []AdmissionPlugin `yaml:"admission"`
	// Lets the users of an OpenID Connect provider log in. They have no rights until a role binding names them or one
	// of their groups.
	OIDC *OIDC `yaml:"oidc"`
	// Gives a private cluster a public endpoint, so that kubectl works without the bastion.
	PublicAPI *PublicAPI `yaml:"publicApi"`
	// Encrypts more resources than Secrets in etcd. It needs Talos 1.14 or later. Once you have used it, keep at least
	// `encryption: {}`, so that the API server can read what it encrypted earlier.
	Encryption *Encryption `yaml:"encryption"`
}

// OIDC lets the users of an OpenID Connect provider log in to Kubernetes. They have no rights
// until a role binding names them or one of their groups.
type OIDC struct {
	// The provider's URL, exactly as in its tokens.
	Issuer string `yaml:"issuer" estate:"required,example=https://login.example.org"`
	// The client for which the provider issues tokens.
	ClientID string `yaml:"clientID" estate:"required,example=kubernetes"`
	// The token claim that contains the user's name.
	Username string `yaml:"username" estate:"default=email"`
	// The token claim that contains the user's groups.
	Groups string `yaml:"groups" estate:"default=groups"`
	// What Kubernetes puts before user and group names, so that no user can take the name of another account.
	Prefix string `yaml:"prefix" estate:"default=oidc:"`
}

// APIServer holds kube-apiserver settings that are the user's.
type APIServer struct {
	// Extra flags, without their leading dashes. A flag is refused if Talos or another field already sets it.
	ExtraArgs map[string]string `yaml:"extraArgs"`
	// A file that contains an `audit.k8s.io/v1` `Policy`. Default: the policy of Talos.
	AuditPolicy string `yaml:"auditPolicy"`
	// Sends the audit log to a receiver too. While the receiver is down, events are written only to the nodes' disks.
	AuditWebhook *AuditWebhook `yaml:"auditWebhook"`
}

// AuditWebhook sends the API server's audit log to a receiver too. Events get lost while that is down.
type AuditWebhook struct {
	// The HTTPS URL to which events are posted. Changing it reboots the control plane.
	URL string `yaml:"url" estate:"required,example=https://audit.example.org/events"`
	// The receiver's bearer token, written as `${NAME}`.
	Token string `yaml:"token"`
	// A PEM file with the receiver's certificate authority. Default: the public authorities.
	CABundle string `yaml:"caBundle"`
}

// Encryption says what the API server encrypts in etcd besides Secrets, with the key of the secrets bundle. A cluster
// that has this section can read every resource encrypted or plain, so the list can change in both directions.
type Encryption struct {
	// The resources to encrypt, in the plural and with their group, such as `configmaps` or
	// `certificates.cert-manager.io`. You can remove entries later.
	Resources []string `yaml:"resources"`
}

// AdmissionPlugin is one admission plug-in and the file with its configuration.
type AdmissionPlugin struct {
	// The plug-in, such as `PodSecurity`.
	Name string `yaml:"name" estate:"required,example=PodSecurity"`
	// The file with its configuration.
	Configuration string `yaml:"configuration" estate:"required,example=pod-security.yaml"`
}

// Etcd holds etcd settings that are the user's.
type Etcd struct {
	// The maximum size of the etcd database, from 512MiB to 8GiB. The disk needs room for twice that size, because
	// defragmenting writes a copy. Default: `2GiB`.
	Quota Size `yaml:"quota"`
	// Extra flags, without their leading dashes. A flag is refused if Talos or another field already sets it.
	ExtraArgs map[string]string `yaml:"extraArgs"`
}

// Kubelet holds kubelet settings that are the user's.
type Kubelet struct {
	// Extra flags, without their leading dashes. A flag is refused if Talos or another field already sets it.
	ExtraArgs map[string]string `yaml:"extraArgs"`
	// Extra `KubeletConfiguration` fields. A field is refused if Talos or another field of this file already sets it.
	ExtraConfig map[string]any `yaml:"extraConfig"`
}

// Network is how nodes reach each other, and the cluster's own ranges.
type Network struct {
	// With `private`, no node has a public address. With `public`, each node has one, and there is no private network.
	// It cannot change later.
	Mode string `yaml:"mode" estate:"default=private"`
	// The address range of the private network, /20 to /28. It cannot change later. Default: required if private.
	CIDR Prefix `yaml:"cidr" estate:"example=172.16.0.0/22"`
	// The pods' address range, /8 to /24, of which each node uses a /24. It cannot change later.
	Pods Prefix `yaml:"pods" estate:"default=10.244.0.0/16"`
	// The Services' address range, /12 to /24. It cannot change later.
	Services Prefix `yaml:"services" estate:"default=10.96.0.0/12"`
	// The Public Gateway, which provides NAT for the nodes, and the SSH bastion.
	Gateway Gateway `yaml:"gateway"`
	// `reserved` reserves a public IPv4 address for a load balancer that the cluster creates, and `none` does not.
	EdgeAddress string `yaml:"edgeAddress" estate:"default=none"`
	// Allows the Instances of a public cluster to send mail. The account needs a verified identity.
	AllowMail bool `yaml:"allowMail"`
	// Makes private Instances use the gateway even if their other interface gets a default route too. Running nodes
	// stay as they are, unless you write a value: each node that differs then loses its address until it has a new DHCP
	// lease. Default: on for new nodes.
	PreferPrivateRoute *bool `yaml:"preferPrivateRoute"`
	// The ID of an existing VPC in the project, for the private network. It cannot change later. Default: a new VPC.
	VPC string `yaml:"vpc"`
}

// Gateway is the public gateway: NAT for the nodes and the SSH bastion.
type Gateway struct {
	// The gateway's type. bastide does not change the type of an existing gateway.
	Type string `yaml:"type" estate:"default=VPC-GW-S"`
}

// Admin says who may come in, and how.
type Admin struct {
	// The public IPv4 ranges that are allowed to reach the bastion, or the APIs of public nodes. No range can be larger
	// than a /16, and together they can cover at most four /16s. Default: required without `admitCaller`.
	CIDRs []Prefix `yaml:"cidrs" estate:"example=[198.51.100.7/32]"`
	// How bastide reaches private nodes. `bastion` is the only value.
	Door string `yaml:"door" estate:"default=bastion"`
	// SSH public keys, or files that contain them; a path can begin with `~`. bastide refuses DSA keys, RSA keys under
	// 2048 bits, and keys with options. If you remove a key, `up` deletes it at Scaleway. Default: required without an
	// admin's `sshKey`.
	SSHKeys []string `yaml:"sshKeys" estate:"example=[~/.ssh/id_ed25519.pub]"`
	// In a public cluster, the ranges that are allowed to reach only the Kubernetes API. The size limits of
	// `admin.cidrs` apply.
	KubernetesCIDRs []Prefix `yaml:"kubernetesCidrs"`
	// Allows wider ranges, such as `0.0.0.0/0`, in `admin.cidrs` and `admin.kubernetesCidrs`, with a warning. Use it
	// for `admin.cidrs` only in a private cluster without Elastic Metal, where it exposes nothing but the bastion. In
	// any other cluster, `up` creates no node, because a stranger could configure it.
	OpenToTheWorld bool `yaml:"openToTheWorld"`
	// When `admin.cidrs` can reach the bastion, or the Talos API of a public cluster: `always`, or `onDemand` for only
	// as long as a command runs.
	TalosAPI string `yaml:"talosApi" estate:"default=always"`
	// Lets each command of an admin admit its own public address while it runs. It needs `talosApi: onDemand`, and does
	// not work with Elastic Metal.
	AdmitCaller bool `yaml:"admitCaller"`
	// For `admitCaller`, an HTTPS URL that answers with nothing but the caller's IPv4 address. `--caller-address` and
	// `BASTIDE_CALLER_ADDRESS` override it.
	AddressURL string `yaml:"addressUrl"`

	// PublicKeys are the admins' SSH keys as one line each, type and key without
	// comment, gathered by Load from SSHKeys and from people.
	PublicKeys []string `yaml:"-"`
}

// API is the Kubernetes API's load balancer and names.
type API struct {
	// The type of the load balancer for the Kubernetes API. A private cluster always has one, and a public cluster does
	// without.
	LoadBalancer string `yaml:"loadBalancer" estate:"default=LB-S"`
	// Extra DNS names for the API server certificate.
	Names []string `yaml:"names"`
}

// ControlPlane is the control plane nodes; an odd number of them.
type ControlPlane struct {
	// The number of control plane nodes.
	Count int `yaml:"count" estate:"default=3"`
	// The zones across which the nodes are spread. Default: `scaleway.zones`.
	Zones []string `yaml:"zones"`
	// An Instance type with at least 2 GB of memory, such as `PLAY2-NANO`. Types with Windows are refused.
	Type string `yaml:"type" estate:"required,example=PLAY2-NANO"`
	// The root volume, of at least 7GB. With an `ephemeral` volume, 5GB is enough.
	Disk Disk `yaml:"disk"`
	// An optional second volume for images, logs and etcd, of at least 5GB.
	Ephemeral *Disk `yaml:"ephemeral"`
	// Node labels, except those that the kubelet or the cloud controller sets.
	Labels map[string]string `yaml:"labels"`
	// Lets these nodes also run your applications, and receive traffic from load balancers. If you disable it, pods
	// that are already there keep running.
	Workloads bool `yaml:"workloads"`
	// Custom names for the first nodes. You cannot rename a node.
	Names []string `yaml:"names"`
}

// Pool is a group of worker nodes that are alike.
type Pool struct {
	// The pool's name, which cannot be `cp`, `control-plane`, `controlplane`, `workers` or `all`.
	Name string `yaml:"name" estate:"required,example=system"`
	// The number of nodes.
	Count int `yaml:"count" estate:"required,example=2"`
	// The zones across which the nodes are spread. Default: `scaleway.zones`.
	Zones []string `yaml:"zones"`
	// An Instance type with at least 1 GB of memory, such as `PLAY2-MICRO`, or an Elastic Metal type, such as
	// `EM-A116X-SSD`. Types with Windows are refused.
	Type string `yaml:"type" estate:"required,example=PLAY2-MICRO"`
	// The root volume, of at least 7GB. With an `ephemeral` volume, 5GB is enough.
	Disk Disk `yaml:"disk"`
	// An optional second volume for images and logs, of at least 5GB.
	Ephemeral *Disk `yaml:"ephemeral"`
	// For Elastic Metal, the settings that replace `disk` and `ephemeral`.
	Metal *Metal `yaml:"metal"`
	// Node labels, except those that the kubelet or the cloud controller sets.
	Labels map[string]string `yaml:"labels"`
	// The taints of the pool's nodes.
	Taints []Taint `yaml:"taints"`
	// Custom names for the first nodes, such as `edge-01`. You cannot rename a node, but you can reorder the list to
	// remove one particular worker.
	Names []string `yaml:"names"`
	// System extensions in addition to `talos.extensions`. The pool gets its own image, and node labels such as
	// `extensions.bastide/gvisor`.
	Extensions []string `yaml:"extensions"`
	// The number of nodes to which the autoscaler can grow the pool.
	MaxCount int `yaml:"maxCount"`
	// How many of the pool's nodes can reboot at the same time.
	MaxUnavailable int `yaml:"maxUnavailable" estate:"default=1"`
	// Upgrades Talos in this pool first, and continues only if its nodes still work some minutes later.
	Canary bool `yaml:"canary"`
}

// Metal is how servers of Elastic Metal are ordered and installed.
type Metal struct {
	// Selects the system disk, on which Talos is installed. Exactly one disk has to match, so write `position: 1` for a
	// server with two identical disks.
	Disk MetalDisk `yaml:"disk"`
	// `hourly` or `monthly`. Monthly billing is cheaper, but has a setup fee. `up` can change a running server to
	// monthly billing, but not back.
	Billing string `yaml:"billing" estate:"default=hourly"`
	// Makes new nodes of this pool ignore `talos.diskEncryption`, for mainboards whose UUID cannot serve as a key.
	Unencrypted bool `yaml:"unencrypted"`
	// Extra public bandwidth as a paid option, such as `1Gbps`. If you omit the field, bastide keeps any option that
	// you ordered by hand.
	Bandwidth string `yaml:"bandwidth"`
	// Local volumes, which are partitions on the other disks of each server.
	Volumes []LocalVolume `yaml:"volumes"`
}

// LocalVolume is a partition on a disk of Elastic Metal that does not have Talos.
type LocalVolume struct {
	// The volume's name. Its PersistentVolume is called `NODE.NAME`.
	Name string `yaml:"name" estate:"required,example=data"`
	// The volume's size, which cannot change later.
	Size Size `yaml:"size" estate:"required,example=200GB"`
	// The only namespace that is allowed to claim the volume. Default: any but those of tenants.
	Namespace string `yaml:"namespace"`
}

// MetalDisk says which disk of the server gets Talos. Exactly one has to match.
type MetalDisk struct {
	// The disk's minimum size.
	MinSize Size `yaml:"minSize" estate:"default=10GB"`
	// How the disk is attached.
	Transport string `yaml:"transport"`
	// The disk's model, as `lsblk` shows it.
	Model string `yaml:"model"`
	// The disk's device path, such as `/dev/sda`. Identical disks get their names in port order, but `position` is
	// safer, because names can change between boots.
	Path string `yaml:"path"`
	// Which disk to use if several match, counted from 1 in port order.
	Position int `yaml:"position"`
}

// Disk is a block storage volume.
type Disk struct {
	// The volume's size in whole GB, up to 10TB.
	Size Size `yaml:"size" estate:"default=20GB"`
	// The volume's IOPS.
	IOPS int `yaml:"iops" estate:"default=5000"`
}

// Taint is a Kubernetes node taint.
type Taint struct {
	// The taint's key, which can appear only once in a pool.
	Key string `yaml:"key" estate:"required,example=dedicated"`
	// The taint's value.
	Value string `yaml:"value"`
	// The taint's effect.
	Effect string `yaml:"effect" estate:"required,example=NoSchedule"`
	// Marks a taint that a controller removes. A node gets such a taint only when it joins.
	Startup bool `yaml:"startup"`
}

// Size is a number of bytes, written as 20GB (decimal) or 20GiB.
type Size int64

// Prefix is an address range in CIDR notation; its zero value means "not given".
type Prefix struct{ netip.Prefix }
