package cli

import (
	"runtime/debug"
	"testing"
)

func TestDevelopmentVersionNamesTheCommit(t *testing.T) {
	commit := debug.BuildSetting{Key: "vcs.revision", Value: "232bce80aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}
	for want, settings := range map[string][]debug.BuildSetting{
		"-dev":                {{Key: "vcs.modified", Value: "true"}},
		"-dev+232bce80":       {commit, {Key: "vcs.modified", Value: "false"}},
		"-dev+232bce80-dirty": {commit, {Key: "vcs.modified", Value: "true"}},
	} {
		if got := developmentVersion(settings); got != nextVersion+want {
			t.Errorf("the version is %s, want %s", got, nextVersion+want)
		}
	}
}
