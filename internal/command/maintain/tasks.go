package maintain

import (
	"bastide/internal/command/maintain/deleted"
	"bastide/internal/command/maintain/repair"
	"bastide/internal/command/maintain/round"
)

// tasks run in this order. A full etcd refuses what the others need, and an upgrade needs a healthy estate. The
// problems of the tasks after it do not hold it up.
var tasks = []round.Task{
	{Name: "defragment", Run: defragment},
	{Name: "space", Run: space},
	{Name: "repair", Run: repair.Run},
	{Name: "snapshots", Run: snapshots, Long: true},
	{Name: "readmit", Run: readmit},
	{Name: "keep-volumes", Run: deleted.Keep},
	{Name: "expire-volumes", Run: deleted.Expire},
	{Name: "points", Run: restorePoints, Long: true},
	{Name: "upgrade", Run: upgradeInWindow},
	{Name: "reboots", Run: repair.Review},
	{Name: "growth", Run: growth},
	{Name: "expiries", Run: expiries},
	{Name: "rotation", Run: rotation},
	{Name: "safeguards", Run: safeguards},
	{Name: "door", Run: openDoor},
	{Name: "copies", Run: copyPoints, Long: true},
	{Name: "point-check", Run: checkPoints, Long: true},
	{Name: "copy-check", Run: checkCopies, Long: true},
}
