package session

import (
	"maps"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// keepCustomRights takes rights that were changed with SQL out of the plan. A permission covers every table, so setting
// it again could open a table that was closed with REVOKE. Only up does that, and only if the file names a permission.
func (v *Survey) keepCustomRights() {
	for _, step := range v.Graph.Steps {
		want, isUser := step.Spec.(blueprint.PostgresUser)
		if !isUser {
			continue
		}
		have, _ := v.Live.Steps[step.ID].Spec.(blueprint.PostgresUser)

		inFile := want.Privileges
		want.Privileges = map[string]string{}
		for _, database := range slices.Sorted(maps.Keys(inFile)) {
			permission := v.Request.permission(inFile[database], have.Privileges[database])
			if permission != "" {
				want.Privileges[database] = permission
			}

			changedBySQL := permission == estate.CustomRights && inFile[database] != permission
			if changedBySQL || permission == "" {
				v.Live.Pending = append(v.Live.Pending, customRightsLine(step.Name, database, inFile[database]))
			}
		}

		step.Spec = want
		v.Graph.Replace(step)
	}
}

// permission returns the permission that a user should have after the run; empty for none.
func (r Request) permission(inFile, reported string) string {
	leftToSQL := inFile == estate.CustomRights
	switch {
	case leftToSQL && reported == "" && r.SetsPermissions:
		return "readonly" // Scaleway has no other way to let a user connect
	case leftToSQL:
		return reported
	case reported == estate.CustomRights && !r.SetsPermissions:
		return reported
	}
	return inFile
}

// customRightsLine says what the next up does about a user whose rights differ from the file.
func customRightsLine(user, database, inFile string) string {
	if inFile == estate.CustomRights {
		return advice.Sayf("the user %s cannot connect to %s; `%s` gives it readonly for every table, so repeat your "+
			"REVOKE afterwards", user, database, advice.Up()).Text
	}
	return advice.Sayf("the user %s has custom rights in %s, as after a new table or a REVOKE; `%s` gives it %s for "+
		"every table%s", user, database, advice.Up(), inFile, howToKeep(inFile)).Text
}

// howToKeep returns the way to keep rights that SQL has changed. The owner of the tables needs its permission.
func howToKeep(permission string) string {
	if permission == "all" {
		return ""
	}
	return "; to keep your own GRANT and REVOKE, write custom in its privileges"
}

// customRightsNotes names the users whose rights came from SQL, and who get a permission for every table.
func customRightsNotes(e *estate.Estate, p plan.Plan, live plan.Live) (notes []string) {
	for _, a := range p.Actions {
		want, _ := a.Step.Spec.(blueprint.PostgresUser)
		have, _ := live.Steps[a.Step.ID].Spec.(blueprint.PostgresUser)
		for _, database := range slices.Sorted(maps.Keys(want.Privileges)) {
			permission := want.Privileges[database]
			if permission == have.Privileges[database] {
				continue
			}

			switch {
			case have.Privileges[database] == estate.CustomRights:
				notes = append(notes, "the user "+a.Step.Name+" has custom rights in "+database+", and gets the permission "+
					permission+" for every table"+howToKeep(permission))
			case leavesToSQL(e, a.Step.Name, database):
				notes = append(notes, "the user "+a.Step.Name+" needs the permission readonly to connect to "+database+
					", and so can read the tables that exist now; REVOKE what it must not read")
			}
		}
	}
	return notes
}

// leavesToSQL reports whether the file gives a user custom rights in a database.
func leavesToSQL(e *estate.Estate, user, database string) bool {
	return slices.ContainsFunc(e.Services.Postgres.Users, func(u estate.DatabaseUser) bool {
		return u.Name == user && u.Privileges[database] == estate.CustomRights
	})
}
