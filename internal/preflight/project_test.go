package preflight

import (
	"errors"
	"net/http"
	"testing"

	"bastide/internal/scaleway"
)

func TestASharedProjectWarnsUntilTheEstateIsInIt(t *testing.T) {
	containing := func(names ...string) Project {
		return Project{ID: "id", ProjectContents: scaleway.ProjectContents{Foreign: names}}
	}
	for name, c := range map[string]struct {
		project Project
		want    string
	}{
		"empty":    {containing(), ""},
		"default":  {Project{ID: "id", Name: "main", Default: true}, `warns: the project "main" (id) is your organization's default project:`},
		"three":    {containing("a", "b", "c"), "warns: the project id already contains a, b, c:"},
		"five":     {containing("a", "b", "c", "d", "e"), "warns: a, b, c and 2 more:"},
		"too late": {Project{Default: true, ProjectContents: scaleway.ProjectContents{HasEstate: true}}, ""},
	} {
		expectProblems(t, name, c.project.Problems(), c.want)
	}
}

func TestOnlyAFirstPlanChecksTheProject(t *testing.T) {
	r := newRegion(t)
	r.lists(serversIn(abroad), "servers", `[{"id": "id", "name": "mail", "project": "`+project+`"}]`)
	r.answers["/"] = answer{http.StatusOK, "<ListAllMyBucketsResult/>"}
	r.expect("a later plan", checkProject, "")

	r.First = true
	r.expect("a first plan", checkProject, "warns: already contains the server mail")
}

func TestAProjectThatCouldNotBeListedDoesNotCountAsEmpty(t *testing.T) {
	p := Project{ID: "id", ProjectContents: scaleway.ProjectContents{Unlisted: errors.New("no answer")}}
	expectProblems(t, "a failed listing", p.problemsOfPlan(), "warns: could not check that the project id")
}
