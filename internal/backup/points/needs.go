package points

import (
	"context"
	"slices"

	"bastide/internal/backup/catalog"
	"bastide/internal/backup/dumps"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// Needs has the IDs of the points that need something which has left the file, by its name.
type Needs struct {
	Databases map[string][]string
	Users     map[string][]string // these points stay usable until the user is deleted
}

// HasDatabaseLeftovers reports whether a database, its instance or one of its users has left the file.
func HasDatabaseLeftovers(strays []plan.Stray) bool {
	kinds := []blueprint.Kind{blueprint.KindPostgres, blueprint.KindPostgresDatabase, blueprint.KindPostgresUser}
	return slices.ContainsFunc(strays, func(s plan.Stray) bool { return slices.Contains(kinds, s.Kind) })
}

// Needs finds the points that do not fit the file, or would not fit after the deletion of the leftovers.
func (l List) Needs(ctx context.Context, s *session.Session, strays []plan.Stray) Needs {
	n := Needs{Databases: map[string][]string{}, Users: map[string][]string{}}
	if !HasDatabaseLeftovers(strays) {
		return n
	}

	databases := dumps.New(ctx, s, nil, nil) // Fit makes no call
	isLeftover := func(user string) bool {
		return slices.ContainsFunc(strays, func(s plan.Stray) bool {
			return s.Kind == blueprint.KindPostgresUser && s.Name == user
		})
	}

	for _, p := range l {
		for _, db := range p.Databases {
			misfit := databases.Fit(dumps.Dump{PointDatabase: db}, isLeftover)
			if misfit.Database {
				n.Databases[db.Name] = append(n.Databases[db.Name], p.ID)
			}
			for _, user := range misfit.Users {
				n.Users[user] = append(n.Users[user], p.ID)
			}
		}
	}
	return n
}

// Cautions returns the warning to print with the advice to delete a user, by user name.
func (n Needs) Cautions() map[string]string {
	byUser := map[string]string{}
	for user, ids := range n.Users {
		byUser[user] = "if you delete " + user + ", these restore points load only after you create that user again: " +
			catalog.Some(ids)
	}
	return byUser
}

// AddTo returns the leftovers with those cautions.
func (n Needs) AddTo(strays []plan.Stray) []plan.Stray {
	cautions := n.Cautions()
	strays = slices.Clone(strays)
	for i, s := range strays {
		if caution := cautions[s.Name]; caution != "" && s.Kind == blueprint.KindPostgresUser {
			strays[i].Why = caution + "; " + s.Why // which ends with a command
		}
	}
	return strays
}
