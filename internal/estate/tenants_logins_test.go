package estate

import (
	"strings"
	"testing"
)

func TestLoginsInAFileWithTenants(t *testing.T) {
	for _, c := range []struct{ databases, users, want string }{
		{"", "{name: app}, {name: acme}", ""},
		{"app", "{name: app, namespaces: [acme]}", ""},
		{"app, acme", "{name: app}", "users[0].privileges: is missing"},
		{"app, acme", "{name: app}", "`privileges: {app: all, acme: all}`"},
		{"app", "{name: app, privileges: {app: all}}, {name: acme}", "users[1].privileges: is missing"},
		{"app, acme", "{name: app, privileges: {app: all, acme: all}}, {name: acme, privileges: {}}", ""},
		{"app", "{name: app, admin: true, namespaces: [platform]}", ""},
		{"app", "{name: app, admin: true, namespaces: [platform, acme]}", "users[0].namespaces[1]: gives the tenant acme"},
	} {
		services := "{postgres: {type: DB-DEV-S, databases: [" + c.databases + "], users: [" + c.users + "]}}"
		e := validTenants(t, "namespaces: [{name: acme}]", "services", services)
		if got := e.OpenLogins().Error(); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", services, got, c.want)
		}
		if open := exampleWith(t, "minimal", "services", services).OpenLogins(); len(open) > 0 {
			t.Errorf("%s without tenants: %v", services, open)
		}
	}
}
