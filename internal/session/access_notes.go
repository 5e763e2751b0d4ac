package session

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// These notes of a plan say who has more access afterwards than its steps show.

// lostZoneNotes returns notes on what the old nodes of a lost zone can still do, if the plan might create their
// successors.
func lostZoneNotes(p plan.Plan, e *estate.Estate) []string {
	creates := func(a plan.Action) bool {
		return a.Op == plan.Create && slices.Contains(blueprint.Servers, a.Step.Kind)
	}
	if len(e.Scaleway.LostZones) == 0 || !slices.ContainsFunc(p.Actions, creates) {
		return nil
	}

	targets := "services on the internet"
	if e.Services.Postgres != nil {
		targets = "the managed database and to " + targets
	}

	notes := []string{advice.Sayf("pods that still run in %s can write to %s; run `%s` as soon as the zone answers, "+
		"to delete this estate's old nodes", strings.Join(e.Scaleway.LostZones, ", "), targets, advice.Up()).Text}
	if e.Public() {
		notes = append(notes, "a file without scaleway.lostZones can let the old nodes in again, and bastide does not "+
			"refuse it; commit this file now, and update every checkout")
	}
	return notes
}

// callerNotes warns of those who share the caller's address, if the plan creates a node that they can reach. It does
// not name the address, so that all callers get the same plan.
func callerNotes(p plan.Plan, e *estate.Estate) []string {
	creates := func(a plan.Action) bool {
		return a.Op == plan.Create && slices.Contains(blueprint.Servers, a.Step.Kind)
	}
	if !e.Admin.AdmitCaller || !e.Public() || !slices.ContainsFunc(p.Actions, creates) {
		return nil
	}
	return []string{"a new node requires no login until it is configured, so anybody who shares the address of a " +
		"running command could configure it first; avoid networks that you share with strangers"}
}
