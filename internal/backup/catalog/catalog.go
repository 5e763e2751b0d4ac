// Package catalog reads which objects a PostgreSQL database has, and who may use them. A restore compares that with
// what it has loaded, because the status of a backup may hide a failure.
package catalog

import (
	"context"
	_ "embed"
	"encoding/json"
	"slices"
	"strings"

	"bastide/internal/outcome/words"
)

// Runner runs statements as one user, and returns the first column of their rows.
type Runner interface {
	Run(ctx context.Context, statements string) ([]string, error)
}

// Catalog is what a dump has of a database, apart from its rows and from the objects of extensions. Restore points
// store it as JSON.
type Catalog struct {
	Objects []Object `json:"objects"`
	Roles   []string `json:"roles"`
	Size    int64    `json:"size"` // bytes on the disk

	// Referenced are the roles on which any object depends, also a type or a policy. Older points lack this list.
	Referenced []string `json:"referenced,omitempty"`
	Extensions []string `json:"extensions,omitempty"`
	// Settings are the names of those from ALTER DATABASE and ALTER ROLE IN DATABASE. They go with a deleted database.
	Settings []string `json:"settings,omitempty"`
}

// Object is a table, view, sequence, index, foreign key, trigger, policy, routine or schema, or the default privileges
// of a role.
type Object struct {
	Kind string `json:"kind"`
	// Name is quoted for SQL. Default privileges have the plain name of their schema, or none.
	Name   string  `json:"name"`
	Owner  string  `json:"owner,omitempty"`
	Grants []Grant `json:"grants,omitempty"`
	Rows   Rows    `json:"rows,omitempty"`

	firstRow string
}

// Grant is one privilege of a role.
type Grant struct {
	Role      string `json:"role"` // empty for PUBLIC
	Privilege string `json:"privilege"`
	Column    string `json:"column,omitempty"`
	Grantable bool   `json:"grantable,omitempty"`
}

const (
	kindTable     = "table"
	defaultPrefix = "future "
)

func (o Object) isDefault() bool { return strings.HasPrefix(o.Kind, defaultPrefix) }

// String identifies the object within its database.
func (o Object) String() string {
	if o.isDefault() {
		return strings.TrimSuffix("the "+o.Kind+" of "+o.Owner+" in "+o.Name, " in ")
	}
	return "the " + o.Kind + " " + o.Name
}

//go:embed catalog.sql
var query string

// Read works for every user who may connect.
func Read(ctx context.Context, as Runner) (c Catalog, err error) {
	rows, err := as.Run(ctx, query)
	if err == nil {
		err = json.Unmarshal([]byte(strings.Join(rows, "")), &c)
	}
	if err == nil {
		err = c.readRows(ctx, as)
	}
	return c, err
}

func (c Catalog) byName() map[string]Object {
	all := map[string]Object{}
	for _, o := range c.Objects {
		all[o.String()] = o
	}
	return all
}

// Tables counts them.
func (c Catalog) Tables() (n int) {
	for _, o := range c.Objects {
		if o.Kind == kindTable {
			n++
		}
	}
	return n
}

// Common is what a dump between two readings has to contain. Applications may have changed the rest meanwhile.
func Common(before, after Catalog) Catalog {
	earlier := before.byName()
	common := Catalog{Roles: after.Roles, Size: max(before.Size, after.Size), Extensions: after.Extensions,
		Settings: after.Settings, Referenced: after.Referenced}
	for _, o := range after.Objects {
		if old, existed := earlier[o.String()]; existed {
			o.Rows = rowsBetween(old, o)
			common.Objects = append(common.Objects, o)
		}
	}
	return common
}

// MissingObjects names the objects of another catalog that this one lacks.
func (c Catalog) MissingObjects(want Catalog) (names []string) {
	have := c.byName()
	for _, o := range want.Objects {
		if _, found := have[o.String()]; !found && !o.isDefault() {
			names = append(names, o.String())
		}
	}
	return names
}

// Some joins the first names of a list, and counts the others.
func Some(names []string) string {
	return words.FirstFew(slices.Compact(slices.Clone(names)), 5)
}
