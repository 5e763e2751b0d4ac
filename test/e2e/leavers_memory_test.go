//go:build cluster || soak

package e2e

import (
	"strings"

	"github.com/minio/minio-go/v7"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// loseTheMemory damages the bucket's memory, and then deletes it. The estate goes on, and up writes the memory again
// from the bundle's header.
func (l *leavers) loseTheMemory(old string) {
	storage, _, err := objects.New(api.Options{Estate: l.estate, LookupEnv: l.lookupEnv})
	succeeds(l.T, err)
	bucket := store.New(store.Options{Objects: storage, Bucket: l.estate.BucketName()})
	oldFile := l.copyOf(l.env)
	l.copyFile(old, oldFile, estate.FileName)
	for state, lose := range map[string]func() error{
		"damaged": func() error { return bucket.KeepTeamRecord(l.Context(), []byte(`{"format":1,"ke`)) },
		"missing": func() error {
			return storage.Client.RemoveObject(l.Context(), bucket.Name, store.TeamKey, minio.RemoveObjectOptions{})
		},
	} {
		succeeds(l.T, lose())
		l.says(2, "team.json in the estate's bucket is "+state, "plan", l.env, "--exit-code")
		l.says(3, "have left the estate: ines, otto", "up", oldFile, "--yes")
		play(l.T, l.p, 0, "up", l.env, "--yes")
		l.says(3, "have left the estate: ines, otto", "up", old, "--yes")
	}
}

func (l *leavers) lookupEnv(name string) (string, bool) {
	for _, variable := range l.p.Stage.Environ(l.p.Access) {
		if value, is := strings.CutPrefix(variable, name+"="); is {
			return value, true
		}
	}
	return "", false
}
