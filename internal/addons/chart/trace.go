package chart

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/outcome"
)

// Random says where the random values of a chart end up in its objects. A value is identified by that place, and
// not by the order of the calls, so it stays the same when the chart or other values change.
type Random struct {
	Calls    []Call // in the order of the rendering
	Objects  []Name // they depend on a secret value
	Times    []Spot // fields of Secrets that are made of the time
	Upgrades bool   // the rendering for an upgrade has calls too
}

// Call is one call of a random function.
type Call struct {
	Function string
	// Key describes the value's place; the value is derived from it and the seed. A call without a key stays a
	// blank, because its value only makes a name or a checksum.
	Key    string
	Spots  []Spot
	Hidden bool // the spots have something that a template makes of the value
}

// changedField is a field whose text differs between two renderings.
type changedField struct {
	document, index int
	field
	other string // its text in the first rendering; field has that of the second
}

// checksum finds the labels and annotations that only make pods start again.
var (
	checksum = regexp.MustCompile(
		`(?i)(^|\.)metadata\.(annotations|labels)\..*(checksum|hash|digest|rollme|restart|redeploy)`)
	digest = regexp.MustCompile(`^spec\..*metadata\.annotations\.[^\n]*\n[0-9a-f]{64}$`)
)

func (s changedField) isChecksum() bool {
	return checksum.MatchString(s.path) || digest.MatchString(s.path+"\n"+s.text)
}
func (s changedField) isName() bool {
	return s.path == "metadata.name" || s.path == "metadata.namespace"
}

// tracer finds out where random values end up: it renders the chart with blanks and with probes.
type tracer struct {
	*renderer
	blank, probe *pass
	sites        []changedField // the fields that differ between blank and probe
	calls        []Call
}

// mostPasses limits how often the tracer renders a chart.
const mostPasses = 300

// probing renders the chart with probes for some calls, and blanks for the others.
func (t *tracer) probing(calls func(int) bool) (*pass, error) {
	if t.passes > mostPasses {
		return nil, outcome.Refuse("the chart "+t.chart.Name()+" has too many random values",
			"bastide cannot find out where each ends up", giveYourOwn)
	}
	return t.run(newRandomFuncs(func(call int) callSource {
		if !calls(call) {
			return callSource{}
		}
		return callSource{seed: strconv.Itoa(call), probe: true}
	}))
}

// trace finds out where the chart's random values end up. It returns nil if no object needs a secret value.
func (r *renderer) trace(blank *pass) (*Random, error) {
	if len(blank.recorded) == 0 {
		return nil, nil
	}
	t := &tracer{renderer: r, blank: blank}
	var err error
	if t.probe, err = t.probing(func(int) bool { return true }); err != nil {
		return nil, err
	}
	if t.sites, err = compare(blank, t.probe); err != nil || len(t.sites) == 0 {
		return nil, err
	}
	var rest []int
	for i, d := range t.probe.recorded {
		spots := t.locate(d)
		t.calls = append(t.calls, Call{Function: d.function, Spots: spots})
		if len(spots) == 0 {
			rest = append(rest, i)
		}
	}
	if err := t.explore(rest); err != nil {
		return nil, err
	}
	t.assignKeys()
	return t.random()
}

// compare lists the fields that differ between two renderings. It refuses a chart in which chance also decides which
// objects or fields exist.
func compare(a, b *pass) ([]changedField, error) {
	var out []changedField
	for i := range max(len(a.documents), len(b.documents)) {
		if i == len(a.documents) {
			return nil, differs(b.documents[i])
		}
		if i == len(b.documents) || a.documents[i].template != b.documents[i].template {
			return nil, differs(a.documents[i])
		}
		if a.documents[i].Object == b.documents[i].Object {
			continue
		}
		theirs := fieldsOf(a.documents[i].Object)
		ours := fieldsOf(b.documents[i].Object)
		if !slices.EqualFunc(theirs, ours, func(a, b field) bool {
			return item.ReplaceAllString(a.path, "") == item.ReplaceAllString(b.path, "")
		}) {
			return nil, differs(a.documents[i])
		}
		for j, f := range ours {
			f.path = theirs[j].path
			if f.text != theirs[j].text {
				out = append(out, changedField{i, j, f, theirs[j].text})
			}
		}
	}
	if !slices.EqualFunc(a.recorded, b.recorded, func(a, b recordedCall) bool { return a.function == b.function }) {
		return nil, outcome.Refuse("chance decides how many random values the chart makes",
			"bastide cannot tell them apart", giveYourOwn)
	}
	return out, nil
}

var item = regexp.MustCompile(`\[[^]]*]`)

// unmistakable is the length from which a random value is not found in a field by accident.
const unmistakable = 8

// locate finds the fields that contain the values of a call unchanged, or only encoded in base64.
func (t *tracer) locate(d recordedCall) []Spot {
	var out []Spot
	for which, value := range d.values {
		if value = strings.TrimSpace(value); len(value) < unmistakable {
			continue
		}
		for _, s := range t.sites {
			if s.isName() && strings.Contains(s.text, value) {
				return nil
			}
			for layers := range 3 {
				text := s.decoded(layers).text
				from := strings.Index(text, value)
				if from < 0 || s.isChecksum() {
					continue
				}
				at := span{from, from + len(value)}
				random := spans(field{text: s.other}.decoded(layers).text, text)
				if slices.ContainsFunc(random, func(r span) bool { return r.overlaps(at) && (r.from < at.from || r.to > at.to) }) {
					continue // more is random in that word
				}
				spot := t.spot(s, text, random, at)
				spot.Layers, spot.Value = layers, which
				out = append(out, spot)
			}
		}
	}
	return out
}

// spot describes the place of the value that is at the span at of a field's text. random are all random parts of
// that text.
func (t *tracer) spot(s changedField, text string, random []span, at span) Spot {
	out := Spot{Object: nameOf(t.blank.documents[s.document].Object), Field: s.path, Length: at.to - at.from,
		After: text[at.to:min(at.to+1, len(text))]}
	if strings.HasPrefix(text[at.from:], pemBegin) {
		out.Block = strings.Count(text[:at.from], pemBegin) + 1
	} else {
		out.Before = anchors(text, random, at.from)
	}
	return out
}

// explore finds the fields that depend on calls whose values a template changes, so that locate cannot find them. It
// renders with blanks for these calls, and halves the list until one call explains the fields that change. Most such
// calls only make checksums, which ends the search early.
func (t *tracer) explore(calls []int) error {
	if len(calls) == 0 {
		return nil
	}
	without, err := t.probing(func(call int) bool { return !slices.Contains(calls, call) })
	if err != nil {
		return err
	}
	changed, err := compare(without, t.probe)
	changed = slices.DeleteFunc(changed, changedField.isChecksum)
	switch half := len(calls) / 2; {
	case err != nil || len(changed) == 0:
		return err
	case half > 0:
		if err := t.explore(calls[:half]); err != nil {
			return err
		}
		return t.explore(calls[half:])
	case onlyNames(changed):
		return nil
	}
	call := &t.calls[calls[0]]
	call.Hidden = true
	for _, c := range changed {
		whole := c // the field as it changes when all calls get probes
		i := slices.IndexFunc(t.sites, func(s changedField) bool { return s.document == c.document && s.index == c.index })
		if i >= 0 {
			whole = t.sites[i]
		}
		random := spans(whole.other, c.text)
		own := spans(c.other, c.text)
		if len(random) == 0 || strings.Contains(c.text, pemBegin) { // no part of it can be taken from the cluster
			call.Spots = append(call.Spots, Spot{Object: nameOf(t.blank.documents[c.document].Object), Field: whole.path})
			continue
		}
		for _, at := range random {
			if slices.ContainsFunc(own, at.overlaps) {
				call.Spots = append(call.Spots, t.spot(whole, c.text, random, at))
			}
		}
		if len(call.Spots) == 0 {
			call.Spots = []Spot{{Object: nameOf(t.blank.documents[c.document].Object), Field: whole.path}}
		}
	}
	return nil
}

// onlyNames says whether a random value is a part of an object's name, and all other changed fields only repeat
// that part.
func onlyNames(changed []changedField) bool {
	i := slices.IndexFunc(changed, changedField.isName)
	if i < 0 {
		return false
	}
	name := changed[i]
	at := spans(name.other, name.text)
	return len(at) > 0 && !slices.ContainsFunc(changed, func(s changedField) bool {
		return !strings.Contains(s.text, name.text[at[0].from:at[0].to])
	})
}

// assignKeys sets the Key of each call, from which its value is derived. The key describes the most stable place of the
// value, which is a whole field of a Secret if there is one.
func (t *tracer) assignKeys() {
	rank := func(s Spot) int {
		n := 0
		if s.Object.Kind != "Secret" {
			n += 2
		}
		if s.Block == 0 && (s.After != "" || !slices.Equal(s.Before, []string{`\A`})) {
			n++
		}
		return n
	}
	count := map[string]int{}
	for i := range t.calls {
		c := &t.calls[i]
		if len(c.Spots) == 0 {
			continue
		}
		slices.SortStableFunc(c.Spots, func(a, b Spot) int {
			return cmp.Or(rank(a)-rank(b), a.Value-b.Value, strings.Compare(a.Object.Name, b.Object.Name))
		})
		s := c.Spots[0]
		c.Key = fmt.Sprintf("%s %s/%s %s %d %q %s", s.Object.Kind, s.Object.Namespace, s.Object.Name, s.Field, s.Block,
			s.Before[:min(1, len(s.Before))], c.Function)
		if c.Hidden { // several can make one value
			same := fmt.Sprint(c.Key, i >= t.probe.installed)
			count[same]++
			c.Key += fmt.Sprint(" part ", count[same])
		}
	}
}

// random completes the result with the objects that depend on a secret value, even if only through a checksum.
func (t *tracer) random() (*Random, error) {
	if !slices.ContainsFunc(t.calls, func(c Call) bool { return c.Key != "" }) {
		return nil, nil
	}
	secret, err := t.probing(func(call int) bool { return call < len(t.calls) && t.calls[call].Key != "" })
	if err != nil {
		return nil, err
	}
	changed, err := compare(t.blank, secret)
	if err != nil {
		return nil, err
	}
	out := &Random{Calls: t.calls, Upgrades: t.upgrades}
	for _, s := range changed {
		d := t.blank.documents[s.document]
		if s.isName() {
			return nil, differs(d)
		}
		if !slices.Contains(out.Objects, nameOf(d.Object)) {
			out.Objects = append(out.Objects, nameOf(d.Object))
		}
	}
	return out, nil
}
