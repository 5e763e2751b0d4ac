package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
	"bastide/internal/vault"

	"bastide/internal/estate"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

func (c *Cloud) applyPostgresDatabase(ctx context.Context, j job, want blueprint.PostgresDatabase) (plan.Observed, error) {
	instance, release, err := c.alone(ctx, j, want.Postgres)
	if err != nil {
		return plan.Observed{}, err
	}
	defer release()
	name := "the database instance " + instance
	if _, err := c.resources().PostgresReady(ctx, name, instance); err != nil {
		return plan.Observed{}, err
	}
	_, err = api.Ensure(ctx, c.Caller, resources.ForPostgres,
		func(ctx context.Context) (*rdb.Database, bool, error) {
			all, err := c.resources().ListDatabases(ctx, instance)
			i := slices.IndexFunc(all, func(d *rdb.Database) bool { return d.Name == j.step.Name })
			if err != nil || i < 0 {
				return nil, false, err
			}
			return all[i], true, nil
		},
		func(ctx context.Context) (d *rdb.Database, err error) {
			err = c.resources().OnPostgres(ctx, name, instance, func(ctx context.Context) error {
				d, err = c.databases.CreateDatabase(&rdb.CreateDatabaseRequest{Region: c.Region, InstanceID: instance, Name: j.step.Name},
					scw.WithContext(ctx))
				return err
			})
			return d, err
		})
	if err != nil {
		return plan.Observed{}, err
	}
	return j.done(instance+"/databases/"+j.step.Name, "", present, want), nil
}

// userAs makes the user, or gives one that is there its password and its rank.
// known says that it has the password already.
func (c *Cloud) userAs(
	ctx context.Context, j job, instance string, admin, known bool, password func(context.Context) (vault.Secret, error),
) error {
	var secret vault.Secret
	u, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForPostgres,
		func(ctx context.Context) (*rdb.User, bool, error) {
			return c.resources().FindUser(ctx, instance, j.step.Name)
		},
		func(ctx context.Context) (u *rdb.User, err error) {
			if secret, err = password(ctx); err != nil {
				return nil, err
			}
			err = c.resources().OnPostgres(ctx, j.name(), instance, func(ctx context.Context) error {
				u, err = c.databases.CreateUser(&rdb.CreateUserRequest{Region: c.Region, InstanceID: instance, Name: j.step.Name,
					Password: secret.Reveal(), IsAdmin: admin}, scw.WithContext(ctx))
				return err
			})
			return u, withhold(err, secret)
		})
	if err != nil || fresh && u.IsAdmin == admin || known && !fresh && u.IsAdmin == admin {
		return err
	}
	change := &rdb.UpdateUserRequest{Region: c.Region, InstanceID: instance, Name: j.step.Name}
	if u.IsAdmin != admin {
		change.IsAdmin = &admin
	}
	if !known && !fresh {
		if secret, err = password(ctx); err != nil {
			return err
		}
		change.Password = scw.StringPtr(secret.Reveal())
	}
	return c.resources().OnPostgres(ctx, j.name(), instance, func(ctx context.Context) error {
		_, err := c.databases.UpdateUser(change, scw.WithContext(ctx))
		return withhold(err, secret)
	})
}

// privilegesAs sets what a user may do in each database of the file, one after
// the other. Databases that the file does not name are left alone.
func (c *Cloud) privilegesAs(ctx context.Context, j job, instance string, want map[string]string) error {
	all, err := c.resources().ListPrivileges(ctx, instance)
	if err != nil {
		return err
	}
	have := map[string]string{}
	for _, p := range all {
		if p.UserName == j.step.Name {
			have[p.DatabaseName] = string(p.Permission)
		}
	}
	seen, _ := j.known.Get(j.step.ID)
	planned, _ := seen.Spec.(blueprint.PostgresUser)
	for _, database := range c.fileDatabases() {
		permission := cmp.Or(want[database], string(rdb.PermissionNone))
		changedSincePlan := have[database] == estate.CustomRights && planned.Privileges[database] == permission
		if permission == estate.CustomRights || changedSincePlan {
			continue
		}
		if permission == cmp.Or(have[database], string(rdb.PermissionNone)) {
			continue
		}
		if err := c.resources().OnPostgres(ctx, j.name(), instance, func(ctx context.Context) error {
			return errOf(c.databases.SetPrivilege(&rdb.SetPrivilegeRequest{Region: c.Region, InstanceID: instance, DatabaseName: database,
				UserName: j.step.Name, Permission: rdb.Permission(permission)}, scw.WithContext(ctx)))
		}); err != nil {
			return fmt.Errorf("%s on the database %s: %w", permission, database, err)
		}
	}
	return nil
}

// fileDatabases are the databases that the file names.
func (c *Cloud) fileDatabases() []string {
	if p := c.estate.Services.Postgres; p != nil {
		return p.Databases
	}
	return nil
}

// unsettled lists the settings that differ from what is wanted, in order.
func unsettled(i *rdb.Instance, want map[string]string) []*rdb.InstanceSetting {
	have := settingsOf(i)
	var out []*rdb.InstanceSetting
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if value, set := have[name]; !set || value != want[name] {
			out = append(out, &rdb.InstanceSetting{Name: name, Value: want[name]})
		}
	}
	return out
}

func settingsOf(i *rdb.Instance) map[string]string {
	out := map[string]string{}
	for _, s := range i.Settings {
		if s != nil {
			out[s.Name] = s.Value
		}
	}
	return out
}
