package blueprint

import "strings"

// Kind is the type of a step and the first half of its ID.
type Kind string

// Each kind needs a row in kinds.
const (
	KindVPC            Kind = "vpc"
	KindPrivateNetwork Kind = "private-network"
	KindSSHKey         Kind = "ssh-key"
	KindGatewayIP      Kind = "gateway-ip"
	KindGateway        Kind = "gateway"
	KindAddress        Kind = "address"
	KindGatewayNetwork Kind = "gateway-network"
	KindPublicIP       Kind = "public-ip"
	KindSecurityGroup  Kind = "security-group"
	KindSecurityRules  Kind = "security-rules"
	KindPlacementGroup Kind = "placement-group"
	KindImageObject    Kind = "image-object"
	KindSnapshot       Kind = "snapshot"
	KindVolume         Kind = "volume"
	KindServer         Kind = "server"
	KindPrivateNIC     Kind = "private-nic"
	KindPower          Kind = "power"
	KindMetalServer    Kind = "metal-server"
	KindMetalDisk      Kind = "metal-disk"
	KindMetalBilling   Kind = "metal-billing"
	KindLoadBalancer   Kind = "load-balancer"
	KindLBAttachment   Kind = "lb-attachment"
	KindLBBackend      Kind = "lb-backend"
	KindLBFrontend     Kind = "lb-frontend"

	KindPostgres         Kind = "postgres"
	KindPostgresDatabase Kind = "postgres-database"
	KindPostgresSecret   Kind = "postgres-secret"
	KindPostgresUser     Kind = "postgres-user"
	KindBucket           Kind = "bucket"
	KindRegistry         Kind = "registry"
	KindPodRegistry      Kind = "pod-registry"
	KindSecret           Kind = "secret"
	KindEdgeIP           Kind = "edge-ip"
	KindDNSRecord        Kind = "dns-record"

	// These have no step: the estate's own bucket, and what the cluster's cloud controller and
	// storage driver created. bastide only deletes them.
	KindStore           Kind = "store"
	KindClusterBalancer Kind = "cluster-load-balancer"
	KindClusterVolume   Kind = "cluster-volume"
	KindClusterSnapshot Kind = "cluster-snapshot"

	// bastide never deletes these, because people may still need them.
	KindClusterAddress   Kind = "cluster-address" // a public address of a cluster's load balancer
	KindPostgresSnapshot Kind = "postgres-snapshot"

	KindMachine         Kind = "machine"
	KindEtcdBootstrap   Kind = "etcd-bootstrap"
	KindEtcdMembers     Kind = "etcd-members"
	KindEtcdAlarm       Kind = "etcd-alarm"
	KindKubernetesNodes Kind = "kubernetes-nodes"
	KindAddOn           Kind = "add-on"
	KindTalos           Kind = "talos"       // the image that a node runs; see TalosImage
	KindKubernetes      Kind = "kubernetes"  // a version of all its programs; see KubernetesRelease
	KindForm            Kind = "config-form" // see Form
	KindManifests       Kind = "manifests"   // see Manifests

	KindCredentials Kind = "credentials" // see Credentials
	KindRecipients  Kind = "recipients"  // see Recipients

	// KindCleanup is the first step of destroy: the cluster deletes what it created at Scaleway.
	KindCleanup Kind = "cleanup"

	// KindRemovedNode is a worker that is no longer in the file; see RemovedNode.
	KindRemovedNode Kind = "removed-node"
)

// Servers are the kinds that nodes run on.
var Servers = []Kind{KindServer, KindMetalServer}

// Facts describe a kind.
type Facts struct {
	Kind       Kind
	Layer      Layer
	Group      string     // the heading in plans and pictures; empty if the kind has no step
	Data       Data       // the class of its data, if it has any
	Free       bool       // it costs nothing; all others need a price in price.Parts
	Disruption Disruption // what a change disrupts; empty for nothing
	PartOf     Kind       // destroy deletes it together with this kind
	After      []Kind     // destroy deletes it after these kinds
}

// Layer observes and applies the steps of a kind.
type Layer string

const (
	LayerCloud   Layer = "cloud"   // resources at Scaleway
	LayerImages  Layer = "images"  // the estate's own bucket and its images
	LayerDisks   Layer = "disks"   // what is on the disks of Elastic Metal
	LayerCluster Layer = "cluster" // Talos, etcd and Kubernetes
	LayerAddOns  Layer = "add-ons" // what runs in the cluster besides Kubernetes itself
	LayerTeam    Layer = "team"    // files of people in the environment's folder
	LayerNodes   Layer = "nodes"   // whole nodes, in the cloud and in the cluster
)

// Disruption is what a change disrupts.
type Disruption string

// From the least to the most. A kind has one of the first three; the others depend on how a node
// changes.
const (
	None    Disruption = "none"    // nothing
	Brief   Disruption = "brief"   // connections may break for some seconds
	Restart Disruption = "restart" // a program on the node restarts
	Reboot  Disruption = "reboot"  // the node reboots, one at a time
	Drain   Disruption = "drain"   // the node's pods move to other nodes
)

const (
	groupNetwork  = "network"
	groupGateway  = "gateway"
	groupShared   = "security and placement"
	groupBalancer = "load balancer"
	groupImage    = "image"
	groupNode     = "node" // each node has its own group
	groupCluster  = "cluster"
	groupAddOns   = "add-ons"
	groupServices = "services"
	groupPeople   = "people"
)

// groups is the order of the headings.
var groups = []string{groupNetwork, groupGateway, groupShared, groupBalancer, groupImage, groupNode, groupCluster, groupAddOns,
	groupServices, groupPeople}

// kinds has one row for each kind, in the order of creation. destroy deletes DNS records before
// what they point to, and what the cluster created after its nodes: a running cloud controller
// would create a deleted load balancer again.
var kinds = []Facts{
	{Kind: KindVPC, Layer: LayerCloud, Group: groupNetwork, Free: true, After: []Kind{KindPrivateNetwork}},
	{Kind: KindPrivateNetwork, Layer: LayerCloud, Group: groupNetwork, Free: true,
		After: []Kind{KindAddress, KindServer, KindMetalServer, KindPrivateNIC, KindLoadBalancer, KindGatewayNetwork, KindClusterBalancer, KindPostgres}},
	{Kind: KindSSHKey, Layer: LayerCloud, Group: groupGateway, Free: true, After: []Kind{KindGateway}},
	{Kind: KindGatewayIP, Layer: LayerCloud, Group: groupGateway, After: []Kind{KindGateway}},
	{Kind: KindGateway, Layer: LayerCloud, Group: groupGateway, Disruption: Brief, After: []Kind{KindGatewayNetwork}},
	{Kind: KindAddress, Layer: LayerCloud, Group: groupNetwork, Free: true,
		After: []Kind{KindServer, KindMetalServer, KindPrivateNIC, KindLoadBalancer, KindGatewayNetwork}},
	{Kind: KindGatewayNetwork, Layer: LayerCloud, Group: groupGateway, Free: true, Disruption: Brief},
	{Kind: KindPublicIP, Layer: LayerCloud, Group: groupNode, After: []Kind{KindServer, KindDNSRecord}},
	{Kind: KindSecurityGroup, Layer: LayerCloud, Group: groupShared, Free: true, After: []Kind{KindServer}},
	{Kind: KindSecurityRules, Layer: LayerCloud, Group: groupShared, Free: true, Disruption: Brief, PartOf: KindSecurityGroup},
	{Kind: KindPlacementGroup, Layer: LayerCloud, Group: groupShared, Free: true, After: []Kind{KindServer}},
	{Kind: KindImageObject, Layer: LayerImages, Group: groupImage},
	{Kind: KindSnapshot, Layer: LayerCloud, Group: groupImage, After: []Kind{KindVolume}},
	{Kind: KindVolume, Layer: LayerCloud, Group: groupNode, After: []Kind{KindServer}},
	{Kind: KindServer, Layer: LayerCloud, Group: groupNode},
	{Kind: KindPrivateNIC, Layer: LayerCloud, Group: groupNode, Free: true, PartOf: KindServer, After: []Kind{KindServer}},
	{Kind: KindPower, Layer: LayerCloud, Group: groupNode, Free: true, PartOf: KindServer},
	{Kind: KindMetalServer, Layer: LayerCloud, Group: groupNode, After: []Kind{KindDNSRecord}},
	{Kind: KindMetalDisk, Layer: LayerDisks, Group: groupNode, Free: true, Disruption: Reboot, PartOf: KindMetalServer},
	{Kind: KindMetalBilling, Layer: LayerCloud, Group: groupNode, Free: true, PartOf: KindMetalServer},
	{Kind: KindLoadBalancer, Layer: LayerCloud, Group: groupBalancer, After: []Kind{KindDNSRecord}},
	{Kind: KindLBAttachment, Layer: LayerCloud, Group: groupBalancer, Free: true, PartOf: KindLoadBalancer},
	{Kind: KindLBBackend, Layer: LayerCloud, Group: groupBalancer, Free: true, Disruption: Brief, PartOf: KindLoadBalancer},
	{Kind: KindLBFrontend, Layer: LayerCloud, Group: groupBalancer, Free: true, Disruption: Brief, PartOf: KindLoadBalancer},

	{Kind: KindPostgres, Layer: LayerCloud, Group: groupServices, Data: DataPostgres},
	{Kind: KindPostgresDatabase, Layer: LayerCloud, Group: groupServices, Data: DataPostgres, Free: true, PartOf: KindPostgres},
	{Kind: KindPostgresSecret, Layer: LayerCloud, Group: groupServices, Data: DataPostgres, After: []Kind{KindPostgres}},
	{Kind: KindPostgresUser, Layer: LayerCloud, Group: groupServices, Data: DataPostgres, Free: true, PartOf: KindPostgres},
	{Kind: KindBucket, Layer: LayerCloud, Group: groupServices, Data: DataBuckets},
	{Kind: KindRegistry, Layer: LayerCloud, Group: groupServices, Data: DataRegistry},
	{Kind: KindPodRegistry, Layer: LayerCloud, Group: groupServices},
	{Kind: KindSecret, Layer: LayerCloud, Group: groupServices, Data: DataSecrets},
	{Kind: KindEdgeIP, Layer: LayerCloud, Group: groupServices, After: []Kind{KindDNSRecord, KindLoadBalancer, KindClusterBalancer}},
	{Kind: KindDNSRecord, Layer: LayerCloud, Group: groupServices, Free: true},

	{Kind: KindStore, Layer: LayerImages, Data: DataStore},
	{Kind: KindClusterBalancer, Layer: LayerCloud, After: []Kind{KindServer, KindDNSRecord}},
	{Kind: KindClusterVolume, Layer: LayerCloud, Data: DataVolumes, After: []Kind{KindServer}},
	{Kind: KindClusterSnapshot, Layer: LayerCloud, Data: DataVolumes, After: []Kind{KindServer}},
	{Kind: KindClusterAddress, Layer: LayerCloud},
	{Kind: KindPostgresSnapshot, Layer: LayerCloud},

	{Kind: KindMachine, Layer: LayerCluster, Group: groupNode, Free: true, Disruption: Restart},
	{Kind: KindEtcdBootstrap, Layer: LayerCluster, Group: groupCluster, Free: true},
	{Kind: KindEtcdMembers, Layer: LayerCluster, Group: groupCluster, Free: true},
	{Kind: KindEtcdAlarm, Layer: LayerCluster, Group: groupCluster, Free: true},
	{Kind: KindKubernetesNodes, Layer: LayerCluster, Group: groupCluster, Free: true},
	{Kind: KindAddOn, Layer: LayerAddOns, Group: groupAddOns, Free: true},
	{Kind: KindTalos, Layer: LayerCluster, Group: groupNode, Free: true, Disruption: Reboot},
	{Kind: KindKubernetes, Layer: LayerCluster, Group: groupCluster, Free: true, Disruption: Restart},
	{Kind: KindForm, Layer: LayerCluster, Group: groupCluster, Free: true, Disruption: Restart},
	{Kind: KindManifests, Layer: LayerCluster, Group: groupCluster, Free: true, Disruption: Restart},
	{Kind: KindRecipients, Layer: LayerTeam, Group: groupPeople, Free: true},
	{Kind: KindCredentials, Layer: LayerTeam, Group: groupPeople, Free: true},
	{Kind: KindCleanup, Layer: LayerAddOns, Free: true},
	{Kind: KindRemovedNode, Layer: LayerNodes, Group: groupNode},
}

var places = func() map[Kind]int {
	at := map[Kind]int{}
	for i, f := range kinds {
		at[f.Kind] = i
	}
	return at
}()

// Kinds returns the facts of all kinds, in the order of creation.
func Kinds() []Facts { return kinds }

// Facts returns the kind's row. It is empty for an unknown kind.
func (k Kind) Facts() Facts {
	if i, known := places[k]; known {
		return kinds[i]
	}
	return Facts{}
}

// Before reports whether a kind is created before another one.
func (k Kind) Before(other Kind) bool { return places[k] < places[other] }

// Cluster reports whether a kind is a step in the cluster and not a cloud resource.
func (k Kind) Cluster() bool { return k.Facts().Layer == LayerCluster }

// ByCluster reports whether the cluster creates resources of a kind, and bastide only deletes them.
func (k Kind) ByCluster() bool {
	return k == KindClusterBalancer || k == KindClusterVolume || k == KindClusterSnapshot
}

// Data is the class of the kind's data, if it has any.
func (k Kind) Data() Data { return k.Facts().Data }

// Group is the heading above a step: its node, or the group of its kind.
func (s Step) Group() string {
	if s.Node != "" {
		return groupNode + " " + s.Node
	}
	return s.Kind.Facts().Group
}

// GroupPlace is the position of a group. Unknown groups come last.
func GroupPlace(group string) int {
	for i, g := range groups {
		if g == group || g == groupNode && strings.HasPrefix(group, groupNode+" ") {
			return i
		}
	}
	return len(groups)
}
