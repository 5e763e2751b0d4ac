package blueprint

import "errors"

// Tags of a node's volumes. Talos makes the key of an encrypted disk from the ID of its first server.
const (
	// TagKeyServer has the ID of that server, or NoKeyYet.
	TagKeyServer = "bastide:key-server="
	// NoKeyYet says that no server has booted the volume.
	NoKeyYet = "none"
	// TagKeyOnDisk says that the system disk has that ID in clear, so that any server opens the node's disks.
	TagKeyOnDisk = "bastide:key-on-disk"
	// TagAside replaces the step's tag on a volume that its node no longer uses. It names that step.
	TagAside = "bastide:aside="
)

// VolumeKey is what the tags of an existing volume say about its key. It is zero for one that is not encrypted.
type VolumeKey struct {
	Encrypted bool
	Untagged  bool // its server is there, and the volume does not have that server's ID yet
	Locked    bool // its server is gone, and the next one opens it only after the key was written to the system disk

	Reported NodeKey `json:",omitzero"` // only if no tag says that the volume is encrypted
}

// NodeKey is what a running node says about the key of its disks.
type NodeKey struct {
	UUID   string // from which Talos derives the key
	OnDisk bool   // see TagKeyOnDisk
}

func (k VolumeKey) attribute() Attribute {
	if k.Untagged {
		return routine("key tag", "missing")
	}
	return routine("key tag", "set")
}

// ErrWrongKey says that the ID of a server does not open a disk.
var ErrWrongKey = errors.New("the ID is not the key of the disks")
