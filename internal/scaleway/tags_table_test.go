package scaleway_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

type fields = map[string]any

// taggedKind says how a person changes and copies the resources of a kind.
type taggedKind struct {
	scw      string // the words of scw
	path     string // of the collection
	nameless bool
	data     bool                                    // a copy may hold data
	copy     func(w *world, it scaleway.Item) fields // what its creation needs besides project, name and tags
}

func having(f fields) func(*world, scaleway.Item) fields {
	return func(*world, scaleway.Item) fields { return f }
}

const inRegion, inZone = "/regions/fr-par/", "/zones/" + zone + "/"

var secretKind = taggedKind{scw: "secret secret", path: "/secret-manager/v1beta1" + inRegion + "secrets", data: true}

var taggedKinds = map[blueprint.Kind]taggedKind{
	blueprint.KindVPC:            {scw: "vpc vpc", path: "/vpc/v2" + inRegion + "vpcs"},
	blueprint.KindPrivateNetwork: {scw: "vpc private-network", path: "/vpc/v2" + inRegion + "private-networks"},
	blueprint.KindGatewayIP:      {scw: "vpc-gw ip", path: "/vpc-gw/v2" + inZone + "ips", nameless: true},
	blueprint.KindGateway:        {scw: "vpc-gw gateway", path: "/vpc-gw/v2" + inZone + "gateways", copy: having(fields{"type": "VPC-GW-S"})},
	blueprint.KindAddress: {scw: "ipam ip", path: "/ipam/v1" + inRegion + "ips", nameless: true, copy: func(w *world, _ scaleway.Item) fields {
		return fields{"source": fields{"private_network_id": w.find("private-network/staging").CloudID}}
	}},
	blueprint.KindPublicIP: {scw: "instance ip", path: "/instance/v1" + inZone + "ips", nameless: true,
		copy: having(fields{"type": "routed_ipv4"})},
	blueprint.KindSecurityGroup:  {scw: "instance security-group", path: "/instance/v1" + inZone + "security_groups"},
	blueprint.KindPlacementGroup: {scw: "instance placement-group", path: "/instance/v1" + inZone + "placement_groups"},
	blueprint.KindVolume: {scw: "block volume", path: "/block/v1" + inZone + "volumes", data: true,
		copy: having(fields{"perf_iops": 5000, "from_empty": fields{"size": int64(20e9)}})},
	blueprint.KindServer: {scw: "instance server", path: "/instance/v1" + inZone + "servers", data: true, copy: func(w *world, _ scaleway.Item) fields {
		disk := instance.VolumeServerTemplate{ID: new(w.volume("copied")), VolumeType: instance.VolumeVolumeTypeSbsVolume}
		return fields{"commercial_type": "PLAY2-MICRO", "dynamic_ip_required": false, "volumes": fields{"0": disk}}
	}},
	blueprint.KindMetalServer: {scw: "baremetal server", path: "/baremetal/v1" + inZone + "servers", data: true,
		copy: func(w *world, it scaleway.Item) fields { return fields{"offer_id": w.metal(it.CloudID).OfferID} }},
	blueprint.KindLoadBalancer: {scw: "lb lb", path: "/lb/v1" + inZone + "lbs", copy: having(fields{"type": "LB-S", "assign_flexible_ip": false})},
	blueprint.KindEdgeIP:       {scw: "lb ip", path: "/lb/v1" + inZone + "ips", nameless: true},
	blueprint.KindPostgres: {scw: "rdb instance", path: "/rdb/v1" + inRegion + "instances", data: true,
		copy: having(fields{"engine": "PostgreSQL-16", "node_type": "DB-DEV-S", "user_name": "admin", "password": "Not-a-secret-1"})},
	blueprint.KindPostgresSecret: secretKind,
	blueprint.KindSecret:         secretKind,
}

// otherKinds say why a kind of the cloud is not in the table, unless it is a part of another.
var otherKinds = map[blueprint.Kind]string{
	blueprint.KindSSHKey:           "it has no tags, and is found by its content",
	blueprint.KindGatewayNetwork:   "it has no tags, and is found by its gateway",
	blueprint.KindRegistry:         "it has no tags, and its name is unique and fixed",
	blueprint.KindPodRegistry:      "it has no tags, and its name is unique and fixed",
	blueprint.KindDNSRecord:        "it has no tags, and its name is what it is",
	blueprint.KindBucket:           "its name is unique and fixed; services_test.go takes its tags",
	blueprint.KindSnapshot:         "only its tags prove its content, so bastide imports it again when a disk needs it",
	blueprint.KindClusterBalancer:  "the cluster creates it, and it has no step",
	blueprint.KindClusterVolume:    "the cluster creates it, and it has no step",
	blueprint.KindClusterSnapshot:  "the cluster creates it, and it has no step",
	blueprint.KindClusterAddress:   "bastide neither creates nor deletes it",
	blueprint.KindPostgresSnapshot: "bastide neither creates nor deletes it",
}

func withWorkers(e *estate.Estate) *estate.Estate {
	e.ControlPlane.Count = 1
	e.Pools = append(e.Pools, metalEstate().Pools...)
	return e
}

var taggedEstates = map[string]func() *estate.Estate{
	"private": func() *estate.Estate {
		e := withPostgres(withServices(withWorkers(privateEstate(1))))
		e.Services.Buckets = nil
		e.Services.Registry = nil
		e.Services.Secrets = e.Services.Secrets[1:]
		return e
	},
	"public": func() *estate.Estate { return withWorkers(publicEstate(1)) },
}

func TestEveryKindLosesItsTagsOrSaysWhyNot(t *testing.T) {
	used := map[blueprint.Kind]bool{}
	for _, e := range taggedEstates {
		for _, s := range must(blueprint.Build(e(), nil, []string{sshKey}))(t).Steps {
			used[s.Kind] = true
		}
	}
	for _, k := range blueprint.Kinds() {
		_, listed := taggedKinds[k.Kind]
		if k.Layer == blueprint.LayerCloud && k.PartOf == "" && otherKinds[k.Kind] == "" && (!listed || !used[k.Kind]) {
			t.Errorf("%s needs a row in taggedKinds and a place in taggedEstates, or a reason in otherKinds", k.Kind)
		}
	}
}

// call is a person's call of the API. It waits while the resource is busy, and returns the resource.
func (w *world) call(method, path string, body fields) (answer fields, status int) {
	w.Helper()
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		req := must(http.NewRequestWithContext(w.Context(), method, w.url+path, bytes.NewReader(must(json.Marshal(body))(w))))(w)
		req.Header.Set("X-Auth-Token", "22222222-2222-4222-8222-222222222222")
		req.Header.Set("Content-Type", "application/json")
		res, err := http.DefaultClient.Do(req)
		w.did(err)
		text := must(io.ReadAll(res.Body))(w)
		w.did(res.Body.Close())
		if res.StatusCode == http.StatusConflict && time.Now().Before(end) {
			continue
		}
		if res.StatusCode >= http.StatusBadRequest && method != http.MethodGet {
			w.Fatalf("%s %s: %s", method, path, text)
		}
		w.did(json.Unmarshal(text, &answer))
		for _, inner := range answer {
			if wrapped, is := inner.(fields); is && len(answer) == 1 { // by the Instance API
				return wrapped, res.StatusCode
			}
		}
		return answer, res.StatusCode
	}
}

func (k taggedKind) read(w *world, id string) fields {
	answer, _ := w.call(http.MethodGet, k.path+"/"+id, nil)
	return answer
}

func (k taggedKind) update(w *world, id string, change fields) {
	w.Helper()
	method := http.MethodPatch
	if k.scw == "lb lb" { // its PUT resets what it does not name
		method = http.MethodPut
		have := k.read(w, id)
		whole := fields{"name": have["name"], "description": have["description"], "tags": have["tags"]}
		maps.Copy(whole, change)
		change = whole
	}
	w.call(method, k.path+"/"+id, change)
	w.settled()
}

// duplicate creates a resource with the tags of another.
func (k taggedKind) duplicate(w *world, it scaleway.Item) string {
	w.Helper()
	body := fields{"project_id": project, "tags": k.read(w, it.CloudID)["tags"]}
	if strings.HasPrefix(k.scw, "instance") {
		body = fields{"project": project, "tags": body["tags"]}
	}
	if !k.nameless {
		body["name"] = "copy-of-" + strings.NewReplacer("/", "-").Replace(it.Step)
	}
	if k.copy != nil {
		maps.Copy(body, k.copy(w, it))
	}
	made, _ := w.call(http.MethodPost, k.path, body)
	w.settled()
	return made["id"].(string)
}

var advisedTags = regexp.MustCompile(`give it the tags (\S+) and ([^\s;]+)`)

// obey does what the refusal of a step advises. The advice of a secret has the tags, and no command.
func (w *world) obey(a plan.Action, id string) {
	w.Helper()
	if m := advisedTags.FindStringSubmatch(a.Reason); m != nil && a.Step.Kind.Facts().Data != "" && a.Remedy.Command == nil {
		secretKind.update(w, id, fields{"tags": m[1:]})
		return
	}
	if !strings.Contains(a.Remedy.Command.String(), id) {
		w.Fatalf("%s: %s: the advice has no command for %s: %s", a.Step.ID, a.Reason, id, a.Remedy)
	}
	for line := range strings.SplitSeq(strings.Join(a.Remedy.Command, "\x00"), "\x00"+advice.Then+"\x00") {
		words := strings.Split(line, "\x00")
		change := fields{}
		var tags []string
		for _, argument := range words[5:] {
			switch key, value, _ := strings.Cut(argument, "="); {
			case strings.HasPrefix(key, "tags."):
				tags = append(tags, value)
			case key != "zone" && key != "region":
				change[key] = value
			}
		}
		change["tags"] = tags
		kinds := slices.Collect(maps.Values(taggedKinds))
		kinds[slices.IndexFunc(kinds, func(k taggedKind) bool { return k.scw == words[1]+" "+words[2] })].update(w, words[4], change)
	}
}

// wantSameAfterUp follows the plan's advice, and runs up. Nothing may be bought or deleted, and each step must have
// its old resource.
func (w *world) wantSameAfterUp(what string, items ...scaleway.Item) {
	w.Helper()
	census := w.census()
	_, p, _, err := w.plan(w.Context(), w.cloud())
	w.did(err)
	for _, a := range p.Actions {
		if a.Op == plan.Delete || (a.Op == plan.Create && a.Step.Kind.Facts().PartOf != blueprint.KindPostgres) {
			w.Fatalf("%s: the plan would %s %s", what, a.Op, a.Step.ID)
		}
	}
	if refused := p.Having(plan.Refuse); len(refused) > 0 {
		if said := fmt.Sprint(w.up(w.Context(), w.cloud())); strings.Contains(said, "repair or delete") || len(p.Strays) > 0 {
			w.Errorf("%s: up says %q, and strays are %+v", what, said, p.Strays)
		}
		w.obey(refused[0], items[0].CloudID) // up shows only the first
	}
	if !p.Empty() {
		w.mustUp()
	}

	_, p, live, err := w.plan(w.Context(), w.cloud())
	w.did(err)
	for _, a := range p.Actions {
		if a.Op != plan.Keep {
			w.Fatalf("%s: after up: %s %s: %s %+v", what, a.Op, a.Step.ID, a.Reason, a.Changes)
		}
	}
	for _, it := range items {
		if now := live.Steps[it.Step].CloudID; now != it.CloudID {
			w.Errorf("%s: %s is %s, and was %s", what, it.Step, now, it.CloudID)
		}
	}
	if now := w.census(); now != census {
		w.Errorf("%s: the region has\n%s\nand had\n%s", what, now, census)
	}
}

// inTaggedEstates runs a test in each estate, with those of its resources that have tags.
func inTaggedEstates(t *testing.T, test func(w *world, items []scaleway.Item)) {
	t.Parallel()
	for name, e := range taggedEstates {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newServicesWorld(t, e())
			w.mustUp()
			test(w, slices.DeleteFunc(w.wantConverged().Items, func(it scaleway.Item) bool { return taggedKinds[it.Kind].scw == "" }))
		})
	}
}

func TestEveryResourceLosesItsTagsOrItsName(t *testing.T) {
	inTaggedEstates(t, func(w *world, items []scaleway.Item) {
		for _, it := range items {
			k := taggedKinds[it.Kind]
			changes := []fields{{"tags": []string{"team=data"}}, {"name": "other"}, {"tags": []string{"team=data"}, "name": "other"}}
			if k.nameless {
				changes = changes[:1]
			} else if k.scw == secretKind.scw {
				changes = changes[:2] // with both, it is a person's own secret: nothing is attached to it, and applications read by name
			}
			for _, change := range changes {
				k.update(w, it.CloudID, change)
				w.wantSameAfterUp(fmt.Sprint(it.Step, " with ", change), it)
				if tags := fmt.Sprint(k.read(w, it.CloudID)["tags"]); k.scw != secretKind.scw && !strings.Contains(tags, "team=data") {
					w.Errorf("%s has lost the person's tag: %s", it.Step, tags)
				}
			}
		}
	})
}

func TestResourcesThatAreAttachedLoseTheirTagsTogether(t *testing.T) {
	inTaggedEstates(t, func(w *world, all []scaleway.Item) {
		for _, steps := range []string{`^(server|volume)/staging-system-1`, `/staging-(system|cp)-1`, `/staging-(api|gateway|edge-1)$`,
			`^(vpc|private-network|address|public-ip|security-group|placement-group|volume|server)/`} {
			items := slices.DeleteFunc(slices.Clone(all), func(it scaleway.Item) bool { return !regexp.MustCompile(steps).MatchString(it.Step) })
			for _, it := range items {
				taggedKinds[it.Kind].update(w, it.CloudID, fields{"tags": []string{"env=prod"}})
			}
			w.wantSameAfterUp(steps, items...)
		}
	})
}

func TestEveryResourceGetsATaggedCopy(t *testing.T) {
	inTaggedEstates(t, func(w *world, items []scaleway.Item) {
		kept := map[string]taggedKind{}
		for _, it := range items {
			k := taggedKinds[it.Kind]
			id := k.duplicate(w, it)
			if it.Kind == blueprint.KindMetalServer {
				must(baremetal.NewAPI(w.console()).WaitForServer(
					&baremetal.WaitForServerRequest{Zone: zone, ServerID: id, RetryInterval: new(time.Millisecond)}))(w)
			}
			if k.data {
				kept[id] = k
			}
		}
		w.wantSameAfterUp("with copies", items...)

		for _, node := range []string{"staging-system-1", "staging-edge-1"} {
			c := w.cloud()
			inv := must(c.Inventory(w.Context()))(w)
			w.did(c.RemoveNode(w.Context(), inv, inv.Whole(node)))
		}
		w.settled()
		w.mustUp()
		for _, it := range must(w.cloud().Inventory(w.Context()))(w).Items {
			if _, isCopy := kept[it.CloudID]; isCopy {
				w.Errorf("a copy has become %s", it.Step)
			}
		}

		for range 2 {
			w.did(w.raze(w.Context(), w.cloud()))
		}
		for id, k := range kept {
			if left, status := w.call(http.MethodGet, k.path+"/"+id, nil); status != http.StatusOK || left["deletion_requested_at"] != nil {
				w.Errorf("the copy %s %s was deleted", k.scw, id)
			}
		}
	})
}

func TestTheDiskOfALostServerIsFoundByItsName(t *testing.T) {
	t.Parallel()
	w := newWorld(t, encryptedEstate())
	w.estate.Talos.DiskEncryption = new(false)
	w.mustUp()
	disk := w.find(systemVolume).CloudID
	w.loseServer()
	taggedKinds[blueprint.KindVolume].update(w, disk, fields{"tags": []string{}})
	w.obey(w.action(systemVolume), disk)
	w.mustUp()
	if now := w.find(systemVolume).CloudID; now != disk {
		t.Errorf("the node has the disk %s, and had %s", now, disk)
	}
}

func TestACopyDoesNotStandInForAnUntaggedOriginal(t *testing.T) {
	t.Parallel()
	for _, step := range []string{"volume/staging-cp-1", "server/staging-cp-1"} {
		w := newWorld(t, oneNode())
		w.mustUp()
		original := w.find(step)
		k := taggedKinds[original.Kind]
		duplicate := k.duplicate(w, original)
		k.update(w, original.CloudID, fields{"tags": []string{"team=data"}})

		parts := must(w.cloud().Inventory(t.Context()))(t).Whole("staging-cp-1").Parts
		if slices.ContainsFunc(parts, func(p blueprint.RemovedPart) bool { return p.CloudID == duplicate }) {
			t.Errorf("replacing the node would delete the copy of %s", step)
		}
		w.obey(w.action(step), original.CloudID)
		w.wantSameAfterUp(step, original)
	}
}

func TestAnotherVolumeIsNotTakenForADeletedSystemDisk(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneNode())
	w.mustUp()
	server := w.stop(w.console(), w.find("server/staging-cp-1").CloudID)
	disk := w.find("volume/staging-cp-1").CloudID
	servers := instance.NewAPI(w.console())
	must(servers.DetachServerVolume(&instance.DetachServerVolumeRequest{ServerID: server, VolumeID: disk}))(t)
	w.did(w.cloud().Delete(t.Context(), scaleway.Removal{Item: scaleway.Item{Kind: blueprint.KindVolume, CloudID: disk, Zone: string(zone)}}))
	must(servers.AttachServerVolume(&instance.AttachServerVolumeRequest{ServerID: server, VolumeID: w.volume("orders"),
		VolumeType: instance.AttachServerVolumeRequestVolumeTypeSbsVolume}))(t)
	w.settled()

	if a := w.atRest("volume/staging-cp-1", func(a plan.Action) bool { return a.Op == plan.Create }); a.Op != plan.Create {
		t.Errorf("the disk: %s: %s", a.Op, a.Reason)
	}
	if a := w.action("server/staging-cp-1"); a.Op != plan.Refuse || !a.Remedy.Command.Is("bastide", "node", "replace") {
		t.Errorf("the server: %s: %s", a.Op, a.Remedy)
	}
}
