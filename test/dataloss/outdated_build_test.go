//go:build cluster || soak

package dataloss

import (
	"fmt"
	"testing"

	"bastide/internal/team"
	"bastide/test/dataloss/ledger"
)

var newerSafeguards = fmt.Sprintf(`{"level": %d, "unknown": true}`, team.SafeguardLevel+1)

func (c checkout) setSafeguards(record string) {
	must(c.t, c.bucket().KeepAlertRecord(c.t.Context(), team.SafeguardsRecord, []byte(record)))
}

func TestAnOutdatedBuildPrunesNoBackup(t *testing.T) {
	withEstate(t, func(_ *testing.T, current checkout) {
		c := current.keepingOne()
		c.run(0, "up --yes --confirm staging")
		c.setSafeguards(newerSafeguards)

		c.backUpDaily(2)
		for _, command := range []string{"plan", "up --yes"} {
			c.run(3, command, "too old", "--allow-outdated")
			c.run(0, command+" --allow-outdated", "a newer bastide")
		}
		c.run(3, "upgrade --yes", "too old")
		c.run(3, "secrets rotate-ca --yes", "too old")
		c.backUp("update bastide")
		c.hasOfEachKind(3)

		c.setSafeguards("{")
		c.backUpDaily(1)
		c.hasOfEachKind(4)

		c.run(3, "up", "is damaged")
		c.run(0, "up --allow-outdated --yes", "safeguards of level")
		c.backUp()
		c.hasOfEachKind(1)
	})
}

func TestAnOutdatedBuildKeepsVolumesAndRestoresThem(t *testing.T) {
	withKeptVolumes(t, func(c checkout, point string) {
		c.setSafeguards(newerSafeguards)
		c.lose("namespace")
		c.maintainFor(2 * week)

		c.run(1, "maintain", "prunes no backups")
		c.run(0, restoreShop)
		c.has(ledger.VolumeA, "last")

		c.run(0, "restore --yes --confirm staging --point "+point)
		c.has(ledger.VolumeA, "saved")
		c.run(0, "node replace ENV staging-web-1 --yes")
		c.has(ledger.VolumeA, "saved")
		c.run(3, "up --yes", "too old")
	})
}
