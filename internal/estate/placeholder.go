package estate

import "bastide/internal/outcome"

// Placeholders stand for what only a real account needs, in a file that bastide init wrote. They are
// valid, so that the file can be checked and rehearsed, and they give access to nobody.
const (
	PlaceholderProject = "00000000-0000-4000-8000-000000000000"
	PlaceholderAdmin   = "192.0.2.0/32" // reserved for documentation by RFC 5737
)

// Placeholders are those that the file still has.
func (e *Estate) Placeholders() Problems {
	var out Problems
	if e.Scaleway.Project == PlaceholderProject {
		out = append(out, Problem{Path: "scaleway.project", What: "is a placeholder", Why: "it is enough only for rehearsals",
			Hint: "write the ID of your project, from: scw account project list"})
	}
	for i, r := range e.Admin.CIDRs {
		if r.String() == PlaceholderAdmin {
			out = append(out, Problem{Path: indexed("admin.cidrs", i), What: "is a placeholder", Why: "it admits nobody",
				Hint: "write your public IP address, such as 198.51.100.7/32"})
		}
	}
	return out
}

// Complete refuses a file that has placeholders.
func (e *Estate) Complete() error {
	if err := e.Placeholders().orNil(); err != nil {
		return outcome.Refuse(e.File+" is not ready for a real account", "", "").Because(err)
	}
	return nil
}
