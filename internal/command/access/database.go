package access

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/identity"
	"bastide/internal/session"
)

// Database is the database for which a command behind the door gets a login. The zero value is none.
type Database struct {
	Name string
	User string // if empty, the first user with the most rights in it
	Port uint16 // on 127.0.0.1; if 0, the estate's own
}

// resolve checks the names against the file, and chooses the user.
func (d Database) resolve(e *estate.Estate) (Database, error) {
	p := e.Services.Postgres
	switch {
	case e.Public():
		return d, outcome.Refuse(e.Name+" has no database", "a public estate cannot have one", "omit --database")
	case p == nil:
		return d, outcome.Refuse(e.Name+" has no database", "its file has no services.postgres",
			advice.Sayf("add that section, and run `%s`", advice.Up()))
	}
	inFile := slices.Contains(p.Databases, d.Name)
	var users []string
	byRights := map[string][]string{}
	for _, u := range p.Users {
		users = append(users, u.Name)
		rights := blueprint.Privileges(u, p.Databases)[d.Name]
		byRights[rights] = append(byRights[rights], u.Name)
	}
	allowed := slices.Concat(byRights["all"], byRights["readwrite"], byRights["readonly"])
	switch {
	case slices.Contains(users, d.User):
		return d, nil // PostgreSQL decides, because it may have databases and rights that the file lacks
	case d.User != "":
		return d, outcome.Refuse(fmt.Sprintf("the file has no database user %q", d.User),
			"services.postgres.users has "+strings.Join(users, ", "), "name one of them, or omit --user")
	case !inFile:
		return d, outcome.Refuse(fmt.Sprintf("the file has no database %q", d.Name),
			"services.postgres.databases has "+cmp.Or(strings.Join(p.Databases, ", "), "none"),
			"correct the name, or add --user for a database that exists outside the file")
	case len(allowed) == 0:
		return d, outcome.Refuse("no user may use the database "+d.Name, "the privileges of all users leave it out",
			advice.Sayf("add it to the privileges of a user, and run `%s`", advice.Up()))
	}
	d.User = allowed[0]
	return d, nil
}

// permitted is resolve for an admin, and refuses everybody else.
func (d Database) permitted(s *session.Session) (Database, error) {
	member, err := s.Credentials()
	if err != nil {
		return d, err
	}
	if member != nil {
		return d, outcome.Refuse("--database is only for admins",
			"the credentials of "+member.Name+" do not open the passwords in Secret Manager", "ask an admin to run it")
	}
	return d.resolve(s.Estate)
}

// storedLogin is a user's secret in Secret Manager.
type storedLogin struct{ Host, Port, Password string }

func (d Database) readLogin(ctx context.Context, t *target) (l storedLogin, err error) {
	what := "the password of " + d.User + " cannot be read"
	place := estate.PasswordsPath(t.Estate.Name) + "/" + d.User
	secret, err := t.survey.Cloud.Identity().SecretValue(ctx, place)
	where := place + " in Secret Manager: "
	switch {
	case errors.Is(err, identity.ErrSecretDenied):
		return l, outcome.Refuse(what, where+err.Error(),
			advice.Sayf("use the key from `%s`", advice.Bastide("iam", advice.Env, "bastide")))
	case err != nil:
		return l, outcome.CannotTell(what, where+err.Error(), "run the command again").Because(err)
	case secret.Missing != "":
		return l, outcome.Refuse(what, where+secret.Missing, advice.Sayf("create it with `%s`", advice.Up()))
	case json.Unmarshal([]byte(secret.Data.Reveal()), &l) != nil || l.Password == "":
		return l, outcome.Refuse(what, where+"it has no login",
			advice.Sayf("raise the user's passwordVersion, and run `%s`", advice.Up()))
	}
	return l, nil
}

// foreignVariables would send the login to another server, or expect that server's certificate.
var foreignVariables = []string{"PGHOSTADDR", "PGSERVICE", "PGSSLROOTCERT", "PGSSLCERT", "PGSSLKEY", "PGSSLNEGOTIATION"}

// connect leads a local port to the database, and puts the login into the child's environment.
func (d Database) connect(ctx context.Context, t *target, child *door.Child) (stop func(), err error) {
	if d.Name == "" {
		return func() {}, nil
	}
	login, err := d.readLogin(ctx, t)
	if err != nil {
		return nil, err
	}
	l, err := d.listenForCommand(t.Estate)
	if err != nil {
		return nil, err
	}
	local := l.Addr().String()
	stop = t.door.Forward(l, net.JoinHostPort(login.Host, login.Port))
	at := url.URL{Scheme: "postgresql", User: url.UserPassword(d.User, login.Password), Host: local, Path: d.Name,
		RawQuery: "sslmode=require"}
	child.Env = slices.DeleteFunc(child.Env, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(foreignVariables, name)
	})
	child.Env = append(child.Env, "PGHOST="+at.Hostname(), "PGPORT="+at.Port(), "PGUSER="+d.User,
		"PGPASSWORD="+login.Password, "PGDATABASE="+d.Name, "PGSSLMODE=require", "DATABASE_URL="+at.String())
	if child.Shell {
		t.Notice("psql in this shell reaches the database " + d.Name + " as " + d.User + ", at " + local)
	}
	return stop, nil
}
