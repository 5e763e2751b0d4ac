package status

import (
	"slices"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/ui"
)

// SubjectCertificate and a host are the subject of a problem. Alerts are stored under it, so it must not change.
const SubjectCertificate = "the certificate of "

// edgeExpiries returns the expiries of the edge's certificates. Each warns halfway between the planned renewal and the
// expiry, because nothing else reports that cert-manager is not running.
func edgeExpiries(all []edge.Certificate) (out []Expiry) {
	for _, c := range all {
		describe := advice.Kubectl("describe", "certificate", "--namespace", estate.EdgeNamespace, c.Host)
		out = append(out, Expiry{What: SubjectCertificate + c.Host, At: c.Expires, Early: c.Expires.Sub(c.Renews) / 2,
			Renew: advice.Sayf("cert-manager should have renewed it; run `%s`, and check that cert-manager runs", describe)})
	}
	return out
}

// AddExpiries adds expiries, and keeps the list sorted by date.
func (st *Status) AddExpiries(more ...Expiry) {
	st.Expiries = append(st.Expiries, more...)
	slices.SortStableFunc(st.Expiries, func(a, b Expiry) int { return a.At.Compare(b.At) })
}

// edge lists the hosts, and reports failed certificate orders. An order that might still succeed is only a note.
func (j *judge) edge() {
	for _, h := range j.Edge.Hosts {
		j.out.Hosts = append(j.out.Hosts, ui.Host{Name: h.Name, State: string(h.State), Path: h.Path, Why: h.Why})
	}

	for _, p := range j.Edge.Failed {
		j.add(ranked(rankRest, p), j.explainsOutage(p))
	}

	for _, p := range j.Edge.Pending {
		j.out.Pending = append(j.out.Pending, p.String())
	}
}
