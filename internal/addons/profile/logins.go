package profile

import (
	"maps"
	"net"
	"net/url"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
)

// loginSecrets are the Secrets of the database users, one for each of their namespaces.
func loginSecrets(e *estate.Estate) (out []*kube.Object) {
	for _, u := range e.Logins() {
		for _, namespace := range u.Namespaces {
			o := &kube.Object{Object: map[string]any{"apiVersion": "v1", "kind": "Secret", "stringData": loginData(e, u)}}
			o.SetNamespace(namespace)
			o.SetName(u.SecretName())
			out = append(out, o)
		}
	}
	return out
}

// loginData takes the address from Secret Manager too, and not from Facts, so that a restore renews it together with
// the password.
func loginData(e *estate.Estate, u estate.DatabaseUser) map[string]any {
	read := func(key string) string {
		if e.Secrets.Read != nil {
			if value, known := e.Secrets.Read(u.ValueName(key)); known {
				return value
			}
		}
		return "known-when-it-exists" // an add-on is not applied without its secrets
	}
	data := map[string]any{"PGHOST": read("host"), "PGPORT": read("port"), "PGUSER": u.Name,
		"PGPASSWORD": read("password"), "PGSSLMODE": "require", "DATABASE_CA_CERT": read(estate.LoginCertificate)}
	databases := e.Services.Postgres.Databases
	if len(databases) > 1 {
		databases = slices.Collect(maps.Keys(blueprint.Privileges(u, databases)))
	}
	if len(databases) == 1 {
		at := url.URL{Scheme: "postgresql", User: url.UserPassword(u.Name, read("password")),
			Host: net.JoinHostPort(read("host"), read("port")), Path: databases[0], RawQuery: "sslmode=require"}
		data["PGDATABASE"] = databases[0]
		data["DATABASE_URL"] = at.String()
	}
	return data
}
