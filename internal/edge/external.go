package edge

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// forLookup is how long all lookups together may take. A resolver repeats a lost query after five seconds.
const forLookup = 15 * time.Second

// External checks the DNS records that the user keeps for external hosts.
type External struct {
	Estate    *estate.Estate
	Addresses []netip.Addr // of the edge
	Lookup    Lookup
}

// Wanted returns the records that lead a name to the edge, as lines of a zone file.
func (x External) Wanted(name string) (lines []string) {
	if alias := x.Estate.EdgeAlias(); alias != "" && len(x.Addresses) > 0 {
		return []string{name + ". CNAME " + alias + "."}
	}
	for _, address := range x.Addresses {
		lines = append(lines, name+". A "+address.String())
	}
	return lines
}

// Record is what DNS says about an external host.
type Record struct {
	Host    estate.EdgeHost
	Found   []netip.Addr
	Wrong   string        // how it differs from what the edge needs; empty if it is right or unknown
	Unknown error         // why it could not be compared
	Advice  advice.Advice // what the user has to set
}

// leadsHere reports whether the record is known to be right.
func (r Record) leadsHere() bool { return r.Unknown == nil && r.Wrong == "" }

// Check looks up all external hosts at once.
func (x External) Check(ctx context.Context) []Record {
	ctx, end := context.WithTimeout(ctx, forLookup)
	defer end()
	hosts := x.Estate.Edge.ExternalHosts()
	records := make([]Record, len(hosts))
	var all sync.WaitGroup
	for i, h := range hosts {
		all.Go(func() { records[i] = x.check(ctx, h) })
	}
	all.Wait()
	return records
}

func (x External) check(ctx context.Context, h estate.EdgeHost) Record {
	if len(x.Addresses) == 0 {
		return Record{Host: h, Unknown: errors.New("the edge has no address"), Advice: advice.Sayf("run `%s`", advice.Up())}
	}
	r := Record{Host: h, Advice: x.advise(h)}
	r.Found, r.Unknown = x.Lookup(ctx, h.PlainName())
	foreign := slices.DeleteFunc(slices.Clone(r.Found), x.owns)
	switch {
	case r.Unknown != nil:
	case len(r.Found) == 0:
		r.Wrong = "DNS has no address for it"
	case len(foreign) > 0 && !h.CDN:
		r.Wrong = "DNS leads it to " + joinAddresses(foreign)
		r.Advice = r.Advice.And(advice.Say("delete its other addresses, or write cdn: true for the host if they are a CDN's"))
	}
	return r
}

// owns says whether an address is the edge's. DNS64 puts such an address at the end of one of IPv6.
func (x External) owns(address netip.Addr) bool {
	long := address.As16()
	return slices.Contains(x.Addresses, netip.AddrFrom4([4]byte(long[12:])))
}

func (x External) advise(h estate.EdgeHost) advice.Advice {
	wanted := `"` + strings.Join(x.Wanted(h.Name), `" and "`) + `"`
	if h.CDN && h.Issuer != "" {
		return advice.Sayf("its CDN needs the origin %s, and has to fetch pages over HTTPS", wanted)
	}
	if h.CDN {
		return advice.Sayf("its CDN needs the origin %s, and has to fetch pages over HTTPS and "+
			"/.well-known/acme-challenge/ over HTTP", wanted)
	}
	return advice.Sayf("at your DNS provider, create the record %s", wanted)
}

func joinAddresses(all []netip.Addr) string {
	var texts []string
	for _, address := range all {
		texts = append(texts, address.String())
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}

// checkRecords reports the external hosts that do not lead to the edge, and returns the hosts whose certificates are
// worth a look. Only a name that led here can have got a certificate from edge.acme, so that tells a broken record from
// a new one. A host with its own Issuer needs no record for its certificate.
func (r *Report) checkRecords(hosts []estate.EdgeHost, records []Record, o orders) []estate.EdgeHost {
	hosts = slices.Clone(hosts)
	for _, record := range records {
		name := record.Host.Name
		certificate, _ := named(o.certificates, name)
		served := certificate.Status.NotAfter != nil
		ownIssuer := record.Host.Issuer != ""
		if ownIssuer {
			served = o.pointed[name] || record.leadsHere()
		}

		p := problem.Problem{Subject: name, Why: record.Wrong, Advice: record.Advice}
		switch {
		case record.Unknown != nil && served:
			r.addFailure(recordGap+name, record.Unknown, name)
			continue
		case record.Unknown != nil:
			p.What = "could not check the DNS record of " + name
			p.Why = record.Unknown.Error()
		case record.Wrong != "" && served:
			p.What = name + " no longer points to the edge"
		case record.Wrong != "":
			p.What = name + " does not point to the edge yet"
		case record.Host.CDN && !served:
			p.What = name + " may not reach the edge yet"
			p.Why = "DNS does not show where a CDN leads"
		default:
			continue
		}
		r.add(p, served && record.Wrong != "")
		if record.Wrong != "" && !ownIssuer {
			hosts = slices.DeleteFunc(hosts, func(h estate.EdgeHost) bool { return h.Name == name })
		}
	}
	return hosts
}

// explainFor is explain for a host that may be external. The first order of such a host has waited for the user, so its
// age says nothing: cert-manager repeats its self check without an end, and replaces an order that has expired.
func (o orders) explainFor(h estate.EdgeHost, certificate object) (problem.Problem, bool) {
	if h.Issuer != "" {
		return o.explainOwnIssuer(h, certificate)
	}

	p, failed := o.explain(certificate)
	if !h.External {
		return p, failed
	}
	if mentions(p.Why, unresolved...) {
		p.Advice = advice.Sayf("a new record may need an hour; if `%s` gives no address then, ask its DNS provider",
			advice.Command{"dig", h.Name})
	}
	issuer, _ := named(o.issuers, certificate.Spec.Issuer.Name)
	state := newest(o.challenges, certificate).Status.State
	waits := state == "pending" || state == "expired" || newest(o.orders, certificate).Status.State == "expired"
	mayWait := waits || o.unread != nil
	if mayWait && certificate.Status.NotAfter == nil && issuer.condition("Ready").Status != metav1.ConditionFalse {
		return p, false
	}
	return p, failed
}
