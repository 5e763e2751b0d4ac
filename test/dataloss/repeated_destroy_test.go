//go:build cluster || soak

package dataloss

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/store"
	"bastide/test/dataloss/ledger"
)

// withClaims are the flags with which destroy lets the cluster delete its claims.
const withClaims = "--delete-data volumes --confirm staging"

// failsToDestroy runs a destroy that saves etcd and deletes nothing at Scaleway. It returns the snapshot's ID.
func (c checkout) failsToDestroy(flags string) string {
	c.t.Helper()
	c.run(0, "etcd snapshot") // a bucket without snapshots gets none from destroy
	time.Sleep(time.Minute)

	c.fault(`http: [{method: mutating, path: "~^/[a-z-]+/v[0-9]", status: 400}]`)
	c.run(1, "destroy --yes "+flags)
	c.fault("{}")
	time.Sleep(time.Minute)
	return c.newestOfDestroy()
}

func (c checkout) newestOfDestroy() (id string) {
	all, err := c.bucket().Snapshots(c.t.Context())
	must(c.t, err)
	for _, s := range all {
		if s.By == store.TakenByDestroy {
			id = s.ID
		}
	}
	return id
}

// destroys runs a destroy that succeeds, and returns the flag of the restore that it prints as the way back.
func (c checkout) destroys(texts ...string) string {
	c.t.Helper()
	said := c.run(0, "destroy --yes --output json", texts...)
	_, command, _ := strings.Cut(said, `"restore":"bastide restore `+c.dir+" ")
	flag, _, _ := strings.Cut(command, `"`)
	return flag
}

func TestARepeatedDestroyLeadsBackToItsFirstSnapshot(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		c.write("before")
		first := c.failsToDestroy(withClaims)
		must(t, c.player.stores.write(t.Context(), ledger.Etcd, "between"))

		wayBack := c.destroys("for what was written since")
		if wayBack != "--snapshot "+first {
			t.Fatalf("the way back is %q, want the snapshot %s", wayBack, first)
		}

		c.run(3, "restore --yes --confirm staging", "destroy ran more than once", "--snapshot "+first,
			"--snapshot "+c.newestOfDestroy())
		c.run(0, "restore --yes --confirm staging "+wayBack)
		c.has(ledger.Etcd, "before")
	})
}

func TestTheSnapshotOfACancelledDestroyIsNotTheWayBack(t *testing.T) {
	for name, flags := range map[string]string{"nothing was deleted": "", "up has run since": withClaims} {
		t.Run(name, func(t *testing.T) {
			withEstate(t, func(t *testing.T, c checkout) {
				first := c.failsToDestroy(flags)
				if flags == withClaims {
					c.run(0, "up --yes")
				}

				if wayBack := c.destroys("--snapshot " + first); !strings.HasPrefix(wayBack, "--file ") {
					t.Errorf("the way back is %q, want the new file", wayBack)
				}
			})
		})
	}
}
