package plan

// Each of these begins a line of an action's Detail that names a loss on a node. The code that writes such lines and
// the summary of a plan share them, so they can be reworded here.
const (
	LostPartitions       = "lost: all data in the partitions"
	LostUserVolumes      = "lost: the data in the user volumes"
	LostLocalVolumes     = "lost: the data in the local PersistentVolumes"
	LostHostPaths        = "lost: the data in hostPath volumes of"
	LostEmptyDirs        = "lost: the data in emptyDir volumes of"
	LostEphemeralVolumes = "lost: the data in ephemeral volumes of"
	LostBarePods         = "lost with their logs, because they have no controller: the pods"
	LostManualSettings   = "lost, because the file does not set it:"
	LostUnknown          = "not known, so this list is not complete:"
	LostWork             = "interrupted before their work is done: the pods"
)

// Each of these follows the name of an object in the Detail of an add-on, after a colon. A plan counts the objects
// that have the same one.
const (
	ObjectDeleted   = "is deleted"
	ObjectMissing   = "does not exist"
	ObjectTakenOver = "exists, and becomes part of the add-on"
	ObjectStays     = "stays, because " // the reason follows
)
