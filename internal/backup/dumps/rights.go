package dumps

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// Scaleway's permissions. Each applies to the tables that exist when it is set.
const (
	permitAll     = "all"
	permitReading = "readonly"
	permitNothing = "none"
	permitCustom  = "custom" // Scaleway reports it for every other mixture of rights, and cannot set it
)

// basePermission returns the permission from which SQL can reach a user's rights at the point. Only Scaleway can let a
// user connect, or create tables in the schema public.
func (c contents) basePermission(user string) string {
	switch {
	case c.Permissions[user] != permitCustom:
		return c.Permissions[user]
	case c.CreatesTables(user):
		return permitAll
	}
	return permitReading
}

// permissions gives the file's users the file's permission in a database. Other users keep theirs.
func (d Databases) permissions(database string, present map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, present)
	for _, u := range d.inFile().Users {
		all[u.Name] = blueprint.Privileges(u, d.inFile().Databases)[database]
	}
	maps.DeleteFunc(all, func(_, permission string) bool { return permission == "" })
	return all
}

// effective are the permissions that Scaleway reports. For a custom one, the file says what it has come from.
func (d Databases) effective(database string, reported map[string]string) map[string]string {
	all := maps.Clone(reported)
	for user, permission := range d.permissions(database, nil) {
		if all[user] == permitCustom {
			all[user] = permission
		}
	}
	return all
}

// PermissionsBefore are those that users had when the database was last whole.
func (s State) PermissionsBefore(db store.PointDatabase) map[string]string {
	if entry := s.Record.Database(db.Name); s.HalfRestored(db.Name) || entry.Step() == restores.Replaced {
		return entry.PermissionsBefore()
	}
	if present := s.On.Databases[db.Name]; present != nil {
		return present
	}
	return db.Privileges
}

// withIntendedRights replaces the rights in a database whose restore has stopped before it could correct them. A new
// point would otherwise keep the wider ones for good.
func (d Databases) withIntendedRights(found contents, unfinished restores.Entry) contents {
	if unfinished.Step() != restores.Replaced {
		return found
	}

	intended, unknown := d.contentsOf(unfinished.Database)
	if unknown != nil { // that restore has no rights to correct
		return found
	}
	return contents{found.WithRightsOf(intended.Catalog), intended.Permissions}
}

// rights is what the users of a restored database get: first a permission, and then the point's rights to each object.
type rights struct {
	point       contents
	unknown     error             // why there is no list of the point's rights
	permissions map[string]string // by user
	changed     []string          // users whose permission has changed since the point, and who keep today's
	custom      []string          // users who get a permission only so that they can connect
	lost        []string          // users whose custom rights nobody knows
}

func (d Databases) rightsFor(db store.PointDatabase, before map[string]string) (r rights) {
	r.point, r.unknown = d.contentsOf(db)
	if r.unknown != nil {
		r.point.Permissions = db.Privileges
	}
	r.permissions = d.permissions(db.Name, before)
	users := maps.Clone(r.permissions)
	maps.Copy(users, r.point.Permissions)
	for _, user := range slices.Sorted(maps.Keys(users)) {
		then := r.point.Permissions[user]
		switch today := r.permissions[user]; {
		case today == permitCustom && (then == "" || r.unknown != nil):
			r.lost = append(r.lost, user)
			delete(r.permissions, user)
		case today == permitCustom:
			r.custom = append(r.custom, user)
			r.permissions[user] = r.point.basePermission(user)
		case today != then:
			r.changed = append(r.changed, user)
		}
	}
	return r
}

// describeRights says for the question of a restore what becomes of the users' rights.
func (d Databases) describeRights(s State, dump Dump) (lines []string) {
	r := d.rightsFor(dump.PointDatabase, s.PermissionsBefore(dump.PointDatabase))
	switch {
	case r.unknown != nil:
		lines = append(lines, "Users may gain rights in "+dump.Name+": their permission applies to all tables again, "+
			"because "+r.unknown.Error()+". Repeat your own GRANT and REVOKE afterwards")
	case len(r.permissions) > 1: // nothing is hidden from a single user
		lines = append(lines, "For a moment, each user's permission applies to all tables of "+dump.Name+
			"; then they get the rights of the point")
	}
	for _, user := range r.changed {
		lines = append(lines, "The user "+user+" had the permission "+cmp.Or(r.point.Permissions[user], permitNothing)+
			" then, and gets today's for all tables: "+cmp.Or(r.permissions[user], permitNothing))
	}
	for _, user := range r.lost {
		lines = append(lines, "The user "+user+" has custom rights, and loses them")
	}
	if dump.Read != nil {
		lines = append(lines, "The user "+d.loader(dump.Name)+" becomes the owner of all its tables, and so is exempt from "+
			"row-level security unless a table forces it. Comments are lost")
	}
	return lines
}

// correctRights runs GRANT and REVOKE as the owners of the objects. The next reading shows what that has not achieved.
func (d Databases) correctRights(ctx context.Context, database string, r rights) error {
	if r.unknown != nil {
		return nil
	}
	have, err := d.readCatalog(ctx, database, d.inspector(database))
	if err != nil {
		return err
	}
	// The owner of a table may need a right to its schema first.
	schemas := map[string][]string{}
	others := map[string][]string{}
	for _, c := range have.Corrections(r.point.Catalog, r.changed) {
		byOwner := others
		if c.Object.Kind == "schema" {
			byOwner = schemas
		}
		byOwner[c.Object.Owner] = append(byOwner[c.Object.Owner], c.Statements)
	}
	for _, byOwner := range []map[string][]string{schemas, others} {
		for _, owner := range slices.Sorted(maps.Keys(byOwner)) {
			failure := d.runAsOwner(ctx, database, owner, byOwner[owner])
			err = cmp.Or(err, failure)
		}
	}
	return err
}

// runAsOwner uses another user if the file has no login for the owner.
func (d Databases) runAsOwner(ctx context.Context, database, owner string, statements []string) error {
	user := owner
	if d.permissions(database, nil)[owner] == "" {
		user = d.inspector(database) // who may be a member of that role
	}
	return d.runEach(ctx, database, user, statements)
}
