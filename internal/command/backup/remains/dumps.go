package remains

import (
	"slices"

	"bastide/internal/backup/offsite"
	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
)

// logins returns the database users whose login the file gives to the namespace.
func (f facts) logins() (all []estate.DatabaseUser) {
	if f.estate.Services.Postgres == nil {
		return nil
	}
	for _, u := range f.estate.Services.Postgres.Users {
		if slices.Contains(u.Namespaces, f.namespace) {
			all = append(all, u)
		}
	}
	return all
}

// dumps are never certain, because only the application knows whose rows a database has.
func (f facts) dumps() (all []Holder) {
	if len(f.logins()) == 0 {
		return nil
	}

	for _, p := range f.points {
		databases := slices.Clone(p.Databases)
		for _, part := range p.Unrecorded() {
			if part.Kind == blueprint.KindPostgresSnapshot {
				databases = append(databases, store.PointDatabase{Name: part.PointDatabase()})
			}
		}
		for _, what := range named("database", f.reachable(databases)) {
			all = append(all, Holder{Point, p.ID, string(p.State), false, what})
		}
	}

	for _, c := range f.copies {
		record, known := f.recordOf(c)
		found := named("database", f.reachable(record.Databases))
		if !known {
			found = []string{noRecord}
		}
		for _, what := range found {
			all = append(all, Holder{Copy, c.ID, string(offsite.StateOf(c)), false, what})
		}
	}
	return all
}

// reachable names the databases in which a login has rights now, or had some at the time of the dump.
func (f facts) reachable(databases []store.PointDatabase) (names []string) {
	grants := func(rights string) bool { return rights != "" && rights != "none" }
	for _, db := range databases {
		if slices.ContainsFunc(f.logins(), func(u estate.DatabaseUser) bool {
			return u.Admin || u.Privileges == nil || grants(u.Privileges[db.Name]) || grants(db.Privileges[u.Name])
		}) {
			names = append(names, db.Name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}
