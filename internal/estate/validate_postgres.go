package estate

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Limits of managed databases at Scaleway.
const (
	smallestDatabaseVolume = 5 * GB
	largestDatabaseVolume  = 10 * TB
	mostBackupHours        = 24 * 7
	mostBackupDays         = 365
	maxPasswordVersion     = 1_000_000 // only keeps the number readable
)

var (
	// postgresEngines are those that Scaleway sells and PostgreSQL still mends,
	// as recorded in the summer of 2026.
	postgresEngines = []string{"PostgreSQL-15", "PostgreSQL-16", "PostgreSQL-17"}

	// databaseTypes are node types that were seen; Scaleway may have others.
	databaseTypes = []string{"DB-DEV-S", "DB-DEV-M", "DB-DEV-L", "DB-DEV-XL", "DB-GP-XS", "DB-GP-S", "DB-GP-M", "DB-GP-L", "DB-GP-XL",
		"DB-PLAY2-PICO", "DB-PLAY2-NANO", "DB-PLAY2-MICRO", "DB-PRO2-XXS", "DB-PRO2-XS", "DB-PRO2-S", "DB-PRO2-M", "DB-PRO2-L",
		"DB-POP2-2C-8G", "DB-POP2-4C-16G", "DB-POP2-8C-32G", "DB-POP2-16C-64G", "DB-POP2-32C-128G"}

	databaseType = regexp.MustCompile(`^DB(-[A-Z0-9]+){2,4}$`)
	// databaseName is what needs no quoting in SQL but for the dash, and can be
	// part of a path and of a tag.
	databaseName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,62}$`)
	settingName  = regexp.MustCompile(`^[a-z][a-z0-9_]*(\.[a-z][a-z0-9_]*)?$`)

	permissions = []string{"all", "readwrite", "readonly", CustomRights, "none"}

	// reservedDatabaseNames belong to PostgreSQL or to Scaleway, which makes a
	// database called rdb on every instance.
	reservedDatabaseNames = []string{"postgres", "rdb", "template0", "template1", "public", "none"}
)

func (s *source) validatePostgres(p *Postgres) {
	if p == nil {
		return
	}
	const at = "services.postgres"
	s.validateOffer(at+".engine", p.Engine, postgresEngine, postgresEngines, "a version of PostgreSQL")
	if p.Type != "" && !databaseType.MatchString(p.Type) {
		s.refuse(at+".type", quoted(p.Type)+" is not a node type for databases", "their names begin with DB-",
			suggest(p.Type, databaseTypes, "write a value like DB-DEV-S; see: scw rdb node-type list"))
	}
	s.validateDatabaseVolume(at+".volume", p.Volume)
	s.validateDatabaseBackup(at+".backup", p.Backup)
	for _, name := range slices.Sorted(maps.Keys(p.Settings)) {
		here := keyed(at+".settings", name)
		switch {
		case !settingName.MatchString(name):
			s.refuse(here, quoted(name)+" cannot be a setting's name", "PostgreSQL's are small letters, digits and underscores",
				"write a value like max_connections")
		case strings.TrimSpace(p.Settings[name]) == "":
			s.refuse(here, "is empty", "a setting has a value", "write one, or remove the key")
		}
	}
	for i, name := range p.Databases {
		s.validateDatabaseName(indexed(at+".databases", i), name, "a database")
	}
	s.noRepeat(at+".databases", p.Databases)
	s.validateDatabaseUsers(at+".users", p)
	s.validateLogins(at+".users", p.Users)
}

func (s *source) validateDatabaseVolume(at string, v DatabaseVolume) {
	if v.Size < smallestDatabaseVolume || v.Size > largestDatabaseVolume {
		s.refuse(at+".size", "is "+v.Size.String(),
			fmt.Sprintf("a database's volume has %s to %s", smallestDatabaseVolume, largestDatabaseVolume),
			"write a size in that range")
	}
	s.validateVolume(at, v.Size, v.IOPS)
}

func (s *source) validateDatabaseBackup(at string, b DatabaseBackup) {
	s.between(at+".everyHours", b.EveryHours, 1, mostBackupHours, fmt.Sprintf("backups are 1 to %d hours apart", mostBackupHours),
		"write 24, or disabled: true for none")
	s.between(at+".keepDays", b.KeepDays, 1, mostBackupDays, fmt.Sprintf("a backup is kept for 1 to %d days", mostBackupDays),
		"write 7, or disabled: true for none")
}

func (s *source) validateDatabaseUsers(at string, p *Postgres) {
	if len(p.Users) == 0 {
		s.refuse("services.postgres", "has no user", "Scaleway creates no instance without one", "add users with a name, such as app")
	}
	for i, u := range p.Users {
		here := indexed(at, i)
		if u.Name != "" { // said already: it is required
			s.validateDatabaseName(here+".name", u.Name, "a user")
		}
		s.between(here+".passwordVersion", u.PasswordVersion, 1, maxPasswordVersion,
			fmt.Sprintf("versions count from 1 to %d", maxPasswordVersion), "write 1, and raise it by 1 for each new password")
		for _, database := range slices.Sorted(maps.Keys(u.Privileges)) {
			path := keyed(here+".privileges", database)
			if !slices.Contains(p.Databases, database) {
				s.refuse(path, quoted(database)+" is not a database of the file", "a user can have rights only in databases that the file names",
					suggest(database, p.Databases, "add it to services.postgres.databases, or remove it here"))
				continue
			}
			hasAll := func(other DatabaseUser) bool { return other.Privileges == nil || other.Privileges[database] == "all" }
			if u.Privileges[database] == CustomRights && !slices.ContainsFunc(p.Users, hasAll) {
				s.refuse(path, "is custom, and no user has all in "+quoted(database),
					"nobody could create tables there, or grant rights on them", "write all for the user who owns the tables")
			}
			if value := u.Privileges[database]; value == "" {
				s.refuse(path, "is empty", "rights are one of "+strings.Join(permissions, ", "), "write one of them, or remove the key")
			} else {
				s.oneOf(path, value, permissions, "Scaleway gives these rights: "+strings.Join(permissions, ", "))
			}
		}
	}
	sameNames(s, at, p.Users, func(u DatabaseUser) string { return u.Name }, "a user has one password and one set of rights",
		"choose another name, or remove one of the two")
}

func (s *source) validateDatabaseName(at, name, what string) {
	switch {
	case !databaseName.MatchString(name):
		s.refuse(at, fmt.Sprintf("%q cannot be the name of %s", brief(name), what), "it becomes part of SQL, of addresses and of tags",
			"write at most 63 small letters, digits, dashes and underscores, beginning with a letter")
	case slices.Contains(reservedDatabaseNames, name) || strings.HasPrefix(name, "pg_"):
		s.refuse(at, fmt.Sprintf("%q is reserved", name), "PostgreSQL or Scaleway uses the name itself", "choose another name, such as app")
	}
}
