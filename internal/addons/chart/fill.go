package chart

import (
	"slices"
	"strings"
	"time"

	helm "helm.sh/helm/v4/pkg/chart/v2"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// Secrets are where the random values of a chart come from.
type Secrets struct {
	Seed vault.Secret
	Live map[Name]*kube.Object // those of Random.Objects that the cluster has
	Now  time.Time
}

// Fill renders a chart with real random values in place of the blanks that Render used (see callSource). A value
// that the cluster already has is kept, and the others are derived from the seed. Fill modifies c.
func Fill(c *helm.Chart, release Release, random *Random, s Secrets) (*Rendered, error) {
	r, err := release.prepare(c)
	if err != nil {
		return nil, err
	}
	r.upgrades = random.Upgrades
	var renew []int
	for {
		d := newRandomFuncs(func(call int) callSource {
			if call >= len(random.Calls) {
				return callSource{}
			}
			return s.sourceOf(random.Calls[call])
		})
		d.now = s.Now
		d.renew = renew
		p, err := r.run(d)
		if err != nil ||
			!slices.EqualFunc(p.recorded, random.Calls, func(d recordedCall, c Call) bool { return d.function == c.Function }) {
			return nil, outcome.Refuse("the chart "+c.Name()+" cannot be rendered with its random values",
				"a template fails on one of them, and its words could show the secret", giveYourOwn)
		}
		if len(d.renew) > len(renew) { // each authority is renewed at most once
			renew = d.renew
			continue
		}
		for _, call := range random.Calls {
			if call.Hidden && call.Function == "text" {
				s.keep(call.Spots, p)
			}
		}
		s.keep(random.Times, p)
		return r.result(p), nil
	}
}

// sourceOf returns the source of a call's real value: its seed, and what the cluster has at the call's spots.
func (s Secrets) sourceOf(c Call) callSource {
	if c.Key == "" {
		return callSource{}
	}
	l := callSource{seed: s.Seed.Reveal() + " " + c.Key}
	for _, spot := range c.Spots {
		if c.Hidden {
			break
		}
		l.shown = l.shown || spot.Value == 0
		if l.live[spot.Value] == "" {
			l.live[spot.Value] = s.value(spot)
		}
	}
	return l
}

// value is what the cluster has at a spot; it is empty if there is nothing.
func (s Secrets) value(spot Spot) string {
	f, at, found := spot.in(s.Live[spot.Object])
	switch {
	case !found:
		return ""
	case spot.Block > 0:
		return f.text[at.from:at.to] + "\n"
	}
	return f.text[at.from:at.to]
}

// in finds the spot in an object, which may be nil.
func (s Spot) in(o *kube.Object) (f field, at span, found bool) {
	if o == nil {
		return f, at, false
	}
	fields := fieldsOf(o)
	i := slices.IndexFunc(fields, func(f field) bool { return f.path == s.Field })
	if i < 0 {
		return f, at, false
	}
	f = fields[i].decoded(s.Layers)
	at, found = s.find(f.text)
	return f, at, found
}

// keep copies the cluster's text at the spots into the rendered objects. It is for values that a template has cut or
// hashed, so that the original cannot be read back. A spot that the cluster lacks gets the text that was kept at
// another spot with the same rendered text.
func (s Secrets) keep(spots []Spot, p *pass) {
	kept := map[string]string{}
	var missing []func()
	for _, spot := range spots {
		for _, d := range p.documents {
			if nameOf(d.Object) != spot.Object {
				continue
			}
			replace := func(with func(old string) string) {
				if f, at, found := spot.in(d.Object); found {
					if text := with(f.text[at.from:at.to]); text != "" {
						f.set(f.text[:at.from] + text + f.text[at.to:])
					}
				}
			}
			live := s.value(spot)
			if live == "" || strings.HasPrefix(live, pemBegin) {
				missing = append(missing, func() { replace(func(old string) string { return kept[old] }) })
				continue
			}
			replace(func(old string) string {
				kept[old] = live
				return live
			})
		}
	}
	for _, replace := range missing {
		replace()
	}
}
