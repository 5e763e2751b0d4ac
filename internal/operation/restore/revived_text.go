package restore

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
)

// question returns the sentences for the confirmation prompt.
func (r Revived) question() []string {
	lines := r.Warnings()
	if r.Doubt != "" {
		lines = append(lines, advice.Sayf(
			"if the restore fails after etcd is back, run `%s`, which takes rights away first",
			advice.Up()).Text)
	}
	for _, duty := range r.Duties() {
		lines = append(lines, "after the restore, "+duty)
	}

	for i, line := range lines {
		lines[i] = strings.ToUpper(line[:1]) + line[1:]
	}
	return lines
}

// Warnings returns sentences that suit both the confirmation prompt and the result.
func (r Revived) Warnings() (lines []string) {
	if len(r.Left) > 0 {
		lines = append(lines, "these have left or lost rights since the snapshot: "+strings.Join(r.Left, ", "))
		if r.Doubt == "" {
			lines[0] += "; the cluster starts without those rights"
		}
	}
	if r.Doubt != "" {
		lines = append(lines, "those who have left may have their old rights from the start of etcd to the end of the "+
			"restore, because bastide could not edit all bindings in the snapshot: "+r.Doubt)
	}

	if r.Uncompared {
		lines = append(lines, "any token or password that was replaced since the snapshot is back; "+
			"bastide could not compare them with the cluster")
	}
	if len(r.ServiceAccounts) > 0 {
		lines = append(lines, "the old tokens of these ServiceAccounts are valid again: "+joinFew(r.ServiceAccounts))
	}
	if len(r.Secrets) > 0 {
		lines = append(lines, "these Secrets go back to their old values, unless the file sets them: "+joinFew(r.Secrets))
	}
	return lines
}

// Duties says how to revoke the old tokens and passwords again.
func (r Revived) Duties() (lines []string) {
	accounts := byNamespace(r.ServiceAccounts)
	for _, name := range slices.Sorted(maps.Keys(accounts)) {
		lines = append(lines, advice.Sayf(
			"revoke the old tokens with `%s`; then recreate the ServiceAccounts that you need, and restart their pods",
			advice.Kubectl("-n", name, "delete", "serviceaccount").With(accounts[name]...)).Text)
	}

	secrets := byNamespace(r.Secrets)
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		lines = append(lines, advice.Sayf("replace the values that must not stay with `%s`, or delete those Secrets",
			advice.Kubectl("-n", name, "edit", "secret").With(secrets[name]...)).Text)
	}
	return lines
}

func byNamespace(objects []string) map[string][]string {
	names := map[string][]string{}
	for _, o := range objects {
		namespace, name, _ := strings.Cut(o, "/")
		names[namespace] = append(names[namespace], name)
	}
	return names
}

// joinFew joins the first few names, and counts the others.
func joinFew(names []string) string {
	const limit = 8
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
}
