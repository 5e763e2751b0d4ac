package compat

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/cli"
)

const changelogFile = "../../CHANGELOG.md"

// changelog is what the changelog says about the version that follows the previous release.
type changelog struct {
	version  string
	previous string   // the commit of that release
	names    []string // what the version's section has in backquotes, without values
}

var (
	// A release's heading names its commit. The first section is that of the next version.
	nextSection = regexp.MustCompile(`(?ms)^## (\S+)(.*?)^## \S+ \(commit ([0-9a-f]+)\)$`)
	codeBlock   = regexp.MustCompile("(?s)```.*?```")
	backquoted  = regexp.MustCompile("`([^`]+)`")
)

func parseChangelog(t *testing.T, text string) changelog {
	t.Helper()
	section := nextSection.FindStringSubmatch(text)
	if section == nil {
		t.Fatalf("%s needs a section for the next version, and below it a heading such as `## 0.8.0 (commit 232bce80)`",
			changelogFile)
	}

	log := changelog{version: section[1], previous: section[3]}
	for _, quote := range backquoted.FindAllStringSubmatch(codeBlock.ReplaceAllString(section[2], ""), -1) {
		log.names = append(log.names, bareName(strings.Join(strings.Fields(quote[1]), " ")))
	}
	return log
}

// bareName drops the program's name before a command, and the value after a field or a flag.
func bareName(text string) string {
	text, _, _ = strings.Cut(text, ": ")
	text, _, _ = strings.Cut(text, "=")
	return strings.TrimPrefix(text, "bastide ")
}

// subjectIn finds the subject of a line of offers. The last form is for the lines that end with a name.
var subjectIn = regexp.MustCompile(`^(?:file without (addons)|json \S+ \.([^:]+)|route \S+ \S+ (\S+)|` +
	`(?:command|flag|file|json|metric|exit code) ([^:]+)|[^:]+: ([^,]+))`)

// subject returns the field, flag, command or name that a line of offers is about, as a user would write it.
func subject(line string) string {
	if groups := subjectIn.FindStringSubmatch(line); groups != nil {
		return bareName(strings.Join(groups[1:], ""))
	}
	return line
}

// unannounced lists the promised lines that are gone without an upgrade step, each with the name that the step needs.
// The name of a section or a command that is gone altogether also stands for its fields or flags.
func (c changelog) unannounced(promised, today offers) (silent []string) {
	remains := map[string]bool{}
	for line := range today {
		remains[subject(line)] = true
	}

	for _, line := range promised.without(today) {
		lost := subject(line)
		announces := func(name string) bool {
			rest, isBelow := strings.CutPrefix(lost, name)
			return isBelow && (rest == "" || (strings.ContainsAny(rest[:1], ".[ ") && !remains[name]))
		}
		if !slices.ContainsFunc(c.names, announces) {
			silent = append(silent, fmt.Sprintf("`%s` for %s", lost, line))
		}
	}
	return silent
}

func TestChangelogBeginsWithTheVersionOfThisBuild(t *testing.T) {
	log := parseChangelog(t, string(read(t, changelogFile)))
	if version, _, _ := strings.Cut(cli.Version, "+"); version != log.version+"-dev" {
		t.Errorf("this build is %s, but the changelog begins with %s", cli.Version, log.version)
	}
	if newest := releases[len(releases)-1]; newest.commit != log.previous {
		t.Errorf("the previous release is %s, but the newest stored files are those of %s", log.previous, newest.commit)
	}
}

func TestALineLeavesOnlyIfTheNextVersionNamesIt(t *testing.T) {
	const text = "# Changelog\n\n%s\n\n## 0.9.0 (unreleased)\n\n%s\n\n## 0.8.0 (commit 232bce80)\n\n%[1]s\n"
	today := offers{"file backup: optional": true, "command bastide restore": true}

	for _, c := range []struct{ line, enough, tooLittle string }{
		{"file backup.volumes: default false", "`backup.volumes`", "backup.volumes"},
		{"file backup.volumes: default false", "`backup.volumes: false`", "`backup`"},
		{"file backup.volumes: default false", "```\nup\n```\n`backup.volumes`", "```\nup\n```backup.volumes`up`"},
		{"file edge.hosts[].name: optional", "`edge`", "`edg`"},
		{"file without addons, public, extensions []: add-ons [cilium], keys map[]", "`addons`", "`cilium`"},
		{`flag bastide restore --hold: bool, default "false"`, "`restore\n  --hold=false`", "`bastide restore`"},
		{"command bastide node list: alias ls", "`bastide node list`", "`list`"},
		{"json status .nodes[].name: string", "`nodes[].name`", "`status`"},
		{"metric bastide_up: label estate", "`bastide_up`", "`estate`"},
		{"route api GET /sim/state", "`/sim/state`", "`GET`"},
		{"check of doctor: no-retries", "`no-retries`", "`doctor`"},
		{"tag: bastide:arch=", "`bastide:arch`", "`tag`"},
	} {
		t.Run(c.line, func(t *testing.T) {
			promised := offers{c.line: true}
			if silent := parseChangelog(t, fmt.Sprintf(text, "", c.enough)).unannounced(promised, today); silent != nil {
				t.Errorf("%s does not announce %s", c.enough, silent)
			}
			if parseChangelog(t, fmt.Sprintf(text, c.enough, c.tooLittle)).unannounced(promised, today) == nil {
				t.Errorf("%s announces it, or %s does in another section", c.tooLittle, c.enough)
			}
		})
	}
}
