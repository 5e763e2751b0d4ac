package edge

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

// waitingOrders has a certificate that is valid, or whose first order has waited for two days.
func waitingOrders(host string, served bool) orders {
	now := time.Now()
	var certificate, challenge object
	certificate.Metadata.Name = host
	certificate.Status.Conditions = []metav1.Condition{{Type: "Issuing", Status: "True", LastTransitionTime: metav1.NewTime(now.AddDate(0, 0, -2))}}
	if served {
		certificate.Status.Conditions = []metav1.Condition{{Type: "Ready", Status: "True"}}
		certificate.Status.NotAfter = new(metav1.NewTime(now.AddDate(0, 2, 0)))
	}
	challenge.Spec.DNSName = host
	challenge.Status.State = "pending"
	challenge.Status.Reason = "failed to perform self check GET request: no such host"
	return orders{now: now, certificates: []object{certificate}, challenges: []object{challenge}}
}

func TestRecordsOfExternalHosts(t *testing.T) {
	for name, c := range map[string]struct {
		dns, says                  string
		served, cdn, alias, failed bool
		err                        error
	}{
		"new":           {says: `"shop.example.com. A 192.0.2.1"`},
		"new, public":   {alias: true, says: `"shop.example.com. CNAME bastide-edge.apps.example.org."`},
		"the old site":  {dns: "192.0.2.9", says: "yet: DNS leads it to 192.0.2.9"},
		"just created":  {dns: "192.0.2.1", says: "ask its DNS provider"},
		"right":         {dns: "192.0.2.1 64:ff9b::c000:201", served: true},
		"deleted":       {served: true, failed: true, says: "no longer"},
		"an old AAAA":   {dns: "192.0.2.1 2001:db8::1", served: true, failed: true, says: "leads it to 2001:db8::1"},
		"failed lookup": {served: true, err: errors.New("timeout"), says: "could not check"},
		"CDN":           {dns: "192.0.2.9", served: true, cdn: true},
		"new CDN":       {dns: "192.0.2.9", cdn: true, says: "origin"},
	} {
		e := &estate.Estate{Edge: estate.Edge{Hosts: []estate.EdgeHost{{Name: "shop.example.com", External: true, CDN: c.cdn}}}}
		if c.alias {
			e.Network.Mode = estate.ModePublic
			e.DNS = &estate.DNS{Zone: "example.org", Edge: "*.apps"}
		}
		x := External{e, []netip.Addr{netip.MustParseAddr("192.0.2.1")}, func(context.Context, string) (found []netip.Addr, _ error) {
			for text := range strings.FieldsSeq(c.dns) {
				found = append(found, netip.MustParseAddr(text))
			}
			return found, c.err
		}}
		o := waitingOrders("shop.example.com", c.served)
		var r Report
		r.checkCertificates(r.checkRecords(e.Edge.Hosts, x.Check(t.Context()), o), o)
		got := strings.Join(Lines(r, nil), "\n")
		if !strings.Contains(got, c.says) || (got == "") != (c.says == "") || (len(r.Failed) > 0) != c.failed || (len(r.Gaps) > 0) != (c.err != nil) {
			t.Errorf("%s: %d failed, incomplete %t: %s", name, len(r.Failed), (len(r.Gaps) > 0), got)
		}
	}
}
