package cli

import "runtime/debug"

// nextVersion is that of the changelog's first section. tools/release/build.sh reads this line too.
const nextVersion = "0.9.0"

// Version is the version of this build. The linker sets it to the tag of a release.
var Version string

func init() {
	if Version != "" {
		return
	}

	var settings []debug.BuildSetting
	if info, ok := debug.ReadBuildInfo(); ok {
		settings = info.Settings
	}
	Version = developmentVersion(settings)
}

// developmentVersion names the commit if Go has recorded it, so that journals and reports tell two builds apart.
func developmentVersion(settings []debug.BuildSetting) string {
	var commit, dirty string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			commit = "+" + s.Value[:min(len(s.Value), 8)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}

	if commit == "" {
		return nextVersion + "-dev"
	}
	return nextVersion + "-dev" + commit + dirty
}
