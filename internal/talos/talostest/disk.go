package talostest

import (
	"regexp"
	"testing"
)

var installDisk = regexp.MustCompile(`(?m)^ +diskSelector:\n +size: .*\n`)

// WithoutDisk is a configuration as the first release wrote it for Instances: it names no disk to install to.
func WithoutDisk(t testing.TB, text []byte) []byte {
	t.Helper()
	if !installDisk.Match(text) {
		t.Fatal("the configuration selects no disk to install to")
	}
	return installDisk.ReplaceAll(text, nil)
}
