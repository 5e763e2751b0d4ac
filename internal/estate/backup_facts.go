package estate

import "slices"

// BackupFact is a limit of Scaleway that applies to the file's backups. The user cannot cure it, so it is no warning:
// the plan that switches the feature on mentions it once.
type BackupFact struct {
	Name string // the estate's bucket records it, and released files have it in acknowledged
	Text string
}

// BackupFacts returns the facts that apply to the file, except those that it acknowledges.
func (e *Estate) BackupFacts() (facts []BackupFact) {
	if !e.DumpsDatabases() {
		return nil
	}

	if e.Services.Postgres.Encrypted {
		facts = append(facts, BackupFact{about("services.postgres.encrypted", "dumps"),
			"your database's backups in restore points are not encrypted, even if its volume is. " +
				"Scaleway stores database dumps unencrypted, possibly in another region"})
	}
	if e.CopiesPoints() {
		facts = append(facts, BackupFact{about("backup.copies", "dumps"),
			"while a database dump is copied off-site, Scaleway lets every API key that may list backups download it, " +
				"including the read-only key " + e.Name + "-ci"})
	}
	return slices.DeleteFunc(facts, func(f BackupFact) bool { return e.accepts(newWarning(f.Name, "", "", "")) })
}
