package dumps

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"bastide/internal/backup/catalog"
	"bastide/internal/door/postgres"
	"bastide/internal/estate"
	"bastide/internal/scaleway/api"
)

// sqlPatience ends statements whose connection has died without a word.
const sqlPatience = 10 * time.Minute

var errNoUser = errors.New("no user in the file is allowed to use it")

// inspector is the first of the file's users with the widest permission in a database; empty if none has any.
func (d Databases) inspector(database string) string {
	permissions := d.permissions(database, nil)
	for _, permission := range []string{permitAll, "readwrite", permitReading} {
		for _, u := range d.inFile().Users {
			if permissions[u.Name] == permission {
				return u.Name
			}
		}
	}
	return ""
}

// login takes the address and the password from Secret Manager, as an application does.
func (d Databases) login(ctx context.Context, database, user string) (l postgres.Login, err error) {
	if user == "" {
		return l, errNoUser
	}
	secret, err := d.cloud.Identity().SecretValue(ctx, estate.PasswordsPath(d.session.Estate.Name)+"/"+user)
	if err != nil {
		return l, fmt.Errorf("the password of %s: %w", user, err)
	}
	var stored struct{ Host, Port, Password string }
	if json.Unmarshal([]byte(secret.Data.Reveal()), &stored) != nil {
		return l, fmt.Errorf("the secret of %s in Secret Manager has no login", user)
	}
	dial, err := d.dialer(ctx)
	return postgres.Login{Address: net.JoinHostPort(stored.Host, stored.Port), Database: database, User: user,
		Password: stored.Password, Dial: dial}, err
}

// readCatalog tries again, because a new permission can take a moment, and a table can be dropped during the reading.
func (d Databases) readCatalog(ctx context.Context, database, user string) (c catalog.Catalog, err error) {
	login, err := d.login(ctx, database, user)
	if err != nil {
		return c, err
	}
	ctx, cancel := context.WithTimeout(ctx, sqlPatience)
	defer cancel()
	const tries = 3
	for try := 1; ; try++ {
		c, err = catalog.Read(ctx, login)
		if postgres.Code(err) == "" || try == tries || api.Sleep(ctx, d.cloud.Pace.Settle/2) != nil {
			return c, err
		}
	}
}

// runEach returns only a failure of the connection. If PostgreSQL refuses a statement, the others still run.
func (d Databases) runEach(ctx context.Context, database, user string, statements []string) error {
	login, err := d.login(ctx, database, user)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, sqlPatience)
	defer cancel()
	conn, err := login.Connect(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	err = conn.Exec(ctx, strings.Join(statements, "")).Close()
	if postgres.Code(err) == "" {
		return err
	}
	for _, one := range statements {
		if err := conn.Exec(ctx, one).Close(); err != nil && postgres.Code(err) == "" {
			return err
		}
	}
	return nil
}
