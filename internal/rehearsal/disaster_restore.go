package rehearsal

import (
	"slices"

	"bastide/internal/outcome"
)

// Disasters in which the only copy of the newest data is on one node.
var (
	newerThanSnapshot = []Act{create,
		{Title: "there is a snapshot of etcd", Args: []string{"etcd", "snapshot", "$ENV"}},
		{Title: "the cluster gets newer data", Write: true, Args: status},
		{Title: "status says that the quorum is lost", Lose: []int{2, 3}, Args: status, Want: outcome.Failed}}
	restoreAll  = []string{"restore", "$ENV", "--yes", "--confirm", "$NAME"}
	nothingLost = Act{Title: "the newer data is there, and status finds nothing wrong", Find: true, Args: status}

	restartedSurvivor = Disaster{Name: "restarted-survivor", Nodes: 3,
		Story: "two of three control plane nodes are gone, and the third restarts, so its etcd answers no question",
		Acts: slices.Concat(newerThanSnapshot, []Act{
			{Title: "restore goes on with the data on the survivor's disk", Args: restoreAll, Faults: `
events: [{node: $1, event: reboot}]`}, nothingLost})}

	bucketDownInRestore = Disaster{Name: "bucket-down-in-restore", Nodes: 3,
		Story: "two of three control plane nodes are gone, and the bucket takes no snapshot",
		Acts: slices.Concat(newerThanSnapshot, []Act{
			{Title: "restore deletes no data that it could not save", Args: restoreAll, Want: outcome.Failed,
				Says: outcome.NothingDeleted, Faults: `
http: [{method: POST, path: "/*/etcd/**", status: 403}, {method: PUT, path: "/*/etcd/**", status: 403}]`},
			{Title: "the same command works when the bucket is back", Args: restoreAll, Faults: "{}"}, nothingLost})}
)
