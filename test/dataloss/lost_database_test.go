//go:build cluster || soak

package dataloss

import (
	"net/http"
	"regexp"
	"testing"

	"bastide/test/dataloss/ledger"
)

const restoreDatabase = "restore --yes --confirm staging --database app"

// withEmptySuccessor gives a test a database that was lost with "saved", and a point of its successor.
func withEmptySuccessor(t *testing.T, test func(c checkout, original, successor string)) {
	withKeptVolumes(t, func(c checkout, original string) {
		c.lose("database")
		c.run(0, "up --yes")
		test(c, original, c.save("after the loss"))
	})
}

func TestADatabaseGetsItsSuccessorOnlyOnPurpose(t *testing.T) {
	t.Run("the loss is open", func(t *testing.T) {
		withEmptySuccessor(t, func(c checkout, _, successor string) {
			c.follow(c.run(3, restoreDatabase, "--point "+successor), "--point")
			c.has(ledger.Database, "saved")
		})
	})

	t.Run("the loss is accepted", func(t *testing.T) {
		withEmptySuccessor(t, func(c checkout, _, _ string) {
			note := regexp.MustCompile(`(let-go.bastide/app)=([0-9TZ:-]+)`).FindStringSubmatch(c.run(1, "status", "let-go"))
			patch := `{"metadata": {"annotations": {"` + note[1] + `": "` + note[2] + `"}}}`
			must(c.t, expect(c.player.Kubernetes(c.t.Context(), http.MethodPatch, "/api/v1/namespaces/kube-system", patch)))

			c.write("damaged")
			c.run(0, restoreDatabase)
			c.has(ledger.Database, "after the loss")
		})
	})
}

func TestAnUnreadRecordEndsNoLoss(t *testing.T) {
	withEmptySuccessor(t, func(c checkout, original, successor string) {
		c.write("last")
		c.fault(`http: [{path: "~/empty-databases.json", status: 403}]`)
		c.run(4, restoreDatabase, "--point")
		c.run(4, restoreDatabase+" --point "+successor, "empty-databases.json")
		c.run(1, "backup create", "empty-databases.json")
		c.fault("{}")
		c.has(ledger.Database, "last")

		c.follow(c.run(1, "status", original), "--database")
		c.has(ledger.Database, "saved")
	})
}
