package main

import (
	"fmt"
	"log"
	"os"
	"regexp"
	"slices"
	"strings"
)

// candidate is the history of the commit that is to be released.
type candidate struct {
	previous string   // the tag or the commit of the previous release; empty before the first
	commits  []string // those since that release
}

// readCandidate returns the history of HEAD since the newest tagged release. Without one, it uses the newest
// release in the changelog.
func readCandidate() (c candidate, err error) {
	c.previous, err = newestTag()
	if err == nil && c.previous == "" {
		c.previous, err = newestListedRelease()
	}
	if err != nil {
		return c, err
	}

	revisions := "HEAD"
	if c.previous != "" {
		revisions = c.previous + "..HEAD"
	}

	commits, err := output("git", "rev-list", revisions, "--")
	if err != nil {
		return c, err
	}
	c.commits = strings.Fields(commits)

	return c, nil
}

// newestTag returns the highest release tag before HEAD, or nothing. A pre-release such as v1.2.0-rc.1 does not count.
func newestTag() (string, error) {
	tags, err := output("git", "tag", "--merged", "HEAD", "--no-contains", "HEAD",
		"--sort=-version:refname", "--list", "v[0-9]*")
	if err != nil {
		return "", err
	}

	for tag := range strings.FieldsSeq(tags) {
		if version, _, _ := strings.Cut(tag, "+"); !strings.Contains(version, "-") {
			return tag, nil
		}
	}

	return "", nil
}

const changelogFile = "CHANGELOG.md"

// releaseHeading matches the changelog's heading of a release. The newest one comes first.
var releaseHeading = regexp.MustCompile(`(?m)^## \S+ \(commit ([0-9a-f]+)\)$`)

// newestListedRelease returns the commit of the changelog's newest release, or nothing.
func newestListedRelease() (string, error) {
	text, err := os.ReadFile(changelogFile)
	if err != nil {
		return "", err
	}
	heading := releaseHeading.FindSubmatch(text)
	if heading == nil {
		return "", nil
	}

	commit := string(heading[1])
	if _, err := output("git", "rev-parse", "--verify", commit+"^{commit}"); err != nil {
		return "", fmt.Errorf("%s names the release %s, which git cannot read. "+
			"In a shallow clone, run `git fetch --unshallow`: %w", changelogFile, commit, err)
	}

	return commit, nil
}

// obstacle says why a test stops the release, or returns nothing. No test may have failed, and each scene needs a pass.
func (c candidate) obstacle(all results, t test) string {
	now := all.standing(t)
	tested := all[t.id].commit
	isRecent := slices.ContainsFunc(c.commits, func(commit string) bool { return strings.HasPrefix(commit, tested) })

	switch {
	case now == standing(failed):
		return string(now)
	case !t.isScene():
		return ""
	case now != standing(passed):
		return string(now)
	case isRecent:
		return ""
	case c.previous == "":
		return "passed only at " + tested + ", which is not in this history"
	}

	return "has not passed since " + c.previous
}

// isScene reports whether a test plays a script on simulated nodes, or on real ones if the script needs those.
func (t test) isScene() bool {
	if t.needsRealNodes {
		return t.Part == realNodes
	}

	player, _, _ := strings.Cut(t.Name, "/")

	return t.Part == scenes && (player == "TestScenes" || player == "TestLongScenes")
}

// checkRelease prints the summary and the tests that stop a release of HEAD. It returns an error if there are any.
func (r record) checkRelease(out *log.Logger, tests []test) error {
	if err := r.summarise(out, tests); err != nil {
		return err
	}

	all, err := r.read()
	if err != nil {
		return err
	}
	c, err := readCandidate()
	if err != nil {
		return err
	}

	obstacles := 0
	for _, t := range tests {
		if why := c.obstacle(all, t); why != "" {
			out.Printf("stops the release: %s (%s)", t, why)
			obstacles++
		}
	}
	if obstacles > 0 {
		return fmt.Errorf("this commit is not ready for a release, because of %d of the soak tier's tests. "+
			"Fix any failure, play them with `make soak COMMIT=HEAD`, and commit %s", obstacles, recordFile)
	}

	out.Print("no test has failed, and every scene has passed since the previous release")

	return nil
}
