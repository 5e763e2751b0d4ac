package talos

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
)

// sources lists the Go files of the folders that match some patterns.
func sources(t *testing.T, folders ...string) (all []string) {
	for _, folder := range folders {
		files, err := filepath.Glob(folder + "/*.go")
		if err != nil || len(files) == 0 {
			t.Fatalf("%s has %d files, %v", folder, len(files), err)
		}
		all = append(all, files...)
	}
	return all
}

// Behind the door talosctl acts on all control plane nodes unless it gets their names:
// a command to paste that restarts a node must not restart all of them.
func TestEachCommandNamesItsNode(t *testing.T) {
	files := sources(t, ".", "reach", "etcd", "health", "rekey", "logs")
	command := regexp.MustCompile(`[\x60"]talosctl [a-z][^"\x60]*|-- talosctl [^"\x60]*|advice\.Talosctl\(.*`)
	found := 0
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range command.FindAllString(string(text), -1) {
			found++
			if !strings.Contains(c, " -n ") && !strings.Contains(c, `"-n"`) {
				t.Errorf("%s: %s names no node", file, c)
			}
		}
	}
	if found == 0 {
		t.Error("no command was found: the pattern is wrong")
	}
}

// A user can paste all commands of a list at once. A bare reboot of each control plane node ends etcd;
// bastide's own commands ask it first.
func TestAdviceGoesThroughBastide(t *testing.T) {
	files := sources(t, "../*", "reach", "etcd", "health", "rekey", "logs", "../scaleway/*")
	bare := regexp.MustCompile(`talosctl( -n \S+)? reboot|(?i:talosctl|throughDoor)\([^)]*"reboot"\)|` +
		`kubectl (un)?cordon |Kubectl\("(un)?cordon"`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if c := bare.Find(text); c != nil && !strings.HasSuffix(file, "_test.go") {
			t.Errorf("%s: %s: there is a command of `bastide node` for that", file, c)
		}
	}
}

// up does not continue an upgrade, so the checks that both share advise the command whose step is running.
func TestSharedChecksAdviseTheCommandThatContinues(t *testing.T) {
	c := &Cluster{}
	advised := func() advice.Command {
		failure, _ := errors.AsType[*outcome.Error](c.notBack(estate.Node{}, config.WithReboot, health.Ailment{Part: "kubelet"}))
		return failure.Do.Command
	}
	end := c.Reach.BeginUpgradeStep()
	if got := advised(); !got.Is("bastide", "upgrade", advice.Env) {
		t.Errorf("during an upgrade: %s", got)
	}
	end()
	if got := advised(); !got.Is(advice.Up()...) {
		t.Errorf("after the upgrade: %s", got)
	}
}
