package iam

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
)

// functions holds the shell functions that make every call of scw. Values reach them only as quoted arguments and
// variables, and are never pasted into their text.
//
//go:embed functions.sh
var functions string

// After returns the applications with lines that their scripts run before the first call of scw.
func After(preamble string, all []Application) []Application {
	all = slices.Clone(all)
	for i := range all {
		all[i].preamble = preamble
	}
	return all
}

// Commands returns commands for a POSIX shell that create an application, its policy and its key.
// Run again, they set its rights, and create a key only if it needs one or newKey is true.
func (a Application) Commands(newKey bool) []string {
	return []string{inSubshell(a.estate, a.Project, cmp.Or(a.Region, a.home), a.preamble, newKey, a.calls(" "))}
}

// calls returns the lines that call the shell functions for the application, its policy and its key. space is put
// between the arguments of the policy.
func (a Application) calls(space string) string {
	rules := []string{"policy"}
	own := a.allowing()
	for n, rule := range own {
		rules = append(rules, shell.Word(fmt.Sprintf("rules.%d.project-ids.0=%s", n, a.Project)))
		for i, set := range rule.Sets {
			rules = append(rules, shell.Word(fmt.Sprintf("rules.%d.permission-set-names.%d=%s", n, i, set)))
		}
		if rule.Condition != "" {
			rules = append(rules, shell.Word(fmt.Sprintf("rules.%d.condition=%s", n, rule.Condition)))
		}
	}
	if len(a.Organization) > 0 {
		rules = append(rules, fmt.Sprintf(`rules.%d.organization-id="$ORGANIZATION"`, len(own)))
	}
	for i, g := range a.Organization {
		rules = append(rules, shell.Word(fmt.Sprintf("rules.%d.permission-set-names.%d=%s", len(own), i, g.Set)))
	}
	key := shell.Command("shown_key", strconv.Itoa(a.Days))
	if a.Secret != "" {
		key = shell.Command("stored_key", strconv.Itoa(a.Days), a.Secret)
	}
	lines := []string{shell.Command("application", a.Name, a.For), strings.Join(rules, space)}
	if a.Denied.Set != "" {
		lines = append(lines, shell.Command("deny", a.Denied.Set))
	}
	return strings.Join(append(lines, key), "\n") + "\n"
}

// inSubshell returns the shell functions and then the calls, inside a subshell. A shell reads all of a subshell
// before it runs any of it, so a truncated script does nothing, and no command can read the script as its input.
func inSubshell(name, project, region, preamble string, newKey bool, calls string) string {
	return fmt.Sprintf(
		"(\nset -eu +x # a trace would show keys\n%sPROJECT=%s REGION=%s NEW_KEY=%t ESTATE=%s\n\n%s%s\n"+
			"summarize\n) </dev/null\n",
		preamble, shell.Word(project), shell.Word(region), newKey, shell.Word(name), functions, calls)
}

// comment formats a shell comment. It replaces control characters, so that no text can end the comment's line.
func comment(format string, words ...any) string {
	return "# " + strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, fmt.Sprintf(format, words...)) + "\n"
}

// reasons lists permission sets as comments.
func reasons(grants ...Grant) (text string) {
	for _, g := range grants {
		text += comment("  %-35s %s", g.Set, g.Why)
		if g.Doubt != "" {
			text += comment("  %-35s ? %s", "", g.Doubt)
		}
	}
	return text
}

// Script returns the commands for some applications of the estate, with the reasons as comments.
func Script(e *estate.Estate, of []Application, newKey bool) string {
	var b strings.Builder
	preamble := ""
	for _, a := range of {
		preamble = a.preamble
		b.WriteString("\n" + comment("%s: %s", a.Name, a.For))
		b.WriteString(reasons(a.Grants...))
		for _, g := range a.Organization {
			b.WriteString(comment("  %-35s %s (in the whole organization)", g.Set, g.Why))
		}
		b.WriteString(comment("with these rights, its key can also:"))
		for _, also := range a.Also {
			b.WriteString(comment("  - %s", also))
		}
		if a.Denied.Set != "" {
			b.WriteString(comment("but if scw and your account accept deny rules, it loses the right:") + reasons(a.Denied))
		}
		b.WriteString(comment("its key expires after %d days at most; put it into %s", a.Days, a.Keep))
		b.WriteString(a.calls(" \\\n  "))
	}
	script := comment("Applications and API keys for %s in the project %s.", e.Name, e.Scaleway.Project) +
		`# bastide does not change IAM. Read these commands, then pipe them to sh as a user who may
# manage IAM (IAMManager), read the project (ProjectReadOnly) and store keys
# (SecretManagerFullAccess). They stop at the first error, and can be run again.
# Each run sets the rights as listed at the end. A key is shown only once.
# ? marks what we could not test on a real account.
` + inSubshell(e.Name, e.Scaleway.Project, e.Scaleway.Region, preamble, newKey, b.String())
	if r := e.Store.Replica; r != nil && len(of) > 1 {
		script += `
# The replica: create a key at its provider and set BASTIDE_REPLICA_ACCESS_KEY and
# BASTIDE_REPLICA_SECRET_KEY to it where you run bastide up. It has to list, read and
` + comment("write objects in the bucket %s.", r.Bucket) +
			`# bastide also deletes there: old etcd snapshots, the copies that backup.copies no longer
# keeps, and what destroy --delete-data names. Without the right to delete, they all stay.
`
	}
	return script
}
