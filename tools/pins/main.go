// Command pins fails if a version that bastide pins, or has in a table, is behind the tags of its upstream repository.
// Run it in the root of the repository. It needs git and the network.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/version"
)

// pin is a version that has to follow an upstream.
type pin struct {
	name, version string
	repository    string // at GitHub
	prefix        string // of its tags, before the version

	// A pin with a reason follows only its own minor version, until one after declined appears.
	declined, reason string
}

func main() {
	all, err := pins(os.DirFS("."))
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if !report(os.Stdout, "https://github.com/", all) {
		fmt.Println("Follow \"Compare the pinned versions with their advisories\" in docs/develop/releases.md.")
		os.Exit(1)
	}
}

// report prints a line for each pin, and says whether all are known to be current.
func report(w io.Writer, host string, all []pin) (current bool) {
	current = true
	for _, p := range all {
		verdict := "current"
		if p.reason != "" {
			verdict += "; held because " + p.reason
		}
		if err := p.check(host); err != nil {
			verdict = "FAILED: " + err.Error()
			current = false
		}
		_, _ = fmt.Fprintf(w, "%s %s: %s\n", p.name, p.version, verdict)
	}
	return current
}

func (p pin) check(host string) error {
	pinned, err := version.ParseSemantic(p.version)
	if err != nil {
		return err
	}
	all, err := releases(host+p.repository, p.prefix)
	if err != nil {
		return err
	}
	newest := pinned
	for _, v := range all {
		if v.GreaterThan(newest) && (minor(v).EqualTo(minor(pinned)) || !p.declines(v)) {
			newest = v
		}
	}
	if newest != pinned {
		return fmt.Errorf("%s has released %s", p.repository, newest)
	}
	return nil
}

func (p pin) declines(v *version.Version) bool {
	return p.reason != "" && !minor(v).GreaterThan(version.MustParseMajorMinor(p.declined))
}

func minor(v *version.Version) *version.Version { return version.MajorMinor(v.Major(), v.Minor()) }

// releases are the versions in a repository's tags, without pre-releases.
func releases(repository, prefix string) (all []*version.Version, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "git", "ls-remote", "--tags", "--refs", repository)
	cmd.Env = append(os.Environ(), "GIT_TERMINAL_PROMPT=0")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("could not list the tags of %s: %w", repository, err)
	}
	for field := range strings.FieldsSeq(string(out)) {
		_, tag, _ := strings.Cut(field, "refs/tags/"+prefix)
		if v, err := version.ParseSemantic(tag); err == nil && v.PreRelease() == "" {
			all = append(all, v)
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no release with a tag that starts with %q", repository, prefix)
	}
	return all, nil
}
