package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/command/destroy"
	"bastide/internal/outcome/words"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/ui"
)

// keptList describes what a destroy keeps.
type keptList struct {
	teardown destroy.Teardown
	items    []destroy.Kept
}

// name returns the claim of a volume, and otherwise the resource's name at Scaleway. A copy also gets its ID, because
// it can have the name of a resource that is deleted.
func (l keptList) name(it destroy.Item) string {
	if it.Copy {
		return it.Name + " (" + it.CloudID + ")"
	}
	return cmp.Or(l.teardown.ClaimOf(it), it.Name)
}

// document is the table for programs, in which each row says how to delete it.
func (l keptList) document() ui.Table {
	t := ui.Table{Kind: "kept", Columns: []string{"kind", "name", "id", "why", "delete with", "claim"}}
	for _, k := range l.items {
		with := k.With // empty if it is deleted together with what it belongs to
		if k.Class != "" {
			with = l.teardown.DeleteWith(k.Class)
		}
		t.Rows = append(t.Rows,
			[]string{string(k.Item.Kind), k.Item.Name, k.Item.CloudID, k.Why, with, l.teardown.ClaimOf(k.Item)})
	}
	return t
}

// table has each price after the name, where a narrow terminal still shows it.
func (l keptList) table() ui.Table {
	t := ui.Table{Kind: "kept", Title: "kept resources of " + l.teardown.Title() + ", with their prices in euros",
		Columns: []string{"kind", "name", "month", "id", "why"}, VerboseColumns: []string{"id"}}
	for _, k := range l.items {
		text := ""
		if month := monthly(k.Item); month > 0 {
			text = month.Euros(2)
		} else if lacksPrice(k.Item) {
			text = "by use"
		}
		t.Rows = append(t.Rows, []string{string(k.Item.Kind), l.name(k.Item), text, k.Item.CloudID, k.Why})
	}
	return t
}

// lacksPrice reports whether Scaleway bills a resource, or a part of it, by something that bastide does not know.
func lacksPrice(it destroy.Item) bool {
	if it.Spec == nil {
		return it.Kind == blueprint.KindStore || !it.Kind.Facts().Free
	}

	parts, billed := price.Parts(it.Spec)
	hasOpenPart := slices.ContainsFunc(parts, func(p price.Part) bool { return p.Open != "" })
	return hasOpenPart || (billed && monthly(it) == 0)
}

// bill totals the monthly price, and names what the total leaves out. It is empty if nothing is billed.
func (l keptList) bill() string {
	var total price.Amount
	for _, k := range l.items {
		total += monthly(k.Item)
	}

	unpriced := l.unpriced()
	switch {
	case total > 0 && unpriced != "":
		return fmt.Sprintf("still billed: about %s euros a month, plus what bastide cannot price: %s",
			total.Euros(2), unpriced)
	case total > 0:
		return fmt.Sprintf("still billed: about %s euros a month", total.Euros(2))
	case unpriced != "":
		return "still billed: " + unpriced + ", which bastide cannot price"
	}
	return ""
}

// unpriced names the resources that lack a price. Several of one kind are only counted.
func (l keptList) unpriced() string {
	var kinds []blueprint.Kind
	byKind := map[blueprint.Kind][]destroy.Item{}
	for _, k := range l.items {
		if !lacksPrice(k.Item) {
			continue
		}
		if byKind[k.Item.Kind] == nil {
			kinds = append(kinds, k.Item.Kind)
		}
		byKind[k.Item.Kind] = append(byKind[k.Item.Kind], k.Item)
	}

	var names []string
	for _, kind := range kinds {
		items := byKind[kind]
		name := fmt.Sprintf("%s %s", kind, l.name(items[0]))
		if len(items) > 1 {
			name = fmt.Sprintf("%d resources of the kind %s", len(items), kind)
		}
		if monthly(items...) > 0 {
			name = "a part of " + name
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// notes says what is still billed, and how to delete it.
func (l keptList) notes() (lines []string) {
	if bill := l.bill(); bill != "" {
		lines = append(lines, bill)
	}

	var classes []blueprint.Data
	var commands []string
	for _, k := range l.items {
		if k.With != "" {
			commands = append(commands, fmt.Sprintf("%s %s: `%s`", k.Item.Kind, k.Item.Name, k.With))
		} else if k.Class != "" && !slices.Contains(classes, k.Class) {
			classes = append(classes, k.Class)
		}
	}

	if len(classes) > 0 {
		lines = append(lines, "to delete the kept data too, run `"+l.teardown.DeleteCommand(classes...)+"`")
	}
	if len(commands) > 0 {
		lines = append(lines, "if you do not need these, delete them yourself:\n  "+strings.Join(commands, "\n  "))
	}
	return lines
}

// names lists the resources for the verdict. A person has seen the table, so a long list is only counted unless all is
// set.
func (l keptList) names(all bool) (names []string) {
	const mostNames = 3
	if len(l.items) > mostNames && !all {
		return []string{words.Count(len(l.items), "resource")}
	}

	for _, k := range l.items {
		name := l.name(k.Item)
		if all { // programs know a volume by its name at Scaleway
			name = k.Item.Name
		}
		names = append(names, string(k.Item.Kind)+" "+name)
	}
	return names
}
