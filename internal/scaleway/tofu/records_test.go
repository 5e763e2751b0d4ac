package tofu

import (
	"net"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestARecordKeepsItsHealthCheck(t *testing.T) {
	e, err := estate.Load("../../../test/e2e/testdata/estates/failover")
	if err != nil {
		t.Fatal(err)
	}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	check := plan.RecordCheck{IPs: []net.IP{net.ParseIP("192.0.2.1"), net.ParseIP("192.0.2.2")}, URL: "http://example.org/ping", Text: "OK",
		Strategy: "all"}
	var text string
	for _, f := range Export(e, g, []Resource{{Kind: blueprint.KindDNSRecord, Step: "dns-record/example.org", Name: "example.org", ID: "id",
		Spec:    blueprint.DNSRecord{Zone: "example.org", Type: "A", TTL: 60},
		Details: plan.Details{Records: map[string]string{"id": "192.0.2.1"}, Checks: map[string]plan.RecordCheck{"id": check}}}}).Files {
		text += strings.Join(strings.Fields(f.Text), " ")
	}
	want := `http_service { ips = ["192.0.2.1", "192.0.2.2"] url = "http://example.org/ping" must_contain = "OK" strategy = "all" }`
	if !strings.Contains(text, want) {
		t.Errorf("the export lacks %s:\n%s", want, text)
	}
}
