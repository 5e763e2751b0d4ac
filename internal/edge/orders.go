package edge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// object has the fields of cert-manager's kinds that tell why a certificate is missing.
type object struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		DNSName  string   `json:"dnsName"`  // of a Challenge
		Wildcard bool     `json:"wildcard"` // that Challenge is for the names below DNSName
		DNSNames []string `json:"dnsNames"` // of an Order or a Certificate
		Issuer   struct {
			Name string `json:"name"`
		} `json:"issuerRef"`
	} `json:"spec"`
	Status struct {
		Conditions []metav1.Condition `json:"conditions"`
		NotAfter   *metav1.Time       `json:"notAfter"`
		Renewal    *metav1.Time       `json:"renewalTime"`
		State      string             `json:"state"`
		Reason     string             `json:"reason"`
	} `json:"status"`
}

func (o object) condition(name string) metav1.Condition {
	if c := meta.FindStatusCondition(o.Status.Conditions, name); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// failed says that an Order or a Challenge has ended badly.
func (o object) failed() bool {
	return slices.Contains([]string{"invalid", "errored", "expired"}, o.Status.State)
}

// orders are the objects of cert-manager for the edge.
type orders struct {
	issuers, certificates, orders, challenges []object

	ownIssuers []object        // those in the edge's namespace, if a host names one
	pointed    map[string]bool // see servedRecord

	now time.Time

	unread error // why issuers, orders or challenges are missing
}

// patience is how long an order may wait, mostly for DNS, before it counts as failed.
const patience = time.Hour

func named(all []object, name string) (object, bool) {
	if i := slices.IndexFunc(all, func(o object) bool { return o.Metadata.Name == name }); i >= 0 {
		return all[i], true
	}
	return object{}, false
}

// newest is the last Order or Challenge of a Certificate, unless it has succeeded. It skips those that are older than
// the Certificate, because those of a deleted one stay a while.
func newest(all []object, certificate object) (found object) {
	host := certificate.Metadata.Name
	if names := certificate.Spec.DNSNames; len(names) > 0 { // that of a wildcard has another name
		host = names[0]
	}

	domain, wildcard := strings.CutPrefix(host, "*.")
	since := certificate.Metadata.CreationTimestamp
	for _, o := range all {
		forHost := (o.Spec.DNSName == domain && o.Spec.Wildcard == wildcard) || slices.Contains(o.Spec.DNSNames, host)
		if forHost && !o.Metadata.CreationTimestamp.Before(&since) {
			found = o
			since = o.Metadata.CreationTimestamp
		}
	}
	if found.Status.State == "valid" {
		return object{}
	}
	return found
}

// checkCertificates finds the hosts without a certificate, and those whose renewal fails. It leaves a missing object of
// the kind Certificate to the plan.
func (r *Report) checkCertificates(hosts []estate.EdgeHost, o orders) {
	var ordering []string
	for _, h := range hosts {
		c, exists := named(o.certificates, h.PlainName())
		issuing := c.condition("Issuing")
		ready := c.condition("Ready").Status == metav1.ConditionTrue
		end := c.Status.NotAfter
		expired := end != nil && end.Time.Before(o.now)
		if !exists {
			continue
		}

		if ready && !expired && issuing.Status == "" {
			if p, failed := o.issuerFault(h, c); p.Why != "" {
				p.Subject = h.Name
				p.What = "the certificate of " + h.Name + " cannot be renewed"
				r.add(p, failed)
			}
			continue
		}

		ordering = append(ordering, h.Name)
		p, failed := o.explainFor(h, c)
		p.Subject = h.Name
		switch {
		case expired:
			p.What = "the certificate of " + h.Name + " expired on " + end.Format(time.DateOnly)
			failed = true
		case ready && !failed: // a renewal is under way
			continue
		case ready && end != nil:
			p.What = "the certificate of " + h.Name + " was not renewed, and expires on " + end.Format(time.DateOnly)
		default:
			p.What = h.Name + " has no certificate yet"
		}
		r.add(p, failed)
	}

	if o.unread != nil {
		r.addFailure(ordersGap, o.unread, ordering...)
	}
}

// Certificate has the dates of a host's certificate.
type Certificate struct {
	Host            string
	Renews, Expires time.Time
}

// usualRenewal is how long before its end cert-manager renews a certificate of 90 days.
const usualRenewal = 30 * 24 * time.Hour

// valid are the certificates that have not expired. The others are problems.
func (o orders) valid(hosts []estate.EdgeHost) (out []Certificate) {
	for _, h := range hosts {
		c, _ := named(o.certificates, h.PlainName())
		if end := c.Status.NotAfter; end != nil && end.After(o.now) {
			renews := cmp.Or(c.Status.Renewal, &metav1.Time{Time: end.Add(-usualRenewal)})
			out = append(out, Certificate{h.Name, renews.Time, end.Time})
		}
	}
	return out
}

// recentlyOrdered says whether a host waits for its first certificate, and not for long.
func recentlyOrdered(certificate object, now time.Time) bool {
	issuing := certificate.condition("Issuing")
	return certificate.condition("Ready").Status != metav1.ConditionTrue && issuing.Status == metav1.ConditionTrue &&
		now.Sub(issuing.LastTransitionTime.Time) <= patience
}

// explain gives the most exact reason that cert-manager has for a missing certificate, and the advice for it. failed
// says that waiting does not help, or has not helped.
func (o orders) explain(certificate object) (p problem.Problem, failed bool) {
	issuer, _ := named(o.issuers, cmp.Or(certificate.Spec.Issuer.Name, estate.EdgeNamespace))
	if account := issuer.condition("Ready"); account.Status == metav1.ConditionFalse {
		return problem.Problem{
			Why:    "there is no account at the certificate authority: " + oneLine(account.Message),
			Advice: advice.Sayf("%s; after a change, run `%s`", accountAdvice(account.Message), advice.Up()),
		}, true
	}
	return o.explainOrder(certificate, func(why string) advice.Advice {
		return orderAdvice(why, certificate.Metadata.Name)
	})
}

// explainOrder is explain for an issuer that works. advise returns the advice for cert-manager's message.
func (o orders) explainOrder(certificate object, advise func(string) advice.Advice) (p problem.Problem, failed bool) {
	host := certificate.Metadata.Name
	issuing := certificate.condition("Issuing")
	challenge := newest(o.challenges, certificate)
	order := newest(o.orders, certificate)
	ended := issuing.Status == metav1.ConditionFalse || challenge.failed() || order.failed()
	overdue := issuing.Status == metav1.ConditionTrue && o.now.Sub(issuing.LastTransitionTime.Time) > patience

	p.Why = oneLine(cmp.Or(challenge.Status.Reason, order.Status.Reason))
	if p.Why == "" && ended {
		p.Why = oneLine(issuing.Message)
	}
	p.Advice = advise(p.Why)
	switch {
	case p.Why != "":
	case ended:
		p.Why = "the order has failed"
	case o.unread != nil:
		p.Why = "its order could not be read"
	case issuing.Status == "":
		p.Why = "cert-manager has not begun the order"
	case overdue:
		p.Why = "the order does not advance"
	default:
		p.Why = "the order is under way"
	}
	if ended {
		remove := advice.Kubectl("delete", "certificate", "--namespace", estate.EdgeNamespace, host)
		retry := advice.Sayf("cert-manager tries again within 32 hours, or at once after `%s` and `%s`",
			remove, advice.Up())
		p.Advice = p.Advice.And(retry)
	}
	return p, ended || overdue
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// mentions says whether a message of cert-manager has one of some words. They are from RFC 8555, cert-manager and Go.
func mentions(message string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(message, word) })
}

// accountAdvice is the advice for cert-manager's message about an account that it could not register.
func accountAdvice(message string) advice.Advice {
	switch {
	case mentions(message, "invalidContact", "invalidEmail", "unsupportedContact"):
		return advice.Say("correct or remove edge.acme.email")
	case mentions(message, "unknown authority"):
		return advice.Say("name the server's authority in edge.acme.caBundle")
	}
	return advice.Say("check edge.acme.server")
}

// unresolved are the words of a message about a name without an address.
var unresolved = []string{"no such host", "acme:error:dns", "DNS problem", "server misbehaving"}

// orderAdvice is the advice for cert-manager's message about the order of a host's certificate.
func orderAdvice(message, host string) advice.Advice {
	dig := advice.Command{"dig", host}
	switch {
	case mentions(message, "rateLimited"):
		return advice.Say("wait until the time that it names: more orders prolong the limit")
	case mentions(message, "acme:error:caa", "CAA record"):
		return advice.Say("allow the certificate authority in the zone's CAA records")
	case mentions(message, "rejectedIdentifier"):
		return advice.Say("choose a name in a public domain of your own")
	case mentions(message, unresolved...):
		return advice.Sayf(
			"DNS may need an hour; if `%s` gives no address then, set Scaleway's name servers at your registrar", dig)
	case mentions(message, "wrong status code", "did not get expected response", "acme:error:unauthorized",
		"acme:error:incorrectResponse"):
		return advice.Sayf(
			"if that lasts, another server answers: check that `%s` gives only the edge's addresses", dig)
	case mentions(message, "failed to perform self check", "acme:error:connection"):
		return advice.Sayf("port 80 has to answer: try `%s`, and check that `%s` gives the edge's addresses",
			advice.Command{"curl", "--head", host}, dig)
	}
	describe := advice.Kubectl("describe", "certificate,order,challenge", "--namespace", estate.EdgeNamespace)
	return advice.Sayf("`%s` says more", describe)
}
