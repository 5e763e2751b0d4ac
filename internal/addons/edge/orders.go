package edge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
)

// object has the fields of cert-manager's kinds that tell why a certificate is missing.
type object struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		DNSName  string   `json:"dnsName"`  // of a Challenge
		DNSNames []string `json:"dnsNames"` // of an Order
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

	quotedEnv string
	now       time.Time
}

// patience is how long an order may wait, mostly for DNS, before it counts as failed.
const patience = time.Hour

func named(all []object, name string) (object, bool) {
	if i := slices.IndexFunc(all, func(o object) bool { return o.Metadata.Name == name }); i >= 0 {
		return all[i], true
	}
	return object{}, false
}

// newest is the last Order or Challenge of a Certificate, unless it has succeeded. Those of a deleted Certificate stay a while.
func newest(all []object, certificate object) (found object) {
	host, since := certificate.Metadata.Name, certificate.Metadata.CreationTimestamp
	for _, o := range all {
		if at := o.Metadata.CreationTimestamp; (o.Spec.DNSName == host || slices.Contains(o.Spec.DNSNames, host)) && !at.Before(&since) {
			found, since = o, at
		}
	}
	if found.Status.State == "valid" {
		return object{}
	}
	return found
}

// troubles has the hosts without a certificate, and those whose renewal fails. The plan names a missing Certificate.
func (o orders) troubles(hosts []estate.EdgeHost) []Trouble {
	var out []Trouble
	for _, h := range hosts {
		c, exists := named(o.certificates, h.Name)
		issuing := c.condition("Issuing")
		ready := c.condition("Ready").Status == metav1.ConditionTrue
		end := c.Status.NotAfter
		expired := end != nil && end.Time.Before(o.now)
		if !exists || ready && !expired && issuing.Status == "" {
			continue
		}
		t := o.cause(c)
		t.Subject = h.Name
		switch {
		case expired:
			t.What = "the certificate of " + h.Name + " expired on " + end.Format(time.DateOnly)
			t.Failed = true
		case ready && !t.Failed: // a renewal is under way
			continue
		case ready && end != nil:
			t.What = "the certificate of " + h.Name + " was not renewed, and expires on " + end.Format(time.DateOnly)
		default:
			t.What = h.Name + " has no certificate yet"
		}
		out = append(out, t)
	}
	return out
}

// Certificate is that of a host.
type Certificate struct {
	Host            string
	Renews, Expires time.Time
}

// usualRenewal is how long before its end cert-manager renews a certificate of 90 days.
const usualRenewal = 30 * 24 * time.Hour

// valid are the certificates that have not expired. The others are troubles.
func (o orders) valid(hosts []estate.EdgeHost) (out []Certificate) {
	for _, h := range hosts {
		c, _ := named(o.certificates, h.Name)
		if end := c.Status.NotAfter; end != nil && end.After(o.now) {
			renews := cmp.Or(c.Status.Renewal, &metav1.Time{Time: end.Add(-usualRenewal)})
			out = append(out, Certificate{h.Name, renews.Time, end.Time})
		}
	}
	return out
}

// young says whether a host waits for its first certificate, and not for long.
func young(certificate object, now time.Time) bool {
	issuing := certificate.condition("Issuing")
	return certificate.condition("Ready").Status != metav1.ConditionTrue && issuing.Status == metav1.ConditionTrue &&
		now.Sub(issuing.LastTransitionTime.Time) <= patience
}

// cause takes the most exact reason that cert-manager gives.
func (o orders) cause(certificate object) Trouble {
	host := certificate.Metadata.Name
	issuing := certificate.condition("Issuing")
	issuer, _ := named(o.issuers, cmp.Or(certificate.Spec.Issuer.Name, estate.EdgeNamespace))
	if account := issuer.condition("Ready"); account.Status == metav1.ConditionFalse {
		return Trouble{Why: "there is no account at the certificate authority: " + oneLine(account.Message), Failed: true,
			Fix: cmp.Or(advice(account.Message, accountAdvice), "check edge.acme.server") + "; after a change, run `bastide up " + o.quotedEnv + "`"}
	}
	challenge := newest(o.challenges, certificate)
	order := newest(o.orders, certificate)
	ended := issuing.Status == metav1.ConditionFalse || challenge.failed() || order.failed()
	t := Trouble{Why: oneLine(cmp.Or(challenge.Status.Reason, order.Status.Reason)), Failed: ended}
	if t.Why == "" && ended {
		t.Why = cmp.Or(oneLine(issuing.Message), "the order has failed")
	}
	if issuing.Status == metav1.ConditionTrue && o.now.Sub(issuing.LastTransitionTime.Time) > patience {
		t.Failed = true
	}
	t.Fix = strings.ReplaceAll(advice(t.Why, orderAdvice), "HOST", shell.Word(host))
	switch {
	case t.Why != "":
	case issuing.Status == "":
		t.Why = "cert-manager has not begun the order"
	case !t.Failed:
		t.Why = "the order is under way"
	default:
		t.Why = "the order does not advance"
	}
	t.Fix = cmp.Or(t.Fix, "`kubectl describe certificate,order,challenge --namespace "+shell.Word(estate.EdgeNamespace)+"` says more")
	if ended {
		t.Fix += "; cert-manager tries again within 32 hours, or at once after `kubectl delete certificate --namespace " + shell.Word(estate.EdgeNamespace) + " " +
			shell.Word(host) + "` and `bastide up " + o.quotedEnv + "`"
	}
	return t
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// remedy is the advice for a reason that has one of some words. They are from RFC 8555, cert-manager and Go.
type remedy struct {
	words []string
	do    string
}

var accountAdvice = []remedy{
	{[]string{"invalidContact", "invalidEmail", "unsupportedContact"}, "correct or remove edge.acme.email"},
	{[]string{"unknown authority"}, "name the server's authority in edge.acme.caBundle"},
}

var orderAdvice = []remedy{
	{[]string{"rateLimited"}, "wait until the time that it names: more orders prolong the limit"},
	{[]string{"acme:error:caa", "CAA record"}, "allow the certificate authority in the zone's CAA records"},
	{[]string{"rejectedIdentifier"}, "choose a name in a public domain of your own"},
	{[]string{"no such host", "acme:error:dns", "DNS problem", "server misbehaving"},
		"DNS may need an hour; if `dig HOST` gives no address then, set Scaleway's name servers at your registrar"},
	{[]string{"wrong status code", "did not get expected response", "acme:error:unauthorized", "acme:error:incorrectResponse"},
		"if that lasts, another server answers: check that `dig HOST` gives only the edge's addresses"},
	{[]string{"failed to perform self check", "acme:error:connection"}, "port 80 has to answer: try `curl --head HOST`, and check that `dig HOST` gives the edge's addresses"},
}

func advice(reason string, all []remedy) string {
	for _, r := range all {
		if slices.ContainsFunc(r.words, func(word string) bool { return strings.Contains(reason, word) }) {
			return r.do
		}
	}
	return ""
}
