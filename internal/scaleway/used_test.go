package scaleway_test

import (
	"strings"
	"testing"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/sim/fault"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
)

func TestDoctorKeepsWhatTheClusterUses(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	ip := must(lb.NewZonedAPI(w.console()).CreateIP(&lb.ZonedAPICreateIPRequest{Zone: zone}))(w)
	p := must(w.cloud().Examine(w.Context()))(w)
	g := must(blueprint.Build(w.estate, nil, []string{sshKey}))(w)
	for name, c := range map[string]struct {
		used scaleway.Used
		want string // the beginning of the fix
	}{
		"no Service has it":      {scaleway.Used{}, "if you do not need it: scw lb ip delete"},
		"a Service shows it":     {scaleway.Used{Names: []string{ip.IPAddress}}, ""},
		"a Service reserves it":  {scaleway.Used{Names: []string{ip.ID}}, ""},
		"Kubernetes is not read": {scaleway.Used{Unasked: true}, "keep it for now"},
	} {
		p.Used = c.used
		fix := ""
		for _, check := range p.Checks(g) {
			if check.Name == "unused-load-balancer-addresses" && len(check.Findings) > 0 {
				fix = check.Findings[0].Advice.Text
			}
		}
		if !strings.HasPrefix(fix, c.want) || (c.want == "" && fix != "") {
			t.Errorf("%s: %q, want %q", name, fix, c.want)
		}
	}
}

func TestOnlyNotFoundMeansDeleted(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	const unknown = "22222222-2222-4222-8222-222222222222"
	ip := must(lb.NewZonedAPI(w.console()).CreateIP(&lb.ZonedAPICreateIPRequest{Zone: zone}))(w)
	for _, c := range []struct {
		kind   blueprint.Kind
		handle string
		want   bool
	}{
		{blueprint.KindClusterAddress, "fr-par-1/" + ip.ID, false},
		{blueprint.KindClusterAddress, "fr-par-1/" + unknown, true},
		{blueprint.KindClusterBalancer, "fr-par/" + unknown, true},
		{blueprint.KindClusterVolume, "fr-par-2/" + unknown, true},
		{blueprint.KindClusterSnapshot, "fr-par-1/" + unknown, true},
		{blueprint.KindClusterVolume, unknown, false},
		{blueprint.KindClusterVolume, "fr-par-1/../servers", false},
		{blueprint.KindClusterBalancer, "", false},
	} {
		if got, err := w.cloud().Deleted(w.Context(), &scaleway.Inventory{}, c.kind, c.handle); got != c.want || err != nil {
			t.Errorf("%s %q: %t, %v", c.kind, c.handle, got, err)
		}
	}
	denied := fault.HTTPRule{Method: "GET", Path: "/block/**", Status: 403, Body: map[string]any{"type": "permissions_denied", "message": "m"}}
	if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{denied}}); err != nil {
		t.Fatal(err)
	}
	if got, err := w.cloud().Deleted(w.Context(), &scaleway.Inventory{}, blueprint.KindClusterVolume, "fr-par-1/"+unknown); got || err == nil {
		t.Errorf("without the right: %t, %v", got, err)
	}
}
