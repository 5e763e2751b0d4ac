package cli_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
)

const (
	vpcs      = "/vpc/v2/regions/fr-par/vpcs"
	networks  = "/vpc/v2/regions/fr-par/private-networks"
	gateways  = "/vpc-gw/v2/zones/fr-par-1/gateways"
	balancers = "/lb/v1/zones/fr-par-1/lbs"
	volumes   = "/block/v1/zones/fr-par-1/volumes"
	servers   = "/instance/v1/zones/fr-par-1/servers"
	databases = "/rdb/v1/regions/fr-par/instances"
)

// api calls Scaleway as a person would, again while the resource is busy. $P is the project.
func (s *stage) api(method, path, body string, args ...any) string {
	s.Helper()
	body = strings.ReplaceAll(fmt.Sprintf(body, args...), "$P", s.estate.Scaleway.Project)
	for range time.Tick(5 * time.Millisecond) {
		req, _ := http.NewRequestWithContext(s.Context(), method, s.region.Access.URL+path, strings.NewReader(body))
		req.Header = http.Header{"X-Auth-Token": {s.region.Access.SecretKey}, "Content-Type": {"application/json"}}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			s.Fatal(err)
		}
		text, _ := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if resp.StatusCode < 300 {
			return string(text)
		}
		if !strings.Contains(string(text), "transient") {
			s.Fatalf("%s %s: %s", method, path, text)
		}
	}
	return ""
}

// create returns the ID of a new resource.
func (s *stage) create(path, body string, args ...any) string {
	s.Helper()
	var v struct {
		ID     string
		Server struct{ ID string }
	}
	if err := json.Unmarshal([]byte(s.api("POST", path, body, args...)), &v); err != nil {
		s.Fatal(err)
	}
	return v.ID + v.Server.ID
}

func (s *stage) await(path, status string) {
	s.Helper()
	for has := regexp.MustCompile(`"stat(e|us)": ?"` + status + `"`); !has.MatchString(s.api("GET", path, "")); {
	}
}

func (s *stage) edit(old, with string) {
	s.Helper()
	file := filepath.Join(s.Env, "estate.yaml")
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), old) {
		s.Fatalf("no %q in the file: %v\n%s", old, err, text)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), old, with, 1)), 0o600); err != nil {
		s.Fatal(err)
	}
}

// byHand creates the resources of a cluster with Scaleway's defaults, and returns their IDs. Its nodes have no
// configuration yet.
func (s *stage) byHand() map[string]string {
	id := map[string]string{"network": s.create(networks, `{"project_id":"$P","name":"lan","tags":["mine"],"subnets":["172.16.0.0/22"]}`)}
	id["gateway"] = s.create(gateways, `{"project_id":"$P","name":"nat","type":"VPC-GW-S"}`)
	id["balancer"] = s.create(balancers, `{"project_id":"$P","name":"kube","description":"ours","type":"LB-S","assign_flexible_ip":false}`)
	id["database"] = s.create(databases, `{"project_id":"$P","name":"db","engine":"PostgreSQL-16","node_type":"DB-DEV-S","user_name":"app",
		"password":"Old-passw0rd!","volume_type":"sbs_5k","volume_size":20000000000,
		"init_endpoints":[{"private_network":{"private_network_id":%q,"ipam_config":{}}}]}`, id["network"])
	s.create("/registry/v1/regions/fr-par/namespaces", `{"project_id":"$P","name":"small-app"}`)
	s.create("/secret-manager/v1beta1/regions/fr-par/secrets", `{"project_id":"$P","name":"key","path":"/app","protected":true}`)
	s.await(gateways+"/"+id["gateway"], "running")
	s.create("/vpc-gw/v2/zones/fr-par-1/gateway-networks", `{"gateway_id":%q,"private_network_id":%q,"enable_masquerade":true,"push_default_route":true}`,
		id["gateway"], id["network"])
	lb := balancers + "/" + id["balancer"]
	s.await(lb, "ready")
	s.create(lb+"/attach-private-network", `{"private_network_id":%q}`, id["network"])
	backend := s.create(lb+"/backends", `{"name":"b","forward_protocol":"tcp","forward_port":6443,"health_check":{"port":6443,"check_max_retries":2,"tcp_config":{}}}`)
	s.create(lb+"/frontends", `{"name":"f","inbound_port":6443,"backend_id":%q}`, backend)
	id["web"] = s.create(lb+"/frontends", `{"name":"web","inbound_port":80,"backend_id":%q}`, backend)
	var images struct{ Snapshots []struct{ ID string } }
	if err := json.Unmarshal([]byte(s.api("GET", "/block/v1/zones/fr-par-1/snapshots", "")), &images); err != nil {
		s.Fatal(err)
	}
	for _, name := range []string{"master", "minion", "jump"} {
		disk := s.create(volumes, `{"project_id":"$P","name":"disk","perf_iops":5000,"from_snapshot":{"snapshot_id":%q,"size":20000000000}}`, images.Snapshots[0].ID)
		s.await(volumes+"/"+disk, "available")
		id[name] = s.create(servers, `{"project":"$P","name":%q,"commercial_type":"PLAY2-NANO","dynamic_ip_required":false,
			"volumes":{"0":{"id":%q,"volume_type":"sbs_volume","boot":true}}}`, name, disk)
		s.create(servers+"/"+id[name]+"/private_nics", `{"private_network_id":%q}`, id["network"])
		s.create(servers+"/"+id[name]+"/action", `{"action":"poweron"}`)
	}
	for _, name := range []string{"master", "minion", "jump"} {
		s.await(servers+"/"+id[name], "running")
	}
	s.await(databases+"/"+id["database"], "ready")
	return id
}

// A person follows each refusal until the file describes what exists. The import is interrupted once.
func TestImport(t *testing.T) {
	s := newStage(t)
	id := s.byHand()
	command := []string{"import", s.Env, "--yes"}
	looks := func(code outcome.Code, says string, args ...string) string {
		t.Helper()
		before := len(s.writes())
		text := s.want(code, says, args...)
		if wrote := s.writes()[before:]; len(wrote) > 0 || t.Failed() {
			t.Fatalf("it wrote %v", wrote)
		}
		return text
	}
	refused := func(says string, more ...string) {
		t.Helper()
		looks(outcome.Refused, says, slices.Concat(command, more)...)
	}

	twin := s.create(networks, `{"project_id":"$P","name":"twin","subnets":["172.16.0.0/22"],"vpc_id":%q}`, s.create(vpcs, `{"project_id":"$P","name":"twin"}`))
	refused("name one with --match private-network/small=ID")
	command = append(command, "--match", "private-network/small="+id["network"])
	refused("the bastion of the gateway nat is off")
	s.api("PATCH", gateways+"/"+id["gateway"], `{"enable_bastion":true}`)
	s.await(gateways+"/"+id["gateway"], "running")
	refused("move the frontend web and its backend to another load balancer")
	s.api("DELETE", "/lb/v1/zones/fr-par-1/frontends/"+id["web"], "")
	refused("the private network has jump, master, minion")
	s.edit("controlPlane:\n", "controlPlane:\n  names: [master]\n")
	s.edit("- name: worker\n", "- name: worker\n    names: [minion]\n")
	refused("it is server/master", "--match", "server/minion="+id["master"])
	refused("remove ephemeral under the pool worker")
	s.edit("ephemeral: {size: 20GB}", "")
	s.api("PATCH", servers+"/"+id["minion"], `{"tags":["bastide:estate=other"]}`)
	refused("it belongs to the estate other", "--match", "server/minion="+id["minion"])
	s.api("PATCH", servers+"/"+id["minion"], `{"tags":[]}`)
	refused("up would change the password of the database user app")
	s.edit("users: [{name: app}]", "users: [{name: bastide, privileges: {}}]")
	refused("--match cannot name server/typo", "--match", "server/typo="+id["jump"])
	refused("services.postgres.volume.size to 20GB")
	s.edit("type: DB-DEV-S", "type: DB-DEV-S\n    engine: PostgreSQL-16\n    volume: {size: 20GB}")
	refused("set protected to true for secret/app/key")
	s.edit("name: app/key", "name: app/key, protected: true")

	shown := looks(outcome.Done, "left alone", append(command, "--dry-run")...)
	_, foreseen, _ := strings.Cut(shown, "what up would do after the import\n")
	looks(outcome.Refused, "--yes", slices.Delete(slices.Clone(command), 2, 3)...) // nobody can be asked

	before := len(s.writes())
	s.faults(`  - {method: mutating, path: "/instance/**", status: 403, body: {type: permissions_denied, message: no}}` + "\n")
	s.want(outcome.Failed, "could not add the estate's tags to the server", command...)
	s.faults("  []\n")
	looks(outcome.Refused, "the import of small is not finished", "up", s.Env, "--yes")
	s.want(outcome.Done, "tofu state rm", "import", s.Env, "--yes")
	for _, call := range s.writes()[before:] {
		if regexp.MustCompile(`(POST|DELETE) [^/]*/[a-z-]+/v\d|` + twin + "|" + id["jump"] + "|/vpcs|/security_groups").MatchString(call) {
			t.Errorf("import called %s", call)
		}
	}
	if text := s.api("GET", networks+"/"+id["network"], "") + s.api("GET", balancers+"/"+id["balancer"], ""); !strings.Contains(text, `"mine"`) || !strings.Contains(text, `"ours"`) {
		t.Errorf("a tag or a description is lost: %s", text)
	}
	if text := s.api("GET", servers+"/"+id["minion"]+"/private_nics", ""); !strings.Contains(text, "bastide:step=private-nic/minion") {
		t.Errorf("the interface has no tags: %s", text)
	}
	looks(outcome.Done, "nothing to import", command...)

	foreseen, _, whole := strings.Cut(foreseen, " up to date")
	again := regexp.MustCompile(`\+ (vpc|private-n\w+|gateway\S*|address|volume|server|node|load-balancer|postgres|registry|secret) `).
		FindString(foreseen)
	if !whole || again != "" {
		t.Errorf("up would create %q again:\n%s", again, shown)
	}
	s.await(gateways+"/"+id["gateway"], "running")
	looks(outcome.Done, foreseen, "plan", s.Env)

	s.edit("names: [master]", "")
	looks(outcome.Refused, "the file does not name master", "up", s.Env, "--yes")
	looks(outcome.Refused, "jump", "destroy", s.Env, "--confirm", "small", "--delete-data", "postgres") // it is in the network, and not the estate's
}
