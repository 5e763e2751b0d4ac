package rehearsal

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/door/postgres"
	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// tableRecords are in a table that a user of the file creates.
type tableRecords struct{ estate, database, user string }

// tableOf chooses the first user who may create a table; empty if there is none.
func tableOf(e *estate.Estate) tableRecords {
	p := e.Services.Postgres
	for _, u := range p.Users {
		for _, database := range p.Databases {
			if blueprint.Privileges(u, p.Databases)[database] == "all" {
				return tableRecords{e.Name, database, u.Name}
			}
		}
	}
	return tableRecords{}
}

func whyNoTable(e *estate.Estate, installed bool) (why, do string) {
	switch {
	case e.Services.Postgres == nil:
		return "the file has no managed database", "if you add services.postgres, also write backup.postgres: true"
	case !e.DumpsDatabases():
		return "the file's restore points have no databases", "write backup.postgres: true"
	case tableOf(e).user == "":
		return "no user of the file may create a table", "give one of services.postgres.users the privilege all"
	case !installed:
		return "PostgreSQL is not installed on this machine", "install it, for example with apt-get install postgresql"
	}
	return "", ""
}

func (t tableRecords) String() string { return "the database " + t.database }

func (t tableRecords) create(ctx context.Context, d openDoor) error {
	_, err := t.run(ctx, d, "CREATE TABLE records (n int PRIMARY KEY)")
	return err
}

func (t tableRecords) write(ctx context.Context, d openDoor, records []string) error {
	_, err := t.run(ctx, d, "INSERT INTO records VALUES ("+strings.Join(records, "), (")+") ON CONFLICT DO NOTHING")
	return err
}

func (t tableRecords) read(ctx context.Context, d openDoor) ([]string, error) {
	return t.run(ctx, d, "SELECT n FROM records ORDER BY n")
}

func (t tableRecords) damage(ctx context.Context, d openDoor) error {
	_, err := t.run(ctx, d, "DROP TABLE records")
	return err
}

// run logs in as an application does, with the address and the password that Secret Manager has now.
func (t tableRecords) run(ctx context.Context, d openDoor, statements string) ([]string, error) {
	client, err := d.play.client()
	if err != nil {
		return nil, err
	}
	version, err := secret.NewAPI(client).AccessSecretVersionByPath(&secret.AccessSecretVersionByPathRequest{
		SecretPath: estate.PasswordsPath(t.estate), SecretName: t.user, Revision: "latest_enabled",
	}, scw.WithContext(ctx))
	var stored struct{ Host, Port, Password string }
	if err == nil {
		err = json.Unmarshal(version.Data, &stored)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the password of %s: %w", t.user, err)
	}
	login := postgres.Login{Address: net.JoinHostPort(stored.Host, stored.Port), Database: t.database, User: t.user,
		Password: stored.Password, Dial: DoorProxy(d.proxy).Dial}
	return login.Run(ctx, statements)
}
