package api_test

import (
	"fmt"
	"reflect"
	"regexp"
	"sort"
	"strings"
	"testing"

	account "github.com/scaleway/scaleway-sdk-go/api/account/v3"
	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	metalnet "github.com/scaleway/scaleway-sdk-go/api/baremetal/v3"
	block "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	instancev2 "github.com/scaleway/scaleway-sdk-go/api/instance/v2alpha1"
	ipam "github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/marketplace/v2"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	registry1 "github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
)

// leftOut are fields that recorded answers lack too.
var leftOut = regexp.MustCompile(`^\.(` + strings.Join([]string{
	`servers\[\]\.volumes\.\*\..*`,          // instance v1 hardly describes SBS volumes
	`.*source\.\w+`, `.*qualification\.\w+`, // one of several
	`.*endpoints?(\[\])?\.(load_balancer|private_network|direct_access|hostname)`, // one of several
	`.*health_check\.\w+_config`, `.*\.(ipam|static|dhcp)_config`, // one of several
	`.*records\[\]\.(geo_ip|http_service|weighted|view)_config`, `.*items\[\]\.folder`, // one of several
	`.*options(\[\])?(\[\]\.options\[\])?\.(license|public_bandwidth|private_network|remote_access|certification)`, // one of several
	`.*\.(user_id|group_id|no_principal|account_root_user_id|project_ids)`,

	// These are later than the recordings.
	`(lbs|backends|frontends|acls|private_network)\[\].*\.(srn|zone|ipam_ips|ipam_ip_id|\w+_srn)`, `ips\[\]\.(srn|ipam_ip_\w+)`,
	`(servers|offers|options|os|namespaces|dns_zones)\[\]\.srn`, `.*options\[\]\.(type|zone)`, `dns_zones\[\]\.dns_zone`,
	`.*\.(commitment|commitments_available|scheduled_deletion(_at)?|network_boot\w*|routing_type|kms_key_id)`,
	`(secrets\[\]\.)?organization_id`, `policy_respected`,
}, "|") + `)$`)

// Every field that the SDK reads is in the answer, at least null or empty, as in the real
// API.
func TestAnswersHaveEveryFieldOfTheSDK(t *testing.T) {
	r := newRegion(t)
	v := vpcs + "/" + str(r.do("POST", vpcs, body{"name": "v", "project_id": project}), "id")
	pn := r.network()
	ip := str(r.do("POST", ips, body{"project_id": project, "source": body{"private_network_id": pn}}), "id")
	vol := str(r.do("POST", volumes, body{"name": "v", "project_id": project, "from_empty": body{"size": 10e9}}), "id")
	r.untilStatus(volumes+"/"+vol, "available")
	snap := str(r.do("POST", snapshots, body{"name": "s", "project_id": project, "volume_id": vol}), "id")
	srv := str(r.do("POST", servers, body{"name": "s", "project": project, "commercial_type": "PLAY2-NANO", "image": r.image("instance_sbs")}), "server", "id")
	nic := str(r.do("POST", servers+"/"+srv+"/private_nics", body{"private_network_id": pn}), "private_nic", "id")
	flexible := str(r.do("POST", flexibles, body{"project": project, "server": srv}), "ip", "id")
	pg := str(r.do("POST", placements, body{"name": "p", "project": project}), "placement_group", "id")
	group := str(r.do("GET", servers+"/"+srv, nil), "server", "security_group", "id")
	gw := str(r.do("POST", gws, body{"project_id": project, "name": "g", "type": "VPC-GW-S"}), "id")
	r.untilStatus(gws+"/"+gw, "running")
	gn := str(r.do("POST", gwNets, body{"gateway_id": gw, "private_network_id": pn}), "id")
	r.untilStatus(gwNets+"/"+gn, "ready")
	l := str(r.do("POST", lbs, body{"project_id": project, "name": "l", "type": "LB-S"}), "id")
	r.untilStatus(lbs+"/"+l, "ready")
	back := str(r.do("POST", lbs+"/"+l+"/backends", body{"name": "b", "forward_protocol": "tcp", "forward_port": 1, "server_ip": []string{"172.16.0.2"}}), "id")
	front := str(r.do("POST", lbs+"/"+l+"/frontends", body{"name": "f", "inbound_port": 1, "backend_id": back}), "id")
	r.do("POST", lbs+"/"+l+"/attach-private-network", body{"private_network_id": pn})
	r.metalIn(pn)
	r.do("POST", "/lb/v1/zones/"+zone+"/frontends/"+front+"/acls", body{"name": "a", "index": 1, "action": body{"type": "allow"}, "match": body{"ip_subnet": []string{"10.0.0.0/8"}}})
	r.do("POST", keys, body{"project_id": project, "name": "k", "public_key": sshKey})

	r.do("POST", namespaces, body{"name": "images", "project_id": project})
	kept := secrets + "/" + r.secret("s", body{"ephemeral_policy": body{"time_to_live": "3600s", "action": "delete"}})
	r.do("POST", kept+"/versions", body{"data": "eA=="})
	r.change("a.example.org", body{"add": records(body{"name": "a", "type": "A", "data": "192.0.2.1"})})
	app := str(r.do("POST", "/iam/v1alpha1/applications", body{"name": "a"}), "id")
	r.do("POST", "/iam/v1alpha1/api-keys", body{"application_id": app})
	rules := []body{{"permission_set_names": []string{"IAMReadOnly"}, "organization_id": project}}
	rulesPath := "/iam/v1alpha1/rules?policy_id=" + str(r.do("POST", "/iam/v1alpha1/policies", body{"application_id": app, "rules": rules}), "id")
	db := rdbs + "/" + r.database("PostgreSQL-17", pn)
	r.do("POST", db+"/users", body{"name": "app", "password": goodPassword})
	r.do("POST", "/rdb/v1/regions/fr-par/backups", body{"instance_id": db[len(rdbs)+1:], "database_name": "rdb", "name": "b"})
	r.untilStatus(db, "ready")
	r.do("POST", db+"/snapshots", body{"name": "s"})
	r.untilStatus(db, "ready")
	r.do("POST", "/rdb/v1/regions/fr-par/read-replicas", body{"instance_id": db[len(rdbs)+1:], "endpoint_spec": []body{{"direct_access": body{}}}})
	r.do("POST", db+"/prepare-logs", body{})

	const v2 = "/instance/v2alpha1/zones/" + zone
	for _, c := range []struct {
		path string
		in   any
	}{
		{v, vpc.VPC{}}, {vpcs, vpc.ListVPCsResponse{}}, {networks, vpc.ListPrivateNetworksResponse{}},
		{ips, ipam.ListIPsResponse{}}, {ips + "/" + ip, ipam.IP{}},
		{volumes, block.ListVolumesResponse{}}, {snapshots + "/" + snap, block.Snapshot{}},
		{servers, instance.ListServersResponse{}}, {servers + "/" + srv + "/private_nics/" + nic, instance.GetPrivateNICResponse{}},
		{v2 + "/private-network-interfaces/" + nic, instancev2.PrivateNetworkInterface{}}, {v2 + "/placement-groups/" + pg, instancev2.PlacementGroup{}},
		{flexibles + "/" + flexible, instance.GetIPResponse{}}, {placements + "/" + pg, instance.GetPlacementGroupResponse{}},
		{groups + "/" + group, instance.GetSecurityGroupResponse{}}, {groups + "/" + group + "/rules", instance.ListSecurityGroupRulesResponse{}},
		{gws, vpcgw.ListGatewaysResponse{}}, {gwNets, vpcgw.ListGatewayNetworksResponse{}}, {gwIPs, vpcgw.ListIPsResponse{}},
		{lbs, lb.ListLBsResponse{}}, {lbs + "/" + l + "/backends", lb.ListBackendsResponse{}}, {lbs + "/" + l + "/frontends", lb.ListFrontendsResponse{}},
		{lbs + "/" + l + "/backend-stats", lb.ListBackendStatsResponse{}},
		{lbs + "/" + l + "/private-networks", lb.ListLBPrivateNetworksResponse{}}, {"/lb/v1/zones/" + zone + "/ips", lb.ListIPsResponse{}},
		{"/lb/v1/zones/" + zone + "/frontends/" + front + "/acls", lb.ListACLResponse{}},
		{"/marketplace/v2/local-images?zone=" + zone + "&image_label=ubuntu_noble", marketplace.ListLocalImagesResponse{}},
		{rdbs, rdb.ListInstancesResponse{}}, {db + "/users", rdb.ListUsersResponse{}}, {db + "/databases", rdb.ListDatabasesResponse{}},
		{db + "/privileges", rdb.ListPrivilegesResponse{}}, {db + "/acls", rdb.ListInstanceACLRulesResponse{}}, {db + "/logs", rdb.ListInstanceLogsResponse{}},
		{"/rdb/v1/regions/fr-par/backups", rdb.ListDatabaseBackupsResponse{}}, {"/rdb/v1/regions/fr-par/snapshots", rdb.ListSnapshotsResponse{}},
		{"/rdb/v1/regions/fr-par/node-types", rdb.ListNodeTypesResponse{}}, {"/rdb/v1/regions/fr-par/database-engines", rdb.ListDatabaseEnginesResponse{}},
		{metals, baremetal.ListServersResponse{}}, {"/baremetal/v1/zones/fr-par-2/offers", baremetal.ListOffersResponse{}},
		{"/baremetal/v1/zones/fr-par-2/options", baremetal.ListOptionsResponse{}}, {"/baremetal/v1/zones/fr-par-2/os", baremetal.ListOSResponse{}},
		{"/baremetal/v3/zones/fr-par-2/server-private-networks", metalnet.ListServerPrivateNetworksResponse{}},
		{"/account/v3/projects", account.ListProjectsResponse{}}, {keys, iam.ListSSHKeysResponse{}},
		{namespaces, registry1.ListNamespacesResponse{}}, {secrets, secret.ListSecretsResponse{}}, {kept, secret.Secret{}},
		{kept + "/versions", secret.ListSecretVersionsResponse{}}, {kept + "/versions/1/access", secret.AccessSecretVersionResponse{}},
		{secrets + "/browse", secret.BrowseSecretsResponse{}}, {zonesPath, domain.ListDNSZonesResponse{}},
		{zonesPath + "/a.example.org/records", domain.ListDNSZoneRecordsResponse{}}, {"/iam/v1alpha1/applications", iam.ListApplicationsResponse{}},
		{"/iam/v1alpha1/api-keys", iam.ListAPIKeysResponse{}}, {"/iam/v1alpha1/policies", iam.ListPoliciesResponse{}},
		{rulesPath, iam.ListRulesResponse{}}, {"/iam/v1alpha1/permission-sets", iam.ListPermissionSetsResponse{}},
	} {
		missing := map[string]bool{}
		lacking(missing, reflect.TypeOf(c.in), map[string]any(r.do("GET", c.path, nil)), "")
		list := []string{}
		for k := range missing {
			// Instance v1 has totals in a header and no resource names.
			v1 := strings.HasPrefix(c.path, "/instance/v1/") && (strings.HasSuffix(k, ".srn") || k == ".total_count")
			if !v1 && !leftOut.MatchString(k) {
				list = append(list, k)
			}
		}
		sort.Strings(list)
		if len(list) > 0 {
			t.Errorf("%s as %T lacks %s", c.path, c.in, strings.Join(list, ", "))
		}
	}
}

// lacking collects the fields of a type that a JSON value does not have.
func lacking(missing map[string]bool, of reflect.Type, v any, at string) {
	for of.Kind() == reflect.Pointer {
		of = of.Elem()
	}
	switch have := v.(type) {
	case []any:
		if of.Kind() == reflect.Slice {
			for _, x := range have {
				lacking(missing, of.Elem(), x, at+"[]")
			}
		}
	case map[string]any:
		if of.Kind() == reflect.Map {
			for _, x := range have {
				lacking(missing, of.Elem(), x, at+".*")
			}
		}
		if of.Kind() != reflect.Struct {
			return
		}
		for i := range of.NumField() {
			name, _, _ := strings.Cut(of.Field(i).Tag.Get("json"), ",")
			if name == "" || name == "-" {
				continue
			}
			if x, ok := have[name]; ok {
				lacking(missing, of.Field(i).Type, x, at+"."+name)
			} else {
				missing[fmt.Sprintf("%s.%s", at, name)] = true
			}
		}
	}
}
