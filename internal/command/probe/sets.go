package probe

import (
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
)

// Set is a group of experiments that use the same resources.
type Set string

// All sets but the first cost money.
const (
	Free     Set = "free"
	Instance Set = "instance"
	ARM      Set = "arm64"
	Private  Set = "private"
	Metal    Set = "metal"
	Database Set = "database"
)

// Paid are the sets that need consent.
var Paid = []Set{Instance, ARM, Private, Metal, Database}

// All is the user's word for all paid sets.
const All = "all"

// Needed is the user's word for the sets that test what the file relies on.
const Needed = "needed"

// minutes is how long each set takes at Scaleway, by the times of its recorded calls. Five minutes for a
// configuration and a reboot are an estimate.
var minutes = map[Set]int{Instance: 15, ARM: 9, Private: 17, Metal: 35, Database: 12}

// ParseSets reads the names of paid sets.
func ParseSets(names []string, file *estate.Estate) ([]Set, error) {
	for _, name := range names {
		if name != All && name != Needed && !slices.Contains(Paid, Set(name)) {
			return nil,
				outcome.Refuse("nothing was done", "--paid does not know "+name,
					"use "+Needed+", "+All+", or one or more of "+join(Paid, ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(Paid), func(s Set) bool {
		named := slices.Contains(names, string(s)) || slices.Contains(names, All)
		needed := slices.Contains(names, Needed) && s.neededBy(file)
		return !named && !needed
	}), nil
}

// neededBy reports whether a file relies on a belief that the set tests, and that Scaleway does not document.
func (s Set) neededBy(file *estate.Estate) bool {
	return slices.ContainsFunc(Experiments, func(x Experiment) bool {
		return x.Set == s && x.neededBy(file) && DocumentedIn(x.Name) == ""
	})
}

func join(sets []Set, between string) string {
	var names []string
	for _, s := range sets {
		names = append(names, string(s))
	}
	return strings.Join(names, between)
}

// maxDuration is after how long a probe stops its experiments and deletes everything. Users report more than an hour
// for the delivery of Elastic Metal.
func maxDuration(sets []Set) time.Duration {
	if slices.Contains(sets, Metal) {
		return 170 * time.Minute
	}
	return 50 * time.Minute
}

// Offer is a paid set with its price.
type Offer struct {
	Set         Set          `json:"set"`
	Experiments []string     `json:"experiments"`
	Needed      []string     `json:"needed,omitempty"` // the experiments on whose beliefs the file relies
	Buys        []string     `json:"buys"`
	Hour        price.Amount `json:"hour"` // euros for each started hour
	NotPriced   []string     `json:"notPriced,omitempty"`
	Minutes     int          `json:"minutes"`
	Rents       string       `json:"-"` // Buys in words, such as "1 PLAY2-NANO Instance and 2 volumes"
}

// offer prices a set. With ask, the prices are those of Scaleway's catalogue if that can be read.
func (l *lab) offer(ctx context.Context, set Set, ask bool) Offer {
	b := l.variantFor(set)
	book := price.Table()
	if ask {
		if newer, err := b.Cloud.Offers().Prices(ctx); err == nil {
			book = book.Over(newer)
		}
	}
	bill := price.Make(&blueprint.Graph{Steps: b.paidSteps(set)}, nil, book)
	o := Offer{Set: set, Hour: bill.Want.Hour, Minutes: minutes[set], Rents: rentsText(bill.Lines)}
	for _, x := range Experiments {
		if x.Set == set {
			o.Experiments = append(o.Experiments, x.Name)
		}
		if x.Set == set && x.neededBy(l.file) {
			o.Needed = append(o.Needed, x.Name)
		}
	}
	for _, line := range bill.Lines {
		switch {
		case line.Kind == blueprint.KindImageObject || line.Kind == blueprint.KindSnapshot: // a few GB for an hour
		case line.NotPriced != "":
			o.NotPriced = append(o.NotPriced, line.What)
		default:
			o.Buys = append(o.Buys, line.What)
		}
	}
	return o
}

// paidSteps are the steps that the experiments of a set apply.
func (b *variant) paidSteps(set Set) []blueprint.Step {
	var all []blueprint.Step
	var add func(blueprint.Step)
	add = func(s blueprint.Step) {
		if slices.ContainsFunc(all, func(have blueprint.Step) bool { return have.ID == s.ID }) {
			return
		}
		all = append(all, s)
		for _, id := range s.Needs {
			add(b.step(id))
		}
	}
	switch set {
	case Metal:
		add(b.nodeStep(blueprint.KindMetalServer, set))
	case Database:
		add(b.database())
		add(b.namedStep(blueprint.KindGatewayNetwork, "gateway"))
		all = append(all, b.holderStep("holder"), b.holderStep("upgraded"))
	case Instance:
		add(b.nodeStep(blueprint.KindPower, set))
		add(b.blankVolume())
		add(b.spareVolume())
	case Private:
		add(b.nodeStep(blueprint.KindPower, set))
		add(b.namedStep(blueprint.KindLoadBalancer, "api"))
		add(b.controllersBalancer())
		all = append(all, b.endpointStep(blueprint.KindEdgeIP), b.endpointStep(blueprint.KindLoadBalancer))
	default:
		add(b.nodeStep(blueprint.KindPower, set))
	}
	return all
}
