package preflight

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestPodImageDecidesWhetherItBlocks(t *testing.T) {
	for blocks, want := range map[bool]string{true: "blocks: no image", false: "warns: no image"} {
		in := Input{PodImage: func(plan.Plan) (bool, error) { return blocks, outcome.Refuse("no image", "", "") }}
		expectProblems(t, "the pod's image", checkPodImage(t.Context(), in), want)
	}
}

func TestPodRightsNamesOnlyWhatIsKnownToBeMissing(t *testing.T) {
	for _, c := range []struct {
		sets, product string
		lacks         bool
	}{
		{"IAMReadOnly InstancesFullAccess", "Instances", false},
		{"IAMReadOnly InstancesReadOnly", "Instances", true},
		{"InstancesReadOnly", "Instances", false},
		{"BlockStorageReadOnly", "Instances", true},
		{"IAMReadOnly VPCGatewayReadOnly", "VPCGateway", false},
		{"IAMReadOnly", "VPCGateway", true},
		{"IAMReadOnly ObjectStorageFullAccess", "ObjectStorage", false},
		{"IAMReadOnly AllProductsFullAccess", "ObjectStorage", false},
		{"IAMReadOnly", "ObjectStorage", true},
		{"InstancesReadOnly", "ObjectStorage", false},
	} {
		r := newRegion(t)
		r.Estate.Maintenance = estate.Maintenance{InCluster: true, Repair: &estate.Repair{}}
		r.Key = readsKey(nil)
		r.permits(c.sets)

		todo := strings.Join(PodRights(t.Context(), r.Input), "\n")

		expect(t, "a key with "+c.sets+" lacks "+c.product, strings.Contains(todo, "lacks "+c.product), c.lacks)
	}
}

func TestAReceiverOfAlertsHasToBeAURL(t *testing.T) {
	for name, c := range map[string]struct {
		op          plan.Op
		value, want string
		restoring   bool
	}{
		"a URL":         {op: plan.Update, value: "https://alerts.example/hook\n"},
		"no URL":        {op: plan.Update, value: "token", want: "blocks: HOOK of maintenance.alerts is no URL"},
		"in a restore":  {op: plan.Update, value: "token", restoring: true, want: "warns: is no URL"},
		"no value":      {op: plan.Update},
		"the pod stays": {op: plan.Keep, value: "token"},
	} {
		pod := addOn(c.op, estate.MaintainName)
		pod.Step.Needs = []string{blueprint.ID(blueprint.KindMachine, "node")}
		in := Input{Estate: &estate.Estate{}, Plan: plan.Plan{Actions: []plan.Action{newServer, pod}}, Restoring: c.restoring}
		in.Estate.Maintenance.Alerts.Webhook = "${HOOK}"
		in.Estate.Secrets.Read = func(string) (string, bool) { return c.value, c.value != "" }

		expectProblems(t, name, checkPodReceivers(t.Context(), in), c.want)
	}
}
