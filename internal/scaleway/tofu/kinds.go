package tofu

import "bastide/internal/plan/blueprint"

// mapping is how the resources of a kind become resources of the provider.
type mapping struct {
	file     string // the topic; what belongs to a node is in the file of its pool
	resource string // the provider's type
	write    func(*exporter, Resource)
}

func writing[S blueprint.Spec](write func(*exporter, Resource, S)) func(*exporter, Resource) {
	return func(x *exporter, r Resource) { write(x, r, r.Spec.(S)) }
}

// mappings has the kinds that are exported. All others need a row in reasons.
func mappings() map[blueprint.Kind]mapping {
	return map[blueprint.Kind]mapping{
		blueprint.KindVPC:              {"network", "scaleway_vpc", writing((*exporter).vpc)},
		blueprint.KindPrivateNetwork:   {"network", "scaleway_vpc_private_network", writing((*exporter).privateNetwork)},
		blueprint.KindAddress:          {"network", "scaleway_ipam_ip", writing((*exporter).privateAddress)},
		blueprint.KindEdgeIP:           {"network", "scaleway_lb_ip", (*exporter).publicAddress},
		blueprint.KindSSHKey:           {"access", "scaleway_iam_ssh_key", writing((*exporter).sshKey)},
		blueprint.KindGatewayIP:        {"access", "scaleway_vpc_public_gateway_ip", (*exporter).publicAddress},
		blueprint.KindGateway:          {"access", "scaleway_vpc_public_gateway", writing((*exporter).gateway)},
		blueprint.KindGatewayNetwork:   {"access", "scaleway_vpc_gateway_network", writing((*exporter).gatewayNetwork)},
		blueprint.KindSecurityGroup:    {"firewall", "scaleway_instance_security_group", writing((*exporter).securityGroup)},
		blueprint.KindPlacementGroup:   {"nodes", "scaleway_instance_placement_group", writing((*exporter).placementGroup)},
		blueprint.KindSnapshot:         {"nodes", "scaleway_block_snapshot", writing((*exporter).snapshot)},
		blueprint.KindPublicIP:         {"nodes", "scaleway_instance_ip", (*exporter).publicAddress},
		blueprint.KindVolume:           {"nodes", "scaleway_block_volume", writing((*exporter).volume)},
		blueprint.KindServer:           {"nodes", "scaleway_instance_server", writing((*exporter).server)},
		blueprint.KindPrivateNIC:       {"nodes", "scaleway_instance_private_nic", writing((*exporter).nic)},
		blueprint.KindMetalServer:      {"nodes", "scaleway_baremetal_server", writing((*exporter).metalServer)},
		blueprint.KindLoadBalancer:     {"load-balancer", "scaleway_lb", writing((*exporter).balancer)},
		blueprint.KindLBBackend:        {"load-balancer", "scaleway_lb_backend", writing((*exporter).backend)},
		blueprint.KindLBFrontend:       {"load-balancer", "scaleway_lb_frontend", writing((*exporter).frontend)},
		blueprint.KindPostgres:         {"database", "scaleway_rdb_instance", writing((*exporter).postgres)},
		blueprint.KindPostgresDatabase: {"database", "scaleway_rdb_database", writing((*exporter).database)},
		blueprint.KindPostgresSecret:   {"database", "scaleway_secret", writing((*exporter).password)},
		blueprint.KindPostgresUser:     {"database", "scaleway_rdb_user", writing((*exporter).user)},
		blueprint.KindBucket:           {"services", "scaleway_object_bucket", writing((*exporter).bucket)},
		blueprint.KindRegistry:         {"services", "scaleway_registry_namespace", writing((*exporter).registry)},
		blueprint.KindPodRegistry:      {"services", "scaleway_registry_namespace", writing((*exporter).registry)},
		blueprint.KindSecret:           {"services", "scaleway_secret", writing((*exporter).secret)},
		blueprint.KindDNSRecord:        {"dns", "scaleway_domain_record", writing((*exporter).records)},
	}
}

const (
	inItsOwner = "it is a part of another resource"
	inCluster  = "it is in the cluster, not at Scaleway"
	inFolder   = "it is a file of the environment"
	byCluster  = "the cluster created it and manages it"
	ownBucket  = "bastide keeps its lock, images and snapshots of etcd there"
)

// reasons says why a kind has no resource of its own.
var reasons = map[blueprint.Kind]string{
	blueprint.KindSecurityRules:    inItsOwner,
	blueprint.KindPower:            inItsOwner,
	blueprint.KindLBAttachment:     inItsOwner,
	blueprint.KindMetalBilling:     inItsOwner,
	blueprint.KindMetalDisk:        inItsOwner,
	blueprint.KindStore:            ownBucket,
	blueprint.KindImageObject:      ownBucket,
	blueprint.KindClusterBalancer:  byCluster,
	blueprint.KindClusterVolume:    byCluster,
	blueprint.KindClusterSnapshot:  byCluster,
	blueprint.KindClusterAddress:   byCluster,
	blueprint.KindPostgresSnapshot: "it is a backup, not configuration",
	blueprint.KindMachine:          inCluster,
	blueprint.KindEtcdBootstrap:    inCluster,
	blueprint.KindEtcdAlarm:        inCluster,
	blueprint.KindEtcdMembers:      inCluster,
	blueprint.KindKubernetesNodes:  inCluster,
	blueprint.KindAddOn:            inCluster,
	blueprint.KindTalos:            inCluster,
	blueprint.KindKubernetes:       inCluster,
	blueprint.KindForm:             inCluster,
	blueprint.KindManifests:        inCluster,
	blueprint.KindCleanup:          inCluster,
	blueprint.KindRemovedNode:      inCluster,
	blueprint.KindCredentials:      inFolder,
	blueprint.KindRecipients:       inFolder,
}
