package preflight

import (
	"maps"
	"net/http"
	"slices"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

func TestAMissingRightBlocksOnlyAPurchaseThatCertainlyNeedsIt(t *testing.T) {
	const locks = "IAMReadOnly ObjectStorageFullAccess "
	const buys = locks + "InstancesFullAccess "
	serverAnd := func(kind blueprint.Kind) []plan.Action {
		return []plan.Action{newServer, action(plan.Create, kind, "other", nil)}
	}

	for name, c := range map[string]struct {
		sets string
		plan []plan.Action
		want string
	}{
		"all rights":          {buys, serverAnd(blueprint.KindAddOn), ""},
		"a purchase":          {locks, serverAnd(blueprint.KindServer), "blocks: may not change server/node"},
		"a repair":            {locks, []plan.Action{server(plan.Update, nano)}, "warns: InstancesFullAccess"},
		"no change":           {"IAMReadOnly", []plan.Action{keptServer}, ""},
		"no lock":             {"IAMReadOnly InstancesFullAccess", []plan.Action{newServer}, "blocks: ObjectStorageFullAccess"},
		"IAM is unreadable":   {"InstancesReadOnly", []plan.Action{newServer}, ""},
		"DNS":                 {buys, serverAnd(blueprint.KindDNSRecord), "warns: DomainsDNSFullAccess"},
		"a VPC":               {buys, serverAnd(blueprint.KindVPC), "blocks: VPCFullAccess"},
		"a network":           {buys, serverAnd(blueprint.KindPrivateNetwork), "blocks: PrivateNetworksFullAccess"},
		"a VPC, in doubt":     {buys + "PrivateNetworksFullAccess", serverAnd(blueprint.KindVPC), "warns: VPCFullAccess"},
		"a network, in doubt": {buys + "VPCFullAccess", serverAnd(blueprint.KindPrivateNetwork), "warns: PrivateNetworksFullAccess"},
	} {
		r := newRegion(t)
		r.permits(c.sets)
		r.plans(c.plan...)
		r.expect(name, checkRights, c.want)
	}
}

func TestADeniedSetIsNoRight(t *testing.T) {
	for denied, want := range map[string]string{
		"InstancesFullAccess":   "blocks: denies it InstancesFullAccess",
		"InstancesServerCreate": "blocks: may not create servers",
		"InstancesServerStart":  "warns: denies it InstancesServerStart",
		"InstancesServerDelete": "",
		"KubernetesFullAccess":  "",
	} {
		r := newRegion(t)
		r.permits("IAMReadOnly")
		r.answers["/rules"] = answer{http.StatusOK, `{"total_count": 2, "rules": [{"id": "1", "permission_set_names": ["AllProductsFullAccess"]},
			{"id": "2", "deny": true, "permission_set_names": ["` + denied + `"]}]}`}
		r.plans(newServer)
		r.expect(denied, checkRights, want)
	}
}

func TestPoweringAnInstanceNeedsNoRightForMetal(t *testing.T) {
	r := newRegion(t)
	power := action(plan.Update, blueprint.KindPower, "node", nil)
	power.Step.Node = r.Estate.Nodes()[0].Name
	r.plans(power)

	expect(t, "products", slices.Sorted(maps.Keys(r.changes())), []scaleway.Product{scaleway.Instances, scaleway.ObjectStorage})
}

func TestUnreadableListsEachDeniedProduct(t *testing.T) {
	r := newRegion(t)
	r.answers = map[string]answer{"/volumes": denied, "/servers": denied, "/lbs": broken}

	expectProblems(t, "products", Unreadable(t.Context(), r.Estate, r.Cloud), "blocks: read BlockStorage\nblocks: read Instances")
}
