//go:build cluster || soak

package dataloss

import (
	"strings"
	"testing"
)

func TestANewBucketIsRefusedWhileTheOldOneHasBackups(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		const refusal = "write staging-own as store.bucket"
		c.backUpDaily(1)
		point := c.whole()[0]

		c.edit("staging-own", "staging-new")
		c.run(3, "restore --yes --confirm staging", refusal)
		must(t, c.bucket().Ensure(t.Context())) // as any command does that takes the lock
		for _, command := range []string{"plan", "up --yes", "upgrade --yes", "secrets rotate --yes"} {
			c.run(3, command, refusal, "--delete-data buckets")
		}
		for _, command := range []string{"status", "doctor"} {
			if said := c.run(3, command, refusal); strings.Contains(said, "delete") {
				t.Errorf("%s advises a deletion: %s", command, said)
			}
		}

		c.edit("staging-new", "staging-own")
		c.restores(point, "day0")
		must(t, c.bucket().Protect(t.Context(), true))

		c.edit("staging-own", "staging-new")
		c.run(3, "up --delete-data buckets --yes --confirm staging", "is protected")
		c.run(3, "destroy --yes", "is protected")
		c.run(3, "destroy --delete-data buckets --yes --confirm staging", refusal)
		c.edit("kind: Estate", "kind: Estate\nprotected: false")
		c.run(3, "up --delete-data buckets --yes", "all restore points and snapshots of etcd in staging-own")
		c.run(0, "up --delete-data buckets --yes --confirm staging")
		c.run(0, "plan --exit-code")

		c.write("moved")
		c.backUp()
		c.run(0, "backup delete --yes ENV "+point)
		c.restores(c.whole()[0], "moved")
	})
}

// A killed move, or a run that could not read the old bucket, leaves a second bucket that looks as if it were in use.
func TestASecondBucketHidesNeitherBackupsNorProtection(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		c.run(0, "backup create")
		other := c.clone()
		other.edit("staging-own", "staging-new")
		must(t, other.bucket().Ensure(t.Context()))
		must(t, other.bucket().KeepTeamRecord(t.Context(), c.record()))

		other.run(0, "plan --delete-data buckets", "all restore points and snapshots of etcd in staging-own")
		other.run(3, "destroy --delete-data buckets --confirm staging", "contains backups")

		must(t, c.bucket().Protect(t.Context(), true))
		other.run(3, "up --delete-data buckets --confirm staging", "is protected")
		other.run(3, "destroy --yes", "is protected")
	})
}

func TestABucketWithoutBackupsCanBeRenamed(t *testing.T) {
	withEstate(t, func(_ *testing.T, c checkout) {
		c.edit("staging-own", "staging-new")
		c.run(0, "up --yes")

		c.edit("kind: Estate", "kind: Estate\nprotected: true")
		c.run(2, "plan --exit-code", "1 change as noted")
	})
}
