//go:build cluster || soak

package up

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"slices"
	"testing"

	"bastide/internal/door/postgres"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

// The tenant's user comes first in the file, because Scaleway creates the first user of an instance as an admin.
func TestATenantsLoginOpensOnlyItsOwnDatabase(t *testing.T) {
	temporary := os.TempDir()
	w := world{estatetest.OnLoopback(t, withTenant,
		withUsers("{name: acme, namespaces: [acme], privileges: {acme: all}}, {name: app, privileges: {app: all}}"))}
	w.Setenv("TMPDIR", temporary) // as root, PostgreSQL runs as a user who cannot enter the test's folder

	env := w.Open()
	ctx, held, err := env.Lock(t.Context())
	w.Must(err)
	defer held.Release(t.Context(), nil)

	v, err := env.Look(ctx, session.Request{})
	w.Must(err)
	withoutNodes := []blueprint.Kind{blueprint.KindSSHKey, blueprint.KindVPC, blueprint.KindPrivateNetwork,
		blueprint.KindAddress, blueprint.KindGatewayIP, blueprint.KindGateway, blueprint.KindGatewayNetwork,
		blueprint.KindPostgres, blueprint.KindPostgresDatabase, blueprint.KindPostgresSecret, blueprint.KindPostgresUser}
	part := v.Planned.Only(func(a plan.Action) bool { return slices.Contains(withoutNodes, a.Step.Kind) })
	w.Must(env.Walk(ctx, v, part, func(run.Event) {}))

	door, err := env.Door(ctx, v.Survey)
	w.Must(err)

	for _, c := range []struct{ user, database, statement, code string }{
		{"app", "app", "CREATE TABLE customers (name text)", ""},
		{"acme", "acme", "CREATE TABLE orders (n int)", ""},
		{"acme", "app", "SELECT 1", postgres.InsufficientPrivilege},
		{"app", "acme", "SELECT 1", postgres.InsufficientPrivilege},
		{"acme", "acme", "CREATE ROLE helper", postgres.InsufficientPrivilege},
		{"acme", "acme", "SET ROLE app", postgres.InsufficientPrivilege},
	} {
		login := w.login(c.user, c.database)
		login.Dial = door.DialContext
		if _, err := login.Run(ctx, c.statement); postgres.Code(err) != c.code || (err == nil) != (c.code == "") {
			t.Errorf("%s in %s, %q: got %v, want the code %q", c.user, c.database, c.statement, err, c.code)
		}
	}
}

// login reads a user's password from Secret Manager.
func (w world) login(user, database string) postgres.Login {
	w.Helper()
	answer := w.Scaleway(http.MethodGet, "/secret-manager/v1beta1/regions/fr-par/secrets-by-path/versions/latest_enabled/access"+
		"?project_id=11111111-1111-4111-8111-111111111111&secret_path=/bastide/staging/postgres&secret_name="+user, "")

	var version struct{ Data []byte }
	w.Must(json.Unmarshal([]byte(answer), &version))
	var at struct{ Host, Port, Password string }
	w.Must(json.Unmarshal(version.Data, &at))
	return postgres.Login{Address: net.JoinHostPort(at.Host, at.Port), Database: database, User: user, Password: at.Password}
}
