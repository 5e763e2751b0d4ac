package dumps

import (
	"slices"
	"strings"

	"bastide/internal/backup/catalog"
)

// Describe says for the question of a restore what becomes of rights, and what the dump may not bring back.
func (d Databases) Describe(s State, dump Dump) []string {
	point, _ := d.contentsOf(dump.PointDatabase) // the lines on rights name that failure
	lines := d.describeRights(s, dump)
	if len(point.Settings) > 0 {
		lines = append(lines, "The database "+dump.Name+` may lose these settings, so note their values (\drds in psql), `+
			"and set them again afterwards: "+strings.Join(point.Settings, ", "))
	}
	if gap := timescaleGap(dump.Name, point.Catalog, dump.Read != nil); gap != "" {
		lines = append(lines, gap+"; check its hypertables afterwards")
	}
	return lines
}

// timescaleGap is empty unless a database with TimescaleDB passes through this machine's pg_restore.
func timescaleGap(database string, c catalog.Catalog, copied bool) string {
	if !copied || !slices.Contains(c.Extensions, "timescaledb") {
		return ""
	}
	return "bastide does not call timescaledb_pre_restore(), so a copy of " + database + " might not load completely"
}

func lostSettings(have, point catalog.Catalog) []string {
	kept := func(name string) bool { return slices.Contains(have.Settings, name) }
	return slices.DeleteFunc(slices.Clone(point.Settings), kept)
}
