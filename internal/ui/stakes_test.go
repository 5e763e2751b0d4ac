package ui

import (
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestTheSummaryNamesStaleWorkloadsAndRecordsThatGo(t *testing.T) {
	p := plan.Plan{Actions: []plan.Action{
		{Step: blueprint.Step{Kind: blueprint.KindAddOn, Name: "site"}, Op: plan.Update, Stale: []string{"Deployment web/site"}},
	}}
	planSays(t, Options{}, p, "to restart: Deployment web/site", "!nothing reboots")
	planSays(t, Options{JSON: true}, p, `"toRestart":["Deployment web/site"]`)
	p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{Kind: blueprint.KindDNSRecord, Name: "a.example.org"}, Op: plan.Delete})
	planSays(t, Options{Markdown: true}, p, "Deployment web/site", "deletes DNS records", "- a.example.org")
}
