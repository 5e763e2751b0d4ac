package estate

import (
	"slices"
	"strings"
)

// OpenLogins returns the database users with which a tenant could open more than the file names. validate, plan and up
// refuse such a file. It still loads, because an estate that runs with it has to be repaired and restored.
func (e *Estate) OpenLogins() Problems { return e.unmet[LoginsName] }

// validateTenantLogins finds the OpenLogins. It demands privileges of every user, because a password can also reach a
// tenant through secrets.values or by hand, and because the file need not list every tenant.
func validateTenantLogins(s *source, e *Estate) {
	p := e.Services.Postgres
	if e.Tenants == nil || p == nil {
		return
	}
	shared := len(p.Databases) > 1 || (len(p.Databases) == 1 && len(p.Users) > 1)

	deferProblems(s, e, LoginsName, func() {
		for i, u := range p.Users {
			at := indexed("services.postgres.users", i)
			if shared && u.Privileges == nil {
				s.refuse(at+".privileges", "is missing",
					"so "+u.Name+" opens every database, also for a tenant who has its password",
					"write `privileges: {"+strings.Join(p.Databases, ": all, ")+": all}` to keep its present rights, "+
						"and leave out the databases that it does not need")
			}
			for j, namespace := range u.Namespaces {
				if u.Admin && slices.ContainsFunc(e.Tenants.Namespaces, func(t Tenant) bool { return t.Name == namespace }) {
					s.refuse(indexed(at+".namespaces", j), "gives the tenant "+namespace+" the login of an admin",
						"an admin can create databases and users, and may be able to take over other users",
						"remove `admin: true` from "+u.Name+", or give the tenant a user of its own")
				}
			}
		}
	})
}
