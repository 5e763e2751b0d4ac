// Package twin has the parts of a rehearsal on a copy of the live cluster: it finds the file that was applied last,
// and judges what a change does to the workloads. It changes only the cluster whose client it is given.
package twin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/team"
)

// Base is the environment before the change.
type Base struct {
	Estate *estate.Estate
	From   string // where it was found, such as "commit 1a2b3c4"
}

// Search looks for the base of an environment.
type Search struct {
	Present *estate.Estate
	Applied team.Revision // empty if the bucket does not remember
	Scratch string        // a folder that it may create; the files of a base from git stay there
}

const nameBase = "name it with --base, which takes a commit or a copy of the environment"

// Named reads the base that the user gives as a path or as a revision of git.
func (s Search) Named(ctx context.Context, name string) (b Base, err error) {
	if _, missing := os.Stat(name); missing == nil {
		b.From = name
		b.Estate, err = estate.Load(name)
	} else {
		b, err = s.atRevision(ctx, name)
	}
	if err != nil {
		return b, err
	}
	if b.Estate.Name != s.Present.Name || b.Estate.Scaleway.Project != s.Present.Scaleway.Project {
		return b, outcome.Refuse("--base names another estate",
			fmt.Sprintf("%s describes %s in the project %s", b.From, b.Estate.Name, b.Estate.Scaleway.Project),
			"name the environment of "+s.Present.Name+" as it was before your change")
	}
	return b, nil
}

func (s Search) atRevision(ctx context.Context, revision string) (Base, error) {
	var commit string
	repo, err := openRepository(ctx, s.Present.File, s.Scratch)
	if err == nil {
		commit, err = repo.resolve(ctx, revision)
	}
	if err != nil {
		return Base{}, outcome.Refuse("--base "+revision+" is no folder, file or commit", err.Error(),
			"name a commit or a copy of the environment from before your change")
	}
	e, err := repo.load(ctx, commit)
	if err != nil {
		return Base{}, outcome.Refuse("cannot read the environment in commit "+commit, err.Error(),
			"name another commit, or a copy of the environment that has all its files")
	}
	return Base{e, "commit " + commit}, nil
}

// Find looks for the revision that was applied last, in the present files and in git.
func (s Search) Find(ctx context.Context) (Base, error) {
	const what = "cannot find the file as it was last applied"
	present := team.RevisionOf(s.Present)
	unchanged := Base{s.Present, "the present files"}
	switch {
	case s.Applied.File == "":
		return Base{}, outcome.Refuse(what, "the estate's bucket does not remember it", nameBase)
	case s.Applied == present:
		return unchanged, nil
	}
	var found map[team.Revision]string
	repo, err := openRepository(ctx, s.Present.File, s.Scratch)
	if err == nil {
		found, err = s.matchingCommits(ctx, repo)
	}
	if err != nil {
		return Base{}, outcome.Refuse(what, err.Error(), nameBase).Because(ctx.Err())
	}
	if s.Applied.Matches(present) && len(found) > 0 && found[present] == "" {
		found[present] = unchanged.From
	}
	places := slices.Sorted(maps.Values(found))
	switch len(places) {
	case 0:
		return Base{}, outcome.Refuse(what, "no recent commit has it together with the files that it named; "+
			"it may not be committed, or this clone lacks the commit", "fetch the commit, or "+nameBase)
	case 1:
		return s.atRevision(ctx, places[0])
	}
	return Base{}, outcome.Refuse(what, "an older bastide applied it, and did not note the files that it names. "+
		"Those differ between "+strings.Join(places, ", "), nameBase)
}

// matchingCommits finds the newest commit of each revision that may have been applied.
func (s Search) matchingCommits(ctx context.Context, repo *repository) (map[team.Revision]string, error) {
	commits, err := repo.commitsOf(ctx, s.Present)
	found := map[team.Revision]string{}
	for _, commit := range commits {
		e, err := repo.load(ctx, commit)
		if errors.As(err, new(estate.Problems)) {
			continue // such a file was not applied
		} else if err != nil {
			return nil, err
		}
		if revision := team.RevisionOf(e); s.Applied.Matches(revision) && found[revision] == "" {
			found[revision] = commit
		}
		if found[s.Applied] != "" || len(found) > 1 {
			break
		}
	}
	return found, err
}
