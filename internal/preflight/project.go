package preflight

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
	"bastide/internal/scaleway"
)

// Project is the project of an estate, as a person should see it before anything goes into it.
type Project struct {
	scaleway.ProjectContents
	ID, Name string
	Default  bool  // of its organization
	Unread   error // why Name and Default are not known
}

// ReadProject reads the estate's project. It gives up after some seconds, because nothing depends on the answer.
func ReadProject(ctx context.Context, c *scaleway.Cloud) Project {
	ctx, cancel := context.WithTimeout(ctx, elsewherePatience)
	defer cancel()

	p := Project{ID: c.Project}
	var reading sync.WaitGroup
	reading.Go(func() { p.ProjectContents = scaleway.ReadProjectContents(ctx, c) })
	p.Name, p.Default, p.Unread = c.Identity().DescribeProject(ctx)
	reading.Wait()
	return p
}

// String names the project.
func (p Project) String() string {
	if p.Name == "" {
		return "the project " + p.ID
	}
	return fmt.Sprintf("the project %q (%s)", p.Name, p.ID)
}

// Problems warns of a project that the estate would share. Once it has servers there, only a rebuild moves it.
func (p Project) Problems() List {
	var reasons []string
	if p.Default {
		reasons = append(reasons, "is your organization's default project")
	}
	if len(p.Foreign) > 0 {
		reasons = append(reasons, "already contains "+words.FirstFew(p.Foreign, 3))
	}
	if len(reasons) == 0 || p.HasEstate {
		return nil
	}

	return warn(p.String()+" "+strings.Join(reasons, ", and "),
		"the estate's API keys can delete servers and data in the whole project, and moving later takes a rebuild",
		advice.Sayf("create a project for this estate alone with `%s`, and write its ID into scaleway.project",
			advice.Command{"scw", "account", "project", "create", "name=NAME"})).causedBy(problem.SharedProject)
}

func checkProject(ctx context.Context, in Input) List {
	if !in.First {
		return nil
	}
	return ReadProject(ctx, in.Cloud).problemsOfPlan()
}

// problemsOfPlan is Problems, but also warns if a failed listing may hide that the project is shared.
func (p Project) problemsOfPlan() List {
	if found := p.Problems(); len(found) > 0 || p.HasEstate || p.Unlisted == nil {
		return found
	}
	return warn("could not check that "+p.String()+" contains nothing of others", p.Unlisted.Error(),
		"run the command again, because the estate's API keys can delete servers and data in the whole project")
}
