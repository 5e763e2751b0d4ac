package price

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

type Line struct {
	Step string         `json:"step"` // as in a plan
	Kind blueprint.Kind `json:"kind"`
	Name string         `json:"name"`
	Node string         `json:"node,omitempty"`
	What string         `json:"what"`          // as in the file or, if the file does not have it, as it exists
	Was  string         `json:"was,omitempty"` // what exists now, if it differs
	Want Cost           `json:"want"`          // as in the file
	// Have is the current cost; nil if unknown.
	Have *Cost `json:"have,omitempty"`
	// NotPriced says why the line has no price. Totals do not include it.
	NotPriced string `json:"notPriced,omitempty"`
	Source    string `json:"source,omitempty"` // of the price
	Note      string `json:"note,omitempty"`
	Stray     bool   `json:"stray,omitempty"` // not in the file, and left alone
}

// Bill is what an estate costs.
type Bill struct {
	Estate string `json:"estate"`
	Lines  []Line `json:"lines"`
	Want   Cost   `json:"want"` // everything that the file asks for
	Left   Cost   `json:"left"` // what is not in the file and stays
	// Have is the current cost; nil if nothing was read.
	Have  *Cost    `json:"have,omitempty"`
	Delta *Cost    `json:"delta,omitempty"` // what up adds to Have
	Notes []string `json:"notes,omitempty"`

	// Without names what the totals lack, although `bastide cost` counts it once it exists.
	Without string `json:"without,omitempty"`

	// PointsKnown says that an earlier plan has shown what restore points cost.
	PointsKnown bool `json:"-"`

	// BeforeReplacement is what Have was before node replace deleted its nodes; nil for other commands.
	BeforeReplacement *Cost `json:"-"`

	unread     string // why the current cost is unknown
	pointsNote string // it is also among Notes
}

// After is the cost after up has applied the file.
func (b Bill) After() Cost { return b.Want.plus(b.Left) }

// NotPriced returns the lines without a price.
func (b Bill) NotPriced() []Line {
	return slices.DeleteFunc(slices.Clone(b.Lines), func(l Line) bool { return l.NotPriced == "" })
}

// Make calculates the price of a graph and of what exists. live is nil if nothing was read.
func Make(g *blueprint.Graph, live *plan.Live, book Book) Bill {
	b := Bill{Estate: g.Estate}
	if book.Note != "" {
		b.Notes = append(b.Notes, book.Note)
	}
	zones := map[string]bool{}
	for _, s := range g.Steps {
		want, billed := book.parts(s.Spec)
		if !billed {
			b.record(s, zones)
			continue
		}
		b.step(s, want, observed(s, live, book), book)
	}
	for _, zone := range slices.Sorted(maps.Keys(zones)) {
		b.zone(zone, book)
	}
	created := b.edgeBalancer(g, live, book)
	b.points(g, live, book)
	if live != nil {
		b.removed(*live, book)
		b.formerDatabase(g, *live, book)
		for _, s := range live.Strays {
			b.stray(s, "not in the file, left alone", book)
		}
		for _, s := range slices.Concat(created, live.Aside) {
			b.stray(s, s.Why, book)
		}
		b.settle()
	}
	return b
}

// record remembers the zone of a DNS record. Records are free; their zone may cost something, and
// does not belong to the estate.
func (b *Bill) record(s blueprint.Step, zones map[string]bool) {
	if r, ok := s.Spec.(blueprint.DNSRecord); ok {
		zones[r.Zone] = true
	}
}

func (b *Bill) zone(name string, book Book) {
	unit, _ := book.Find("dns-zone")
	b.Lines = append(b.Lines, Line{Step: "dns-zone/" + name, Kind: "dns-zone", Name: name, What: "zone", Source: unit.Source,
		NotPriced: "the zone is not the estate's; " + rate(unit) + " if the domain is registered elsewhere"})
}

// sight is what was read about a step's resource.
type sight struct {
	parts  []Part // what is billed now
	looked bool
	unread string // why it could not be read
}

func observed(s blueprint.Step, live *plan.Live, book Book) sight {
	if live == nil {
		return sight{}
	}
	o, there := live.Steps[s.ID]
	if !there {
		why := live.Unreachable[s.ID]
		return sight{looked: why == "", unread: why}
	}
	parts, _ := book.parts(o.Spec)
	if s.Kind == blueprint.KindServer && off(s.Name, *live) {
		for i := range parts {
			parts[i].Count = 0
			parts[i].Note = "powered off now: the machine is not billed, its volumes are"
		}
	}
	return sight{parts: parts, looked: true}
}

// off reports whether an Instance is powered off. One that was only stopped in place is still
// billed.
func off(name string, live plan.Live) bool {
	power, ok := live.Steps[blueprint.ID(blueprint.KindPower, name)].Spec.(blueprint.Power)
	return ok && power.State == "stopped"
}

func (b *Bill) step(s blueprint.Step, want []Part, seen sight, book Book) {
	was := map[string]Part{}
	for _, p := range seen.parts {
		was[p.Role] = p
	}
	for _, p := range want {
		l := Line{Step: s.ID, Kind: s.Kind, Name: s.Name, Node: s.Node, What: p.What, Note: p.Note}
		l.Want, l.Source, l.NotPriced = book.cost(p)
		if seen.looked && l.NotPriced == "" {
			l.Have = &Cost{}
		}
		if h, ok := was[p.Role]; ok {
			b.addLive(&l, h, book)
			delete(was, p.Role)
		}
		if seen.unread != "" {
			b.unread = s.ID + " could not be read"
			l.Note = "could not read it, so its current price is unknown: " + seen.unread
		}
		b.add(l)
	}
	for _, h := range seen.parts {
		if _, gone := was[h.Role]; gone {
			l := Line{Step: s.ID, Kind: s.Kind, Name: s.Name, Node: s.Node, What: "none", Was: h.What}
			var have Cost
			if have, l.Source, l.NotPriced = book.cost(h); l.NotPriced == "" {
				l.Have = &have
			}
			b.add(l)
		}
	}
}

// addLive adds the current state to a line.
func (b *Bill) addLive(l *Line, h Part, book Book) {
	if h.What != l.What {
		l.Was = h.What
	}
	if h.Note != "" {
		l.Note = h.Note
	}
	have, _, why := book.cost(h)
	switch {
	case l.NotPriced != "":
	case why != "": // such as a type that is no longer sold
		l.Have, l.Note = nil, "its current price is unknown: "+why
		b.unread = l.Step + " has no price as it is now"
	default:
		l.Have = &have
	}
}

// removed adds the current cost of nodes that up removes.
func (b *Bill) removed(live plan.Live, book Book) {
	for _, id := range slices.Sorted(maps.Keys(live.Steps)) {
		n, ok := live.Steps[id].Spec.(blueprint.RemovedNode)
		if !ok {
			continue
		}
		for _, p := range n.Parts {
			parts, _ := Parts(p.Spec)
			b.step(blueprint.Step{ID: id, Kind: p.Kind, Name: p.Name, Node: n.Node}, nil, sight{parts: parts, looked: true}, book)
		}
	}
}

// formerDatabase adds the instance that an upgrade of the engine leaves behind.
func (b *Bill) formerDatabase(g *blueprint.Graph, live plan.Live, book Book) {
	for _, s := range g.Steps {
		want, _ := s.Spec.(blueprint.Postgres)
		seen := live.Steps[s.ID]
		if have, exists := seen.Spec.(blueprint.Postgres); exists && seen.Broken == "" && have.Engine != want.Engine {
			parts, _ := book.parts(have)
			former := blueprint.Step{ID: s.ID, Kind: s.Kind, Name: s.Name + " (former instance)"}
			b.step(former, parts, sight{looked: true}, book)
		}
	}
}

func (b *Bill) add(l Line) {
	b.Want = b.Want.plus(l.Want)
	b.Lines = append(b.Lines, l)
}

func (b *Bill) stray(s plan.Stray, note string, book Book) {
	if s.Spec == nil {
		return
	}
	parts, _ := Parts(s.Spec)
	for _, p := range parts {
		l := Line{Step: s.Step, Kind: s.Kind, Name: s.Name, What: p.What, Note: note, Stray: true}
		var have Cost
		if have, l.Source, l.NotPriced = book.cost(p); l.NotPriced == "" {
			l.Have, b.Left = &have, b.Left.plus(have)
		}
		b.Lines = append(b.Lines, l)
	}
}

// settle sums up the current cost. If a part of it is unknown, there is no sum.
func (b *Bill) settle() {
	if b.unread != "" {
		b.Notes = append(b.Notes, "the current total is unknown, because "+b.unread)
		return
	}
	var have Cost
	for _, l := range b.Lines {
		if l.Have != nil {
			have = have.plus(*l.Have)
		}
	}
	delta := b.After().minus(have)
	b.Have, b.Delta = &have, &delta
}

// Monthly is the monthly price of a resource in the table; 0 if it has none.
func Monthly(spec blueprint.Spec) Amount { return Table().Monthly(spec) }

// Monthly is the same in this book.
func (b Book) Monthly(spec blueprint.Spec) (month Amount) {
	parts, _ := Parts(spec)
	for _, p := range parts {
		cost, _, _ := b.cost(p)
		month += cost.Month
	}
	return month
}

// Sentence returns the bill in one line, such as "price: 190.12 euros a month (0.26 an hour),
// which is 20.10 euros more than now".
func (b Bill) Sentence() string { return "price: " + b.Summary() }

// Summary is the Sentence without its label.
func (b Bill) Summary() string {
	total := b.After()
	hour := total.Hour.Euros(2)
	if strings.HasPrefix(hour, "0.0") {
		hour = total.Hour.Euros(3)
	}
	text := fmt.Sprintf("%s euros a month (%s an hour)", total.Month.Euros(2), hour)
	switch {
	case b.Delta == nil:
	case b.BeforeReplacement != nil && b.BeforeReplacement.Month == total.Month:
		text += ", the same as before the replacement"
	case b.BeforeReplacement != nil:
		text += difference(total.Month-b.BeforeReplacement.Month) + " than before the replacement"
	case *b.Delta == Cost{}:
		text += ", the same as now"
	case b.Delta.Month == total.Month: // nothing exists yet
	default:
		text += difference(b.Delta.Month) + " than now"
	}
	if b.Delta != nil && b.Delta.Once > 0 {
		text += fmt.Sprintf(", and a one-time fee of %s euros", b.Delta.Once.Euros(2))
	}
	if excluded := b.excluded(); slices.Equal(excluded, []string{imageStorage}) {
		text += ", plus a few cents for image storage"
	} else if len(excluded) > 0 {
		text += ", not counting " + strings.Join(excluded, " or ")
	}
	return text
}

// difference words a change of the monthly price.
func difference(month Amount) string {
	if month < 0 {
		return ", which is " + (-month).Euros(2) + " euros less"
	}
	return ", which is " + month.Euros(2) + " euros more"
}

const imageStorage = "image storage (a few cents)"

// excluded names what the totals leave out.
func (b Bill) excluded() []string {
	var all []string
	if b.Without != "" {
		all = append(all, b.Without)
	}

	switch open := b.NotPriced(); {
	case len(open) == 0:
	case !slices.ContainsFunc(open, func(l Line) bool { return l.Kind != blueprint.KindImageObject }):
		all = append(all, imageStorage)
	case len(open) == 1:
		what, _, _ := strings.Cut(open[0].What, ",") // details follow the comma
		all = append(all, fmt.Sprintf("%s for %s (price unknown)", what, open[0].Name))
	default:
		all = append(all, fmt.Sprintf("%d items of unknown price, which `bastide cost` lists", len(open)))
	}
	return all
}

// Signed formats a difference with its sign.
func Signed(a Amount, decimals int) string {
	if a > 0 {
		return "+" + a.Euros(decimals)
	}
	return a.Euros(decimals)
}
