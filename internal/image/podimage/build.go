// Package podimage makes the image of the pod that runs maintain: it finds bastide's Linux binary, packs it, and
// keeps it in the estate's registry namespace.
package podimage

import (
	"cmp"
	"debug/buildinfo"
	"regexp"
	"runtime/debug"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/version"
)

// Build says from which source a binary was built. It is comparable, and its zero value is an unknown build.
type Build struct {
	version   string
	commit    string
	committed int64 // Unix time; 0 for a build outside a Git clone
}

const unknown = "unknown"

// Own is the build of this program. The version may begin with "bastide/", as in the user agent.
func Own(version string) Build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return stamped(strings.TrimPrefix(version, "bastide/"), info)
}

// BuildOf is the build of a file that Find has returned.
func BuildOf(path string, own Build) Build {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return Build{}
	}
	// Go does not record the version that the linker was given, but derives one from the commit.
	if b := stamped(info.Main.Version, info); b.commit != own.commit {
		return b
	}
	return own
}

func stamped(version string, info *debug.BuildInfo) Build {
	commit := setting(info, "vcs.revision")
	return newBuild(version, commit[:min(len(commit), 12)], setting(info, "vcs.time"))
}

func setting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

func newBuild(version, commit, committed string) Build {
	var b Build
	if version != unknown && version != "(devel)" {
		b.version = version
	}
	if at, err := time.Parse(time.RFC3339, committed); err == nil && commit != "" {
		b.commit = commit
		b.committed = at.Unix()
	}
	return b
}

// String is for people and for ParseBuild, such as "v1.2.0 (96b416f40a2e, 2026-12-29T20:12:53Z)". It is stored.
func (b Build) String() string {
	text := cmp.Or(b.version, unknown)
	if b.commit == "" {
		return text
	}
	return text + " (" + b.commit + ", " + time.Unix(b.committed, 0).UTC().Format(time.RFC3339) + ")"
}

// ParseBuild reads what String has written. Any other text is a build of unknown age.
func ParseBuild(text string) Build {
	at := strings.LastIndex(text, " (")
	commit, committed, found := strings.Cut(text[at+1:], ", ")
	if at < 0 || !found {
		return newBuild(text, "", "")
	}
	return newBuild(text[:at], strings.TrimPrefix(commit, "("), strings.TrimSuffix(committed, ")"))
}

// Newer says whether b may replace another build. It never holds both ways. The later commit is newer, and where
// commits do not decide, the higher release. A build with neither is older than all others.
func (b Build) Newer(than Build) bool {
	mine := b.release()
	theirs := than.release()
	switch {
	case b.committed != 0 && than.committed != 0 && b.committed != than.committed:
		return b.committed > than.committed
	case than.committed == 0 && theirs == nil:
		return b.committed != 0 || mine != nil
	}
	return mine != nil && theirs != nil && mine.GreaterThan(theirs)
}

// afterTag is what git describe appends to a tag.
var afterTag = regexp.MustCompile(`(-\d+-g[0-9a-f]+)?(-dirty)?$`)

// release is the last release that the build contains, or nil. Many builds share a development version, so that
// does not count.
func (b Build) release() *version.Version {
	v, err := version.ParseSemantic(afterTag.ReplaceAllString(b.version, ""))
	if err != nil || v.PreRelease() == "dev" {
		return nil
	}
	return v
}
