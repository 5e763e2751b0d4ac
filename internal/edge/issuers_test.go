package edge

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

func TestAHostWithItsOwnIssuer(t *testing.T) {
	host := estate.EdgeHost{Name: "*.example.com", External: true, Issuer: "dns"}
	edgeAddress := netip.MustParseAddr("192.0.2.1")
	oldSite := netip.MustParseAddr("192.0.2.9")

	challenge := func(wildcard bool, reason string) (c object) {
		c.Metadata.CreationTimestamp = metav1.Now()
		c.Spec.DNSName = "example.com"
		c.Spec.Wildcard = wildcard
		c.Status.State = "pending"
		c.Status.Reason = reason
		return c
	}

	for name, c := range map[string]struct {
		issued, failed bool
		dns            netip.Addr
		change         func(*orders)
		says           string
	}{
		"it works":        {issued: true, dns: edgeAddress},
		"before the move": {issued: true, dns: oldSite, says: "does not point to the edge yet"},
		"its record was changed": {issued: true, failed: true, dns: oldSite, says: "no longer points",
			change: func(o *orders) { o.pointed = map[string]bool{host.Name: true} }},
		"its Issuer was deleted": {issued: true, failed: true, dns: edgeAddress, says: "cannot be renewed",
			change: func(o *orders) { o.ownIssuers = nil }},
		"its Issuer is yet to come": {dns: oldSite, says: "has no Issuer dns", change: func(o *orders) {
			o.ownIssuers = nil
			o.certificates[0].Metadata.CreationTimestamp = metav1.NewTime(o.now.Add(-time.Minute))
		}},
		"a ClusterIssuer": {failed: true, dns: edgeAddress, says: "no ClusterIssuer", change: func(o *orders) {
			o.issuers = o.ownIssuers
			o.ownIssuers = nil
		}},
		"its Issuer fails": {failed: true, dns: edgeAddress, says: "is not ready: no token", change: func(o *orders) {
			o.ownIssuers[0].Status.Conditions = []metav1.Condition{{Type: "Ready", Status: "False", Message: "no token"}}
		}},
		"its challenge fails": {failed: true, dns: oldSite, says: "refused; check the Issuer dns", change: func(o *orders) {
			o.challenges = []object{challenge(true, "refused"), challenge(false, "of the apex")}
		}},
	} {
		o := waitingOrders(host.PlainName(), c.issued)
		o.certificates[0].Spec.DNSNames = []string{host.Name}
		o.ownIssuers = []object{{Metadata: metav1.ObjectMeta{Name: host.Issuer}}}
		if c.change != nil {
			c.change(&o)
		}

		e := &estate.Estate{Edge: estate.Edge{Hosts: []estate.EdgeHost{host}}}
		lookup := func(_ context.Context, name string) ([]netip.Addr, error) {
			if name != "wildcard.example.com" {
				t.Errorf("DNS was asked for %s", name)
			}
			return []netip.Addr{c.dns}, nil
		}

		var r Report
		records := External{e, []netip.Addr{edgeAddress}, lookup}.Check(t.Context())
		r.checkCertificates(r.checkRecords(e.Edge.Hosts, records, o), o)

		got := strings.Join(Lines(r, nil), "\n")
		if !strings.Contains(got, c.says) || (got == "") != (c.says == "") || (len(r.Failed) > 0) != c.failed {
			t.Errorf("%s: %d failed: %s", name, len(r.Failed), got)
		}
	}
}
