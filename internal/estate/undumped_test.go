package estate

import "testing"

func TestADatabaseThatIsTooLargeForAPointIsNamed(t *testing.T) {
	t.Parallel()
	for size, lines := range map[Size]int{585 * GB: 0, 590 * GB: 1} {
		e := Estate{Backup: &Backup{Postgres: true},
			Services: Services{Postgres: &Postgres{Databases: []string{"app"}, Volume: DatabaseVolume{Size: size}}}}
		if got := e.UndumpedDatabases(); len(got) != lines {
			t.Errorf("%s: %q", size, got)
		}
	}
}
