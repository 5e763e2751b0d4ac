package dumps

import (
	"context"
	"maps"
	"slices"

	"bastide/internal/backup/catalog"
	"bastide/internal/outcome/words"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// Reading is what a database has after a dump was loaded.
type Reading struct {
	Database  string   `json:"database"`
	Tables    *int     `json:"tables,omitempty"`    // nil if they could not be read
	Compared  bool     `json:"compared"`            // with the point's list of objects
	Missing   []string `json:"missing,omitempty"`   // objects of that list
	Empty     []string `json:"empty,omitempty"`     // the rows of tables that had some at the point
	Rights    bool     `json:"rights"`              // they were read, and are as the question said
	Warnings  []string `json:"warnings,omitempty"`  // other differences from the point
	Unchecked []string `json:"unchecked,omitempty"` // what could not be read or compared, and why

	unsure  []string // tables that may have lost their rows
	gainers []string // users who have more rights than at the point

	disowned []string // objects that their owner has lost, although that role exists
}

// Whole says that the database was compared with the point, and lacks nothing.
func (r Reading) Whole() bool { return r.Compared && len(r.Missing)+len(r.Empty)+len(r.unsure) == 0 }

// Lines say it to a person.
func (r Reading) Lines() (lines []string) {
	subject := "the database " + r.Database
	lacks := slices.Concat(r.Missing, r.Empty)
	if r.Tables != nil {
		text := "checked: " + subject + " has " + words.Count(*r.Tables, "table")
		if r.Whole() {
			text += ", and contains every object in the restore point"
		}
		if r.Rights {
			text += "; its users have their rights"
		}
		lines = append(lines, text)
	}
	if len(lacks) > 0 {
		lines = append(lines, "warning: "+subject+" lacks "+catalog.Some(lacks))
	}
	for _, text := range r.Warnings {
		lines = append(lines, "warning: "+text)
	}
	for _, text := range r.Unchecked {
		lines = append(lines, "not checked: "+text)
	}
	return lines
}

// compare reads the database into which a dump was loaded.
func (d Databases) compare(ctx context.Context, db store.PointDatabase, in string) (Reading, catalog.Catalog) {
	r := Reading{Database: db.Name}
	have, err := d.readCatalog(ctx, in, d.inspector(db.Name))
	if err != nil {
		r.Unchecked = []string{"the tables and rights of " + db.Name + ", because they could not be read: " + err.Error()}
		return r, have
	}
	r.Tables = new(have.Tables())
	want, err := d.contentsOf(db)
	if err != nil {
		r.Unchecked = []string{"whether " + db.Name + " matches the restore point, because " + err.Error()}
		return r, have
	}
	r.Compared = true
	r.disowned = have.Disowned(want.Catalog)
	r.Missing = have.MissingObjects(want.Catalog)
	if r.Empty, r.unsure = have.MissingRows(want.Catalog); len(r.unsure) > 0 {
		r.Unchecked = []string{"whether these tables of " + db.Name + " have lost rows, because they seem empty now, " +
			"and changed or could not be read at the point: " + catalog.Some(r.unsure)}
	}
	return r, have
}

// Read compares a restored database and its users' rights with the point. It changes nothing.
func (d Databases) Read(ctx context.Context, entry restores.Entry) Reading {
	name := entry.Database.Name
	r, have := d.compare(ctx, entry.Database, name)
	want := d.rightsFor(entry.Database, entry.PermissionsBefore())
	warn := func(text string, names []string) {
		if len(names) > 0 {
			r.Warnings = append(r.Warnings, "in "+name+", "+text+": "+catalog.Some(names))
		}
	}
	if r.Compared {
		var wider, narrower []string
		for _, c := range have.Corrections(want.point.Catalog, want.changed) {
			if c.Gained {
				wider = append(wider, c.String())
				r.gainers = append(r.gainers, c.Role)
			} else {
				narrower = append(narrower, c.String())
			}
		}
		warn("these rights are wider than at the point, so their owner has to REVOKE them", wider)
		warn("these rights are narrower than at the point, so their owner has to GRANT them", narrower)
		warn("these have a different owner than in the restore point", have.NewOwners(want.point.Catalog))
	}
	on, err := d.backups().Instance(ctx)
	if err != nil {
		r.Unchecked = append(r.Unchecked, "the permissions in "+name+": "+err.Error())
	}
	shutOut := slices.DeleteFunc(slices.Sorted(maps.Keys(want.permissions)), func(user string) bool {
		return err != nil || on.Databases[name][user] != ""
	})
	warn("these users have no permission, so grant their rights again", slices.Concat(want.lost, shutOut))
	r.Rights = r.Compared && err == nil && len(r.Warnings) == 0
	if r.Compared {
		warn("these settings are gone, so set them again with SQL", lostSettings(have, want.point.Catalog))
	}
	if entry.Incomplete() != "" {
		r.Warnings = append(r.Warnings, "the database "+name+" is empty or incomplete, because "+entry.Incomplete())
	}
	return r
}
