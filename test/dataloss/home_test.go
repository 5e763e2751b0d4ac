//go:build cluster || soak

package dataloss

import (
	"bytes"
	"strings"
	"testing"
)

func TestUpBuildsNoSecondHome(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		c.run(0, "backup create")
		moved := c.clone()
		must(t, patchFile(moved.dir, "{scaleway: {zones: [fr-par-2], lostZones: [fr-par-1]}}"))
		recorded := c.record()
		ofOlderRelease := bytes.Replace(recorded, []byte(`,"home":"fr-par-1"`), nil, 1)
		if bytes.Equal(recorded, ofOlderRelease) {
			t.Fatalf("the home is not recorded: %s", recorded)
		}

		for _, record := range [][]byte{recorded, ofOlderRelease, []byte("damaged")} {
			must(t, c.bucket().KeepTeamRecord(t.Context(), record))
			c.fault(`http: [{path: "~/zones/fr-par-1/", status: 503}]`)
			moved.run(4, "up --yes --new-cluster", "it may still be in fr-par-1")
			c.run(4, "status", "--rebuild")

			c.fault(`http: [{path: "~/zones/fr-par-1/", status: 403}]`)
			moved.run(4, "restore --confirm staging", "it may still be in fr-par-1")
			moved.run(4, "status", "undo your edit")

			c.fault("{}")
			moved.run(3, "up --yes", "an estate cannot move")
			c.run(0, "plan --exit-code")
		}
	})
}

func TestAPlanNamesTheLimitsOfAFeatureOnce(t *testing.T) {
	const zones, bucket = "do not protect against the loss of fr-par-1", "do not include the bucket shop-uploads"
	const pools = "pools: [{name: web, type: PLAY2-MICRO, zones: [fr-par-1, fr-par-2], count: "
	const twoZones = "{services: {buckets: [{name: shop-uploads}]}, " + pools + "2}]}"
	withEstate(t, func(t *testing.T, c checkout) {
		must(t, patchFile(c.dir, twoZones))
		c.run(0, "plan", zones, bucket)
	})

	withPatchedEstate(t, twoZones, false, func(t *testing.T, c checkout) {
		c.run(0, "backup create")
		c.run(0, "backup copy")
		c.run(0, "status", "buckets are not included: shop-uploads")

		must(t, patchFile(c.dir, "{"+pools+"4}]}"))
		if said := c.run(0, "plan", "staging-web-4"); strings.Contains(said, zones) || strings.Contains(said, bucket) {
			t.Errorf("a later plan repeats them: %s", said)
		}
	})
}
