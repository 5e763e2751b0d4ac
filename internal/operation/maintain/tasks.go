package maintain

import (
	"bastide/internal/operation/maintain/repair"
	"bastide/internal/operation/maintain/round"
)

// tasks run in this order. A full etcd refuses what the others need, and an upgrade needs a healthy estate.
var tasks = []round.Task{
	{Name: "defragment", Run: defragment},
	{Name: "space", Run: space},
	{Name: "repair", Run: repair.Run},
	{Name: "snapshots", Run: snapshots},
	{Name: "upgrade", Run: upgradeInWindow},
	{Name: "expiries", Run: expiries},
}
