package hardware

// Partition is a part of a volume as a rescue system sees it.
type Partition struct {
	Label, Format string // Format is lsblk's word; empty for none
	SizeBytes     int64
	Passphrases   []string // open it, if it is encrypted
	Content       []byte   // nil where only a simulated node can read it
}

// Volumes shows what machines left on their volumes to the rescue system of an Instance.
type Volumes interface {
	Partitions(v Volume) ([]Partition, error)
	// UserVolumes returns the sizes of Talos's user volumes on a volume, by the labels of their partitions.
	UserVolumes(volumeID string) (map[string]int64, error)
	// WritePartition replaces the content of a partition that has one.
	WritePartition(v Volume, label string, content []byte) error
}
