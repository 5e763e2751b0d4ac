//go:build cluster || soak

package dataloss

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"bastide/test/dataloss/ledger"
)

// files reads a checkout, without the cache.
func (c checkout) files() map[string]string {
	all := map[string]string{}
	must(c.t, filepath.WalkDir(c.dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == ".bastide":
			return fs.SkipDir
		case entry.IsDir():
			return nil
		}
		text, err := os.ReadFile(path)
		all[path] = string(text)
		return err
	}))
	return all
}

func TestADryRunChangesNothingEvenWithYes(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		c.damage(ledger.Database)
		point := c.damage(ledger.VolumeA)
		c.run(0, "backup copy")
		larger := c.clone()
		must(t, patchFile(larger.dir, "{pools: [{name: web, count: 2, type: PLAY2-MICRO}]}"))

		files := c.files()
		runs := c.run(0, "history --output json")
		data := c.player.stores.read(t.Context(), ledger.Reading{}).Values
		restore := "restore --confirm staging --point " + point
		for _, command := range []string{
			"destroy --confirm staging --delete-data volumes,postgres,store", "destroy --delete-data volumes",
			restore, restore + " --database app",
			restore + " --namespace shop --claim " + claimOf(ledger.VolumeA),
			restore + " --from replica --namespace shop --claim " + claimOf(ledger.VolumeA),
			"backup delete ENV " + point, "node reboot ENV staging-web-1", "node replace ENV staging-web-1",
			"secrets rotate-ca", "secrets rotate", "up", "probe",
		} {
			c.run(0, command+" --yes --dry-run", "this was a dry run")
		}
		larger.run(0, "up --yes --dry-run", "staging-web-2", "this was a dry run")

		sameData := reflect.DeepEqual(data, c.player.stores.read(t.Context(), ledger.Reading{}).Values)
		if !sameData || !reflect.DeepEqual(files, c.files()) || runs != c.run(0, "history --output json") {
			t.Error("the data, the checkout or the history has changed")
		}
		c.run(0, "plan --exit-code")
		c.run(0, "backup list", point)
	})
}
