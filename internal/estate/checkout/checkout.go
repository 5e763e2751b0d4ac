// Package checkout says whether an environment's folder outlasts the command, and which commit and CI job it is from.
//
// A CI runner is thrown away with all that it has written. So in a temporary checkout, bastide changes no file that
// belongs in git.
package checkout

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Variable overrides what bastide assumes about the checkout.
const Variable = "BASTIDE_CHECKOUT"

// IsTemporary reports whether the checkout of an estate's file is thrown away. approved says that the command has
// --approved, which only a pipeline needs.
func IsTemporary(getenv func(string) string, file string, approved bool) (bool, error) {
	switch value := getenv(Variable); value {
	case "kept", "temporary":
		return value == "temporary", nil
	case "":
	default:
		return false, outcome.Refuse(Variable+" is "+strconv.Quote(value), "it says whether the job commits what it writes",
			"set it to kept or temporary, or leave it out")
	}
	if ci := getenv("CI"); approved || ci == "" || ci == "false" {
		return approved, nil
	}
	// A runner may lack git, or git may refuse another user's repository. Its own variables then have to do.
	if dir := filepath.Dir(file); git(dir, "rev-parse", "--git-dir") != "" {
		return git(dir, "ls-files", "--", ":(literal)"+filepath.Base(file)) != "", nil
	}
	whole, err := filepath.Abs(file)
	workspace := cmp.Or(getenv("GITHUB_WORKSPACE"), getenv("CI_PROJECT_DIR"))
	return workspace != "" && strings.HasPrefix(whole, filepath.Clean(workspace)+string(filepath.Separator)), err
}

// Refusal is the error of a command that would change a file of a temporary checkout.
func Refusal(file string, do advice.Advice) error {
	return outcome.Refuse(file+" was not changed", "this checkout is temporary, so the change would be lost",
		do.And(advice.Say("if this job commits its changes, set "+Variable+"=kept")))
}

// Origin is what a run claims about its files and its job. Each field may be empty.
type Origin struct {
	Commit   string `json:"commit,omitempty"`
	Modified bool   `json:"modified,omitempty"` // the checkout has changes that the commit lacks
	Actor    string `json:"actor,omitempty"`    // who started the CI job, which need not be who approved it
	Run      string `json:"run,omitempty"`      // the URL of the CI run
}

// OriginOf asks git about a folder, and reads the variables of GitHub and GitLab.
func OriginOf(getenv func(string) string, dir string) Origin {
	o := Origin{Commit: git(dir, "rev-parse", "--verify", "--quiet", "HEAD"), Run: getenv("CI_JOB_URL"),
		Actor: cmp.Or(getenv("GITHUB_TRIGGERING_ACTOR"), getenv("GITHUB_ACTOR"), getenv("GITLAB_USER_LOGIN"))}
	if o.Commit != "" {
		// Bases and charts can be anywhere in the repository, where a job also writes its own untracked files.
		o.Modified = git(dir, "status", "--porcelain", "--untracked-files=no")+git(dir, "status", "--porcelain", ".") != ""
	}
	o.Commit = cmp.Or(o.Commit, getenv("GITHUB_SHA"), getenv("CI_COMMIT_SHA"))
	if id := getenv("GITHUB_RUN_ID"); id != "" {
		o.Run = getenv("GITHUB_SERVER_URL") + "/" + getenv("GITHUB_REPOSITORY") + "/actions/runs/" + id
	}
	return o
}

// git returns the output of a command, or "" if git is missing or the folder is in no repository.
func git(dir string, args ...string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	options := []string{"-C", dir, "--no-optional-locks", "-c", "core.fsmonitor=false"}
	cmd := exec.CommandContext(ctx, "git", append(options, args...)...)
	// In a hook of git, these variables would make dir the root of the repository.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "GIT_DIR=") || strings.HasPrefix(v, "GIT_WORK_TREE=")
	})
	out, _ := cmd.Output()
	return strings.TrimSpace(string(out))
}
