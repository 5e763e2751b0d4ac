package plan

import (
	"slices"

	"bastide/internal/plan/blueprint"
)

// UpgradesDatabase reports whether a plan gives the database a newer engine.
func (p Plan) UpgradesDatabase() bool { return p.changesOfDatabase("engine") }

// MovesDatabase reports whether the database can have another address or certificate after a plan.
func (p Plan) MovesDatabase() bool { return p.UpgradesDatabase() || p.changesOfDatabase("network") }

func (p Plan) changesOfDatabase(attribute string) bool {
	return slices.ContainsFunc(p.Having(Update), func(a Action) bool {
		return a.Step.Kind == blueprint.KindPostgres &&
			slices.ContainsFunc(a.Changes, func(c Change) bool { return c.Attribute == attribute })
	})
}
