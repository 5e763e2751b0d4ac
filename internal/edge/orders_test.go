package edge

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
)

// The states and reasons have the form that cert-manager 1.21 gives them.
func TestCausesOfOrders(t *testing.T) {
	const (
		issuing = `{conditions: [{type: Ready, status: "False"}, {type: Issuing, status: "True", lastTransitionTime: "2026-06-01T11:50:00Z"}]}`
		stuck   = `{conditions: [{type: Issuing, status: "True", lastTransitionTime: "2026-06-01T10:00:00Z"}]}`
		gaveUp  = `{type: Issuing, status: "False", reason: Failed, message: "The certificate request has failed to complete and will be retried"}`
		failed  = `{conditions: [` + gaveUp + `]}`
		valid   = `notAfter: "2026-06-20T00:00:00Z", conditions: [{type: Ready, status: "True"}`
		noName  = `{state: pending, reason: "Waiting for HTTP-01 challenge propagation: failed to perform self check GET request: lookup a.example.org: no such host"}`
	)
	for _, c := range []struct {
		name, issuer, certificate, order, challenge string
		failed                                      bool
		says                                        []string
	}{
		{name: "issued", certificate: `{` + valid + `]}`, order: `{state: valid}`},
		{name: "being renewed", certificate: `{` + valid + `, {type: Issuing, status: "True", lastTransitionTime: "2026-06-01T11:59:00Z"}]}`,
			challenge: noName},
		{name: "not begun", certificate: `{}`, says: []string{"has no certificate yet", "has not begun", "kubectl ENV describe"}},
		{name: "begun", certificate: issuing, order: `{state: pending}`, says: []string{"under way"}},
		{name: "no DNS yet", certificate: issuing, challenge: noName, says: []string{"no such host", "`dig a.example.org`", "registrar"}},
		{name: "no DNS for hours", certificate: stuck, challenge: noName, failed: true, says: []string{"registrar"}},
		{name: "stuck without a reason", certificate: stuck, failed: true, says: []string{"does not advance", "kubectl ENV describe"}},
		{name: "closed port", certificate: failed, order: `{state: invalid}`, failed: true,
			challenge: `{state: invalid, reason: "acme: authorization error: 400 urn:ietf:params:acme:error:connection: Timeout during connect"}`,
			says:      []string{"Timeout during connect", "port 80", "kubectl ENV delete certificate --namespace bastide-edge a.example.org"}},
		{name: "limit", certificate: failed,
			order:  `{state: errored, reason: "Failed to create Order: 429 urn:ietf:params:acme:error:rateLimited: too many"}`,
			failed: true, says: []string{"too many", "wait until"}},
		{name: "only the certificate knows", certificate: failed, failed: true, says: []string{"failed to complete"}},
		{name: "wrong contact", certificate: issuing, failed: true, says: []string{"no account", "edge.acme.email"},
			issuer: `{conditions: [{type: Ready, status: "False", message: "Failed to register ACME account: 400 urn:ietf:params:acme:error:invalidContact"}]}`},
		{name: "failed renewal", certificate: `{` + valid + `, ` + gaveUp + `]}`, failed: true,
			says: []string{"was not renewed, and expires on 2026-06-20"}},
		{name: "expired", certificate: `{notAfter: "2026-05-01T00:00:00Z", conditions: [{type: Ready, status: "True"}]}`, failed: true,
			says: []string{"expired on 2026-05-01"}},
	} {
		parse := func(name, status string) (all []object) {
			text := `[{metadata: {name: ` + name + `, creationTimestamp: "2026-06-01T11:00:00Z"}, spec: {dnsName: a.example.org}, status: ` + status + `},` +
				`{metadata: {name: older, creationTimestamp: "2026-01-01T00:00:00Z"}, spec: {dnsName: a.example.org}, status: {state: invalid, reason: old}},` +
				`{metadata: {name: other, creationTimestamp: "2026-06-01T11:30:00Z"}, spec: {dnsName: b.example.org}, status: {state: invalid, reason: other}}]`
			if err := yaml.Unmarshal([]byte(text), &all); err != nil {
				t.Fatal(err)
			}
			if status == "" {
				return all[1:] // the older one is of a deleted Certificate
			}
			return all
		}
		o := orders{issuers: parse("bastide-edge", c.issuer), certificates: parse("a.example.org", c.certificate),
			orders: parse("x", c.order), challenges: parse("x", c.challenge), now: time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)}
		var report Report
		report.checkCertificates([]estate.EdgeHost{{Name: "a.example.org"}}, o)
		got := report.All
		if len(got) != min(1, len(c.says)) || (len(report.Failed) == 1) != c.failed {
			t.Errorf("%s: %#v", c.name, report)
			continue
		}
		for _, words := range c.says {
			if !strings.Contains(got[0].String(), words) {
				t.Errorf("%s: want %q in: %s", c.name, words, got[0])
			}
		}
	}
}

// Nothing else notices a cert-manager that does not run.
func TestValidCertificatesHaveTheirDates(t *testing.T) {
	o := orders{now: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)}
	if err := yaml.Unmarshal([]byte(`[
		{metadata: {name: a}, status: {notAfter: "2026-06-05T00:00:00Z", renewalTime: "2026-06-03T00:00:00Z"}},
		{metadata: {name: b}, status: {notAfter: "2026-07-01T00:00:00Z"}},
		{metadata: {name: expired}, status: {notAfter: "2026-05-01T00:00:00Z"}}, {metadata: {name: ordered}}]`), &o.certificates); err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, c := range o.valid([]estate.EdgeHost{{Name: "a"}, {Name: "b"}, {Name: "expired"}, {Name: "ordered"}, {Name: "missing"}}) {
		got += c.Host + c.Renews.UTC().Format(" 01-02") + c.Expires.UTC().Format(" 01-02;")
	}
	if got != "a 06-03 06-05;b 06-01 07-01;" {
		t.Error(got)
	}
}
