package points

import (
	"bastide/internal/operation/backup/dumps"
)

// Databases are those of the keeper's estate.
func (k *Keeper) Databases() dumps.Databases { return k.databases }

// WithDatabase finds a point from which one database can be restored, even if another part of it is lost.
func (l List) WithDatabase(id, name string) (Point, error) {
	if p, err := l.find(id); err == nil && p.State == Broken && p.has(p.Database(name).BackupID) {
		return p, nil
	}
	return l.Restorable(id, true)
}
