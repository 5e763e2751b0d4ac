package scaleway_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func withHosts(e *estate.Estate, names ...string) *estate.Estate {
	e.DNS, e.Edge.Proxy = &estate.DNS{Zone: "example.org", Edge: "edge", TTL: 300}, estate.ProxyTraefik
	for _, name := range names {
		e.Edge.Hosts = append(e.Edge.Hosts, estate.EdgeHost{Name: name})
	}
	return e
}

func (w *world) record(name string) blueprint.DNSRecord {
	return w.find("dns-record/" + name).Spec.(blueprint.DNSRecord)
}

func (w *world) addRecord(r domain.Record) {
	must(domain.NewAPI(w.console()).UpdateDNSZoneRecords(&domain.UpdateDNSZoneRecordsRequest{DNSZone: "example.org", DisallowNewZoneCreation: true,
		Changes: []*domain.RecordChange{{Add: &domain.RecordChangeAdd{Records: []*domain.Record{&r}}}}}))(w)
}

// Hosts get the reserved address, also at the zone's top. up deletes the record of one that left the file, and
// leaves that of an old dns.edge.
func TestRecordsOfHosts(t *testing.T) {
	t.Parallel()
	e := withHosts(oneNode(), "example.org", "app.example.org")
	e.Network.EdgeAddress = "reserved"
	w := scene{nil, func() *estate.Estate { return e }}.fresh(t)
	w.addRecord(domain.Record{Type: domain.RecordTypeMX, Data: "mail.example.net.", TTL: 300})
	others := w.records("example.org")
	w.mustUp()
	w.wantConverged()
	address := blueprint.AddressIn(w.find("edge-ip/staging-edge").Spec).String()
	if r := w.record("example.org"); !slices.Equal(r.Values, []string{address}) || r.TTL != 300 || r.Check != "" {
		t.Errorf("the top of the zone has %+v, want %s", r, address)
	}

	e.Edge.Hosts, e.DNS.Edge = e.Edge.Hosts[1:], ""
	if a := w.action("dns-record/example.org"); a.Op != plan.Delete {
		t.Errorf("the host that left: %s", a.Op)
	}
	w.mustUp()
	if n := w.records("example.org"); n != others+2 {
		t.Errorf("%d records, want those of others, of the host and of dns.edge: %d", n, others+2)
	}
	if err := w.destroy(t.Context(), w.cloud()); err != nil || w.records("example.org") != others {
		t.Errorf("destroy leaves %d records, want %d: %v", w.records("example.org"), others, err)
	}
}

func TestHostsThatOthersAnswerFor(t *testing.T) {
	t.Parallel()
	e := withHosts(oneNode(), "www.example.org", "app.team.example.org")
	e.Network.EdgeAddress = "reserved"
	w := scene{nil, func() *estate.Estate { return e }}.fresh(t)
	w.addRecord(domain.Record{Name: "www", Type: domain.RecordTypeCNAME, Data: "elsewhere.example.net.", TTL: 300})
	w.addRecord(domain.Record{Name: "team", Type: domain.RecordTypeNS, Data: "ns.example.net.", TTL: 300})
	w.wantRefused("dns-record/www.example.org", "CNAME elsewhere.example.net.", "choose another name in edge.hosts")
	w.wantRefused("dns-record/app.team.example.org", "team.example.org is a zone of its own", "write dns.zone: team.example.org")
}

// An address leaves plain records and those with a health check, where it is not the fallback any more either.
func TestAnAddressLeavesAndReturns(t *testing.T) {
	t.Parallel()
	e := must(estate.Load("../../test/e2e/testdata/estates/public"))(t)
	e.Scaleway.Project = project
	e.Talos.Snapshot = ""
	e.Talos.Image.Source = "raw.zst"
	e.Pools[0].Count, e.Edge.Pools = 2, []string{"web"}
	w := scene{nil, func() *estate.Estate { return withHosts(e) }}.fresh(t)
	for _, want := range []blueprint.DNSRecord{{TTL: 300}, {TTL: 60, Check: "http://edge.example.org" + estate.EdgeCheckPath}} {
		w.mustUp()
		both := w.record("edge.example.org")
		if len(both.Values) != 2 || both.TTL != want.TTL || both.Check != want.Check {
			t.Fatalf("%+v, want %+v", both, want)
		}
		steps := []blueprint.Step{w.action("dns-record/edge.example.org").Step}
		first := netip.MustParseAddr(both.Values[0])
		second := netip.MustParseAddr(both.Values[1])
		for _, c := range []struct {
			in   []netip.Addr
			out  netip.Addr
			left netip.Addr
			wait int
		}{{nil, first, second, want.TTL}, {nil, first, second, want.TTL}, {nil, second, second, 0}, {[]netip.Addr{first}, second, first, want.TTL}} {
			wait := must(w.cloud().Point(t.Context(), steps, c.in, c.out))(t)
			r := w.record("edge.example.org")
			if !slices.Equal(r.Values, []string{c.left.String()}) || r.Check != want.Check || wait != time.Duration(c.wait)*time.Second {
				t.Fatalf("%v in, %s out: %+v, and a wait of %s", c.in, c.out, r, wait)
			}
		}
		must(w.cloud().Point(t.Context(), steps, []netip.Addr{second}, netip.Addr{}))(t)
		w.wantConverged()

		w.did(w.cloud().Withdraw(t.Context(), steps, first))
		if r := w.record("edge.example.org"); !slices.Equal(r.Values, []string{second.String()}) {
			t.Fatalf("without %s: %+v", first, r)
		}
		w.did(w.cloud().Withdraw(t.Context(), steps, second))
		if a := w.action("dns-record/edge.example.org"); a.Op != plan.Create {
			t.Fatalf("without its last address, the plan for the record is %s", a.Op)
		}
		withHosts(e, "app.example.org")
	}
}

// One address gets a plain record, and a second one brings the health check. A check that is left over is no drift.
func TestASingleAddressHasNoHealthCheck(t *testing.T) {
	t.Parallel()
	e := must(estate.Load("../../test/e2e/testdata/estates/public"))(t)
	e.Scaleway.Project = project
	e.Talos.Snapshot = ""
	e.Talos.Image.Source = "raw.zst"
	e.Pools[0].Count, e.Edge.Pools = 1, []string{"web"}
	w := scene{nil, func() *estate.Estate { return withHosts(e, "app.example.org") }}.fresh(t)
	isChecked := func() bool {
		request := &domain.ListDNSZoneRecordsRequest{DNSZone: "example.org", Name: "app"}
		return must(domain.NewAPI(w.console()).ListDNSZoneRecords(request))(t).Records[0].HTTPServiceConfig != nil
	}

	w.mustUp()
	if isChecked() {
		t.Fatal("the record of one address has a health check")
	}

	e.Pools[0].MaxCount = 2
	w.mustUp()
	if !isChecked() {
		t.Fatal("the record of a pool that can grow has no health check")
	}

	e.Pools[0].MaxCount = 0
	w.wantConverged()
}
