//go:build cluster || soak

package dataloss

import "testing"

func TestPointsOutlastTheirSections(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		c.backUpDaily(1)
		point := c.whole()[0]

		must(t, patchFile(c.dir, "backup: {volumes: false, postgres: false, points: null, copies: null}"))
		c.run(0, "up --yes")
		c.restores(point, "day0")

		must(t, patchFile(c.dir, "{services: null, store: {replica: null}}"))
		c.run(0, "plan", "the file lacks the database app", point, "the off-site copies in https://s3.example.net/copies stay")
	})
}

func TestAnOldCheckoutIsNotToldToDeleteTheDatabase(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		old := c.clone()
		must(t, patchFile(c.dir, "services: {postgres: {highAvailability: true}}"))
		c.run(0, "up --yes")

		old.run(3, "plan", "do: update your checkout, or write highAvailability: true")
	})
}
