package scaleway_test

import (
	"strings"
	"testing"

	"bastide/internal/estate"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
)

func worldWithHosts(t *testing.T, hosts ...string) *world {
	e := withHosts(oneNode(), hosts...)
	e.Network.EdgeAddress = "reserved"
	e.Edge.ACME.Server = "https://acme-v02.api.letsencrypt.org/directory"
	return scene{nil, func() *estate.Estate { return e }}.fresh(t)
}

func (w *world) wantPending(text string, want bool) {
	w.Helper()
	inv, err := w.cloud().Inventory(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	if strings.Contains(strings.Join(inv.DNSPending, "\n"), text) != want {
		w.Errorf("want %q (%t) in %q", text, want, inv.DNSPending)
	}
}

func TestEveryNameIsCheckedForDelegation(t *testing.T) {
	t.Parallel()
	w := worldWithHosts(t, "app.example.org")
	w.estate.DNS.Edge = "old.team"
	w.mustUp()
	w.addRecord(domain.Record{Name: "team", Type: domain.RecordTypeNS, Data: "ns.example.net.", TTL: 300})
	if got := w.wantConverged().Warnings; !strings.Contains(strings.Join(got, "\n"), "old.team.example.org has no effect") {
		t.Errorf("warnings: %q", got)
	}
	w.estate.DNS.Edge = "www.team"
	w.estate.DNS.API = "k8s.team"
	w.wantRefused("dns-record/www.team.example.org", "team.example.org is a zone of its own")
	w.wantRefused("dns-record/k8s.team.example.org", "team.example.org is a zone of its own")
	w.addRecord(domain.Record{Name: "moved", Type: domain.RecordTypeDNAME, Data: "example.net.", TTL: 300})
	w.estate.DNS.Edge = "www.moved"
	w.wantRefused("dns-record/www.moved.example.org", "the DNAME record of moved.example.org")
}

func TestThePlanNamesCAARecordsThatForbidACertificate(t *testing.T) {
	t.Parallel()
	w := worldWithHosts(t, "app.shop.example.org")
	for _, added := range []struct {
		name, data string
		forbidden  bool
	}{
		{"", `0 issuewild ";"`, false},
		{"", `0 issue "ca.example.net"`, true},
		{"", `0 issue "letsencrypt.org; validationmethods=dns-01"`, true},
		{"", `0 issue "letsencrypt.org; validationmethods=dns-01,http-01"`, false},
		{"shop", `0 issue ";"`, true},
		{"app.shop", `0 issue "letsencrypt.org"`, false}, // as advised
	} {
		w.addRecord(domain.Record{Name: added.name, Type: domain.RecordTypeCAA, Data: added.data, TTL: 300})
		w.wantPending("app.shop.example.org cannot get or renew a certificate", added.forbidden)
	}
}

func TestThePlanNamesWhatLeavesAWildcard(t *testing.T) {
	t.Parallel()
	w := worldWithHosts(t, "app.example.org", "api.store.example.org")
	w.wantPending("does not answer", false)
	w.estate.DNS.Edge = "*"
	w.wantPending("*.example.org does not answer for store.example.org", true)
	w.addRecord(domain.Record{Name: "store", Type: domain.RecordTypeA, Data: "192.0.2.1", TTL: 300})
	w.wantPending("does not answer", false)
}
