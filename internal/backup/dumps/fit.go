package dumps

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
)

// Misfit is what a dump needs and the estate lacks. The zero value says that it fits.
type Misfit struct {
	Database bool     // the file lacks its database
	Users    []string // it names these roles, so that a load would fail, which can also cost Scaleway's backup
}

// ErrMisfit is the cause of the refusal of a dump that needs something which the estate lacks.
var ErrMisfit = errors.New("the dump does not fit the estate")

// Fit decides whether a dump can be restored with the file, on an instance that lacks some users. Restores and trials
// ask about the present users. Plans and advice ask about those that a person is about to delete.
func (d Databases) Fit(dump Dump, lacksUser func(name string) bool) (m Misfit) {
	m.Database = !slices.Contains(d.inFile().Databases, dump.Name)
	if dump.Read != nil { // a copy is loaded without owners and rights
		return m
	}

	named := slices.Sorted(maps.Keys(dump.Privileges))
	if c, err := d.contentsOf(dump.PointDatabase); err == nil { // only an admin's key opens it
		named = c.NamedRoles()
	}
	m.Users = slices.DeleteFunc(named, func(name string) bool { return !lacksUser(name) })
	return m
}

// CheckFit refuses a dump that does not fit the file or an instance, and says how to make it fit. If the instance does
// not exist, the restore creates it with the users of the file.
func (d Databases) CheckFit(ctx context.Context, on scaleway.DatabaseInstance, dump Dump) error {
	m, err := d.fitNow(ctx, on, dump)
	what := "the dump of " + dump.Name + " does not fit"

	switch {
	case err != nil:
		return err
	case m.Database:
		return outcome.Refuse(what, "the restore point contains the database "+dump.Name+", and the file does not",
			"add it to services.postgres.databases").Because(ErrMisfit)
	case len(m.Users) > 0:
		return outcome.Refuse(what, "it gives objects or rights to the user "+strings.Join(m.Users, " and the user ")+
			", whom the instance lacks", d.cureForUsers(on, m.Users)).Because(ErrMisfit)
	}
	return nil
}

func (d Databases) fitNow(ctx context.Context, on scaleway.DatabaseInstance, dump Dump) (Misfit, error) {
	if on.ID == "" { // a role that was made with SQL cannot be in the file, so it is not asked for
		return d.Fit(dump, func(name string) bool { return dump.Privileges[name] != "" && !d.hasUser(name) }), nil
	}

	users, err := d.backups().Users(ctx, on)
	m := d.Fit(dump, func(name string) bool { return !slices.Contains(users, name) })
	if err != nil || m.Database || len(m.Users) == 0 {
		return m, err
	}

	// Scaleway may not list the roles that were made with SQL. If PostgreSQL cannot be asked, those count as present.
	live, unread := d.readCatalog(ctx, dump.Name, d.inspector(dump.Name))
	m.Users = slices.DeleteFunc(m.Users, func(name string) bool {
		return slices.Contains(live.Roles, name) || (unread != nil && dump.Privileges[name] == "")
	})
	return m, ctx.Err()
}

func (d Databases) hasUser(name string) bool {
	return slices.ContainsFunc(d.inFile().Users, func(u estate.DatabaseUser) bool { return u.Name == name })
}

func (d Databases) cureForUsers(on scaleway.DatabaseInstance, missing []string) advice.Advice {
	do := advice.Say("add " + strings.Join(missing, " and ") + " to services.postgres.users, and run the command again")
	if on.ID != "" {
		var commands []advice.Command
		for _, name := range missing {
			commands = append(commands, advice.Command{"scw", "rdb", "user", "create", "instance-id=" + on.ID,
				"name=" + name, "region=" + string(d.cloud.Region)})
		}
		do = advice.Sayf("create each again with `%s`, which gives no permission, and run the command again",
			advice.Sequence(commands...))
	}

	if d.session.Estate.CopiesPoints() {
		do = do.And(advice.Say("an off-site copy needs no owners, so --from replica works too"))
	}
	return do
}
