package operation

import (
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// keepingExpiry wraps the Amend function of a request, which can be nil, so that the plan never shortens the retention
// of a bucket's objects or of the database's own backups. It takes the current settings from Scaleway, so bastide does
// not have to record them.
func keepingExpiry(amend func(*session.Survey) error) func(*session.Survey) error {
	return func(v *session.Survey) error {
		for i, step := range v.Graph.Steps {
			spec, held := withCurrentExpiry(step.Spec, v.Live.Steps[step.ID].Spec)
			if held == "" {
				continue
			}

			v.Graph.Steps[i].Spec = spec
			note := advice.Sayf("%s keeps its %s, because the file may let data expire sooner; `%s` applies that",
				step.ID, held, advice.Up())
			v.Live.Pending = append(v.Live.Pending, note.Text)
		}

		if amend == nil {
			return nil
		}
		return amend(v)
	}
}

// withCurrentExpiry replaces a wanted setting with the current one if it might shorten the retention. held is the name
// of that setting, or empty if nothing was replaced.
func withCurrentExpiry(wanted, current blueprint.Spec) (_ blueprint.Spec, held string) {
	switch want := wanted.(type) {
	case blueprint.Bucket:
		have, exists := current.(blueprint.Bucket)
		isNew := func(rule string) bool { return !slices.Contains(have.Lifecycle, rule) }
		if exists && slices.ContainsFunc(want.Lifecycle, isNew) {
			want.Lifecycle = have.Lifecycle
			return want, "lifecycle rules"
		}
	case blueprint.Postgres:
		have, exists := current.(blueprint.Postgres)
		if exists && want.Backup.KeepDays < have.Backup.KeepDays {
			want.Backup = have.Backup
			return want, "schedule of backups"
		}
	}
	return wanted, ""
}
