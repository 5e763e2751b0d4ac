package addons

import (
	"strings"
	"testing"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// The first policy for a node shuts all ports that none names.
func TestFieldReport53HostFirewallWithoutPortsOfNodes(t *testing.T) {
	e, err := estate.Load("../../examples/private/estate.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const (
		tunnel  = "{port: '4240'}, {port: '4244'}, {port: '8472', protocol: UDP}, {port: '51871', protocol: UDP}"
		inside  = "{fromEntities: [cluster], toPorts: [{ports: [{port: '50000'}, {port: '10250'}, " + tunnel + "]}]}"
		outside = "{fromCIDR: [172.16.0.0/22], toPorts: [{ports: [{port: '50000'}]}]}"
		control = "{fromEntities: [cluster, world], toPorts: [{ports: [{port: '6443'}, {port: '2379', endPort: 2380, protocol: TCP}, {port: '50001'}]}]}"
		workers = "{matchExpressions: [{key: 'k8s:node-role.kubernetes.io/control-plane', operator: DoesNotExist}]}"
	)
	for _, c := range []struct{ name, nodes, ingress, want string }{
		{"all that is needed", "{}", inside + "," + outside + "," + control, ""},
		{"workers", workers, inside + "," + outside, ""},
		{"control planes without their ports", "{}", inside + "," + outside,
			"TCP 50001 (trustd) from other nodes and outside the cluster, TCP 6443 (kube-apiserver) from other nodes and pods and outside the cluster, TCP 2379 (etcd)"},
		{"the web alone", workers, "{fromEntities: [world], toPorts: [{ports: [{port: '443'}]}]}", "TCP 50000 (apid)"},
		{"no admins", workers, inside, "let in TCP 50000 (apid) from outside the cluster;"},
		{"admins at home, who come through the bastion", workers, inside + ", {fromCIDR: [198.51.100.7/32], toPorts: [{ports: [{port: '50000'}]}]}", "TCP 50000 (apid) from outside"},
		{"another protocol", workers, strings.Replace(inside, "'51871', protocol: UDP", "'51871', protocol: TCP", 1) + "," + outside, "UDP 51871 (cilium-wireguard)"},
		{"an empty rule", "{}", "{}", "TCP 10250 (kubelet)"},
		{"everybody", "{}", "{fromEntities: [all]}", ""},
		{"nothing shut", "{}", "", ""},
		{"a label of no node", "{matchLabels: {node-role.kubernetes.io/control-plane: none}}", "{}", ""},
		{"a label from elsewhere", "{matchLabels: {topology.kubernetes.io/zone: fr-par-1}}", "{}", "TCP 10250 (kubelet)"},
	} {
		objects, err := kube.Decode([]byte("{apiVersion: cilium.io/v2, kind: CiliumClusterwideNetworkPolicy, metadata: {name: hosts}, spec: {nodeSelector: " +
			c.nodes + ", ingress: [" + c.ingress + "]}}"))
		if err != nil {
			t.Fatal(err)
		}
		policies, err := hostPolicies([]addOn{{name: "hosts", objects: objects}})
		if err == nil {
			err = checkHostPolicies(e, policies)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}

// The policies that bastide makes for Elastic Metal let in all that these nodes need, also before
// Scaleway has assigned addresses.
func TestOwnHostPoliciesCutNobodyOff(t *testing.T) {
	e, err := estate.Load("../estate/testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	e.Pools = []estate.Pool{{Name: "edge", Count: 1, Type: "EM-A116X-SSD", Metal: &estate.Metal{}}}
	objects, err := profile.Objects(e, estate.HostFirewallName, profile.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	policies, err := hostPolicies([]addOn{{name: estate.HostFirewallName, objects: objects}})
	if err != nil || len(policies) != 1 {
		t.Fatalf("%d policies, %v", len(policies), err)
	}
	if err := checkHostPolicies(e, policies); err != nil {
		t.Error(err)
	}
}

func TestPoliciesForTenantsAreNotForNodes(t *testing.T) {
	objects, err := profile.Objects(&estate.Estate{Tenants: &estate.Tenants{Namespaces: []estate.Tenant{{Name: "acme"}}}}, estate.TenantsName,
		profile.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	if found, err := hostPolicies([]addOn{{objects: objects}}); err != nil || len(found) > 0 {
		t.Errorf("got %v, %v", found, err)
	}
}
