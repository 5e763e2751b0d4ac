package operation

import (
	"context"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
)

// ShowProject names the estate's project, and warns if the estate would share it. It is for commands that also work
// without Scaleway, so it says nothing without an API key, and no failure stops it.
func ShowProject(ctx context.Context, e *estate.Estate, userAgent string, notice func(string)) {
	if e.Scaleway.Project == estate.PlaceholderProject {
		return
	}

	o := api.Options{Estate: e, UserAgent: userAgent, Decorators: []api.Decorator{api.ReadOnly()}}
	cloud, _, err := scaleway.New(ctx, o)
	if err != nil {
		return
	}

	project := preflight.ReadProject(ctx, cloud)
	if project.Unread != nil {
		why, _ := outcome.Explain(project.Unread)
		notice("check that " + e.Name + " has the right project; bastide " + why)
	} else {
		notice(e.Name + " uses " + project.String())
	}

	for _, warning := range project.Problems().Warnings(false) {
		notice(warning)
	}
}

// projectName returns the project's name for the plan of an estate without servers. An API key for plans might not be
// allowed to read it, and the plan then shows only the ID.
func projectName(ctx context.Context, v *session.Survey) string {
	if v.Inventory.HasServers() {
		return ""
	}

	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	name, _, _ := v.Cloud.Identity().DescribeProject(ctx)
	return name
}
