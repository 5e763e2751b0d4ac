package scaleway

import (
	"context"

	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// ProbeUser is an ordinary user of a probe's database instance. Its password is stored nowhere.
type ProbeUser struct {
	Cloud    *Cloud
	Name     string
	Password vault.Secret
}

// Create creates the user, and returns the private address and port at which it can log in.
func (u ProbeUser) Create(ctx context.Context, on DatabaseInstance) (address string, err error) {
	i, err := u.Cloud.resources().PostgresReady(ctx, on.Name, on.ID)
	if err != nil {
		return "", err
	}
	j := job{step: blueprint.Step{Kind: blueprint.KindPostgresUser, Name: u.Name}}
	password := func(context.Context) (vault.Secret, error) { return u.Password, nil }
	return privateAddress(i), u.Cloud.userAs(ctx, j, on.ID, false, false, password)
}

// DeleteProbeBackups deletes the backups of databases, which outlive their instance. Call it only for a probe's estate.
func DeleteProbeBackups(ctx context.Context, c *Cloud) error {
	if c.estate.Services.Postgres == nil {
		return nil
	}
	all, err := DatabaseBackups{c}.List(ctx)
	if err != nil {
		return c.Failed("could not list the database backups of the probe", err)
	}
	return PointSnapshots{c}.Delete(ctx, all)
}
