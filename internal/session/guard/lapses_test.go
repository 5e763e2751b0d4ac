package guard

import (
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/scaleway/identity"
)

func TestOnlyWiderAccessIsALapse(t *testing.T) {
	full := identity.Grants{"ObjectStorageFullAccess"}
	admin := identity.Principal{ID: "1", Name: "admin", Grants: full}
	colleague := identity.Principal{ID: "2", Name: "colleague", Grants: full}
	app := identity.Principal{ID: "3", Name: "app", Application: true, Grants: full}
	job := identity.Principal{ID: "4", Name: "job", Application: true, Grants: identity.Grants{"ObjectStorageObjectsWrite"}}
	left := identity.Principal{ID: "5", Name: "left", Grants: full}
	trustedJob := job
	trustedJob.Grants = full

	policyOf := func(allowed ...identity.Principal) policy { return newPolicy("bucket", &estate.Estate{}, allowed) }
	everybody := policyOf(admin)
	everybody.Statement[0].Principal.SCW = stringList{"*"}

	for name, want := range map[string]struct {
		have  policy
		names []string
	}{
		"it is as wanted":            {policyOf(admin, colleague, job), nil},
		"a colleague is new":         {policyOf(admin, job), nil},
		"a user was deleted":         {policyOf(admin, colleague, job, left), nil},
		"the application was let in": {policyOf(admin, colleague, job, app), []string{"app"}},
		"the job gets everything":    {policyOf(admin, colleague, trustedJob), []string{"job"}},
		"everybody was let in":       {everybody, []string{"app", "job"}},
	} {
		got := want.have.widerFor([]identity.Principal{admin, colleague, app, job}, policyOf(admin, colleague, job))
		if !slices.Equal(got, want.names) {
			t.Errorf("%s: %v, want %v", name, got, want.names)
		}
	}
}
