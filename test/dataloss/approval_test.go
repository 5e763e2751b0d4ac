//go:build cluster || soak

package dataloss

import (
	"regexp"
	"testing"

	"bastide/internal/store"
)

// planID expects some texts in the Markdown of a plan, and returns its ID.
func (c checkout) planID(exit int, texts ...string) string {
	c.t.Helper()
	said := c.run(exit, "plan --exit-code --output markdown", texts...)
	return regexp.MustCompile(`<!-- bastide plan (\w+) -->`).FindStringSubmatch(said)[1]
}

func TestAChangeThatIsNotAStepNeedsItsOwnApproval(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		ofEmptyPlan := c.planID(0, "nothing to do")
		interrupted := store.Intent{Snapshot: "2027-01-04T08:00:00Z", Token: "a"}

		for _, change := range []struct {
			text, question string
			cause          func()
		}{
			{"up marks the estate's bucket as protected", "Protect the estate?",
				func() { c.edit("kind: Estate", "kind: Estate\nprotected: true") }},
			{"up ends the protection", "End the estate's protection?", func() { c.edit("protected: true", "protected: false") }},
			{"up changes the recorded retention", "Keep fewer backups", func() { c.edit("daily: 2", "daily: 1") }},
			{"up ends the interrupted restore", "End the interrupted restore?",
				func() { must(t, c.bucket().SetIntent(t.Context(), interrupted)) }},
		} {
			change.cause()
			c.run(0, "up --dry-run", change.text, "confirm: "+change.question)
			for _, wrong := range []string{"0123456789abcdef", ofEmptyPlan} {
				c.run(3, "up --approved "+wrong, "this is not the approved plan")
			}

			id := c.planID(2, "! "+change.text, "for `up --approved`")
			c.run(0, "up --approved "+id)
			c.planID(0, "nothing to do")
			c.run(0, "up --approved "+id) // a job that runs again has nothing to approve
		}

		c.edit("daily: 1", "daily: 30")
		c.planID(0, "only bookkeeping", "! up changes the recorded retention", ofEmptyPlan)
	})
}
