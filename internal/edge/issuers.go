package edge

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// issuerFault says why a host's own Issuer cannot issue a certificate. Why is empty if nothing is known against it. A
// missing one has not failed at first, because Argo CD or a later add-on may be about to create it.
func (o orders) issuerFault(h estate.EdgeHost, certificate object) (p problem.Problem, failed bool) {
	if h.Issuer == "" || o.unread != nil {
		return p, false
	}

	issuer, exists := named(o.ownIssuers, h.Issuer)
	if !exists {
		p.Why = "the namespace " + estate.EdgeNamespace + " has no Issuer " + h.Issuer
		p.Advice = advice.Sayf("add that Issuer to your manifests, or correct the host's issuer; then run `%s`",
			advice.Up())
		if _, isGlobal := named(o.issuers, h.Issuer); isGlobal {
			p.Why += ", and the edge uses no ClusterIssuer of yours, because tenants could use it too"
		}
		return p, o.now.Sub(certificate.Metadata.CreationTimestamp.Time) > patience
	}

	if ready := issuer.condition("Ready"); ready.Status == metav1.ConditionFalse {
		p.Why = "its Issuer " + h.Issuer + " is not ready: " + cmp.Or(oneLine(ready.Message), ready.Reason)
		p.Advice = advice.Sayf("`%s` says more; its Secrets have to be in that namespace too",
			advice.Kubectl("describe", "issuer", "--namespace", estate.EdgeNamespace, h.Issuer))
		return p, true
	}
	return p, false
}

// explainOwnIssuer is explain for a host with its own Issuer. bastide knows none of its solvers, so the advice leads to
// what cert-manager says.
func (o orders) explainOwnIssuer(h estate.EdgeHost, certificate object) (problem.Problem, bool) {
	if p, failed := o.issuerFault(h, certificate); p.Why != "" {
		return p, failed
	}

	describe := advice.Kubectl("describe", "certificaterequest,order,challenge", "--namespace", estate.EdgeNamespace)
	return o.explainOrder(certificate, func(string) advice.Advice {
		return advice.Sayf("check the Issuer %s and its credentials; `%s` says more", h.Issuer, describe)
	})
}
