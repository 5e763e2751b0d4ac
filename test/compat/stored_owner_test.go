package compat

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"bastide/internal/session/lastfile"
	"bastide/internal/vault"
)

// If today's code computed other digests, it would take the estate's own environment for a stranger's.
func TestStoredSecretsOwnTheirEstate(t *testing.T) {
	_, file := eighth.team(t)
	sealed, err := file.Sealed()
	check(t, err)
	bundle, err := file.Load(vault.Keys{IdentityFile: eighth.stored + identity}, eighth.at)
	check(t, err)

	owner, _, err := eighth.open(t).Memory.Owner(t.Context())
	check(t, err)

	if owner.Cluster != bundle.Cluster() || !slices.Contains(owner.Files, vault.Digest(sealed)) {
		t.Errorf("the bucket names %+v, want the cluster %s and the file %s", owner, bundle.Cluster(), vault.Digest(sealed))
	}
}

func TestStoredSimulatedSnapshotCountsOnlyInASimulatedRegion(t *testing.T) {
	dir := t.TempDir()
	for name := range linesOf(t, eighth.stored+"last-snapshots.txt") {
		check(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}

	for simulated, want := range map[bool]string{
		false: "last-snapshot-20270108T010000Z.snap.zst.age",
		true:  "last-snapshot-20270108T020000Z.simulated.snap.zst.age",
	} {
		if got := lastfile.After(dir, time.Time{}, simulated); got != filepath.Join(dir, want) {
			t.Errorf("the newest snapshot is %q, want %s", got, want)
		}
	}
}
