package points

import (
	"bastide/internal/backup/dumps"
)

// Databases are those of the keeper's estate.
func (k *Keeper) Databases() dumps.Databases { return k.databases }
