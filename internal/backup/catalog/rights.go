package catalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Correction gives one role the rights to one object that it had earlier.
type Correction struct {
	Role       string // empty for PUBLIC
	Object     Object // only its owner can run the statements
	Gained     bool   // the role has a right that it did not have; otherwise it only lacks one
	Statements string
}

func (c Correction) String() string { return cmp.Or(c.Role, "PUBLIC") + " to " + c.Object.String() }

// keywords name the kinds of objects in GRANT.
var keywords = map[string]string{kindTable: "TABLE", "view": "TABLE", "sequence": "SEQUENCE", "routine": "ROUTINE",
	"schema": "SCHEMA", "future tables": "TABLES", "future sequences": "SEQUENCES", "future routines": "ROUTINES"}

var privileges = []string{"SELECT", "INSERT", "UPDATE", "DELETE", "TRUNCATE", "REFERENCES", "TRIGGER", "MAINTAIN",
	"USAGE", "CREATE", "EXECUTE"}

// Corrections lists where the rights in this catalog differ from those in an earlier one. It leaves out the roles in
// except. The earlier catalog comes from a bucket, so none of its text gets into a statement unquoted.
func (c Catalog) Corrections(want Catalog, except []string) (all []Correction) {
	present := c.byName()
	for _, old := range want.Objects {
		o, found := present[old.String()]
		if !found && old.isDefault() && slices.Contains(c.Roles, old.Owner) {
			o = builtInDefaults(old)
		}
		if keywords[o.Kind] == "" {
			continue
		}
		for _, role := range append([]string{""}, c.Roles...) {
			keepsAll := role == o.Owner && (o.Owner != old.Owner || o.isDefault())
			have := o.grantsOf(role)
			had := old.grantsOf(role)
			if keepsAll || slices.Contains(except, role) || slices.Equal(have, had) {
				continue
			}
			gained := slices.ContainsFunc(have, func(g Grant) bool { return !slices.Contains(had, g) })
			all = append(all, Correction{role, o, gained, o.statements(role, had)})
		}
	}
	return all
}

// NewOwners names the objects that have another owner than in an earlier catalog.
func (c Catalog) NewOwners(want Catalog) (names []string) {
	present := c.byName()
	for _, old := range want.Objects {
		if o, found := present[old.String()]; found && o.Owner != old.Owner {
			names = append(names, o.String()+" (now of "+o.Owner+")")
		}
	}
	return names
}

// Disowned is NewOwners for the objects whose earlier owner is still one of the customer's roles.
func (c Catalog) Disowned(want Catalog) []string {
	want.Objects = slices.DeleteFunc(slices.Clone(want.Objects), func(o Object) bool {
		return !slices.Contains(c.Roles, o.Owner)
	})
	return c.NewOwners(want)
}

// CreatesTables reports whether a role may create objects in the schema public.
func (c Catalog) CreatesTables(role string) bool {
	public := c.byName()[Object{Kind: "schema", Name: "public"}.String()]
	return slices.ContainsFunc(public.grantsOf(role), func(g Grant) bool { return g.Privilege == "CREATE" })
}

// WithRightsOf returns the catalog with the grants and the default privileges of another.
func (c Catalog) WithRightsOf(other Catalog) Catalog {
	theirs := other.byName()
	c.Objects = slices.DeleteFunc(slices.Clone(c.Objects), Object.isDefault)
	for i, o := range c.Objects {
		if old, found := theirs[o.String()]; found {
			c.Objects[i].Grants = old.Grants
		}
	}

	for _, o := range other.Objects {
		if o.isDefault() {
			c.Objects = append(c.Objects, o)
		}
	}
	return c
}

// builtInDefaults are the default privileges that nobody has altered.
func builtInDefaults(o Object) Object {
	o.Grants = nil
	if o.Kind == "future routines" && o.Name == "" {
		o.Grants = []Grant{{Privilege: "EXECUTE"}}
	}
	return o
}

func (o Object) grantsOf(role string) (all []Grant) {
	for _, g := range o.Grants {
		if g.Role == role && slices.Contains(privileges, g.Privilege) {
			all = append(all, g)
		}
	}
	slices.SortFunc(all, func(a, b Grant) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return slices.Compact(all)
}

// statements replace all rights of a role. The first also revokes those to single columns.
func (o Object) statements(role string, grants []Grant) string {
	grantee := "PUBLIC"
	if role != "" {
		grantee = quote(role)
	}
	prefix := ""
	on := keywords[o.Kind]
	switch {
	case !o.isDefault():
		on += " " + o.Name
	case o.Name == "":
		prefix = "ALTER DEFAULT PRIVILEGES FOR ROLE " + quote(o.Owner) + " "
	default:
		prefix = "ALTER DEFAULT PRIVILEGES FOR ROLE " + quote(o.Owner) + " IN SCHEMA " + quote(o.Name) + " "
	}
	text := fmt.Sprintf("%sREVOKE ALL ON %s FROM %s CASCADE;\n", prefix, on, grantee)
	for _, g := range grants {
		var column, option string
		if g.Column != "" {
			column = " (" + quote(g.Column) + ")"
		}
		if g.Grantable {
			option = " WITH GRANT OPTION"
		}
		text += fmt.Sprintf("%sGRANT %s%s ON %s TO %s%s;\n", prefix, g.Privilege, column, on, grantee, option)
	}
	return text
}

func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// NamedRoles returns the customer's roles that own an object or have a right to one. A dump names each of them.
func (c Catalog) NamedRoles() []string {
	named := map[string]bool{}
	for _, role := range c.Referenced {
		named[role] = true
	}
	for _, o := range c.Objects {
		named[o.Owner] = true
		for _, g := range o.Grants {
			named[g.Role] = true
		}
	}
	return slices.DeleteFunc(slices.Sorted(slices.Values(c.Roles)), func(role string) bool { return !named[role] })
}
