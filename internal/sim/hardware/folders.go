package hardware

// A node finds an attached volume of Block Storage in DeviceFolder, under DevicePrefix and the volume's ID.
const (
	DeviceFolder = "/dev/disk/by-id"
	DevicePrefix = "scsi-0SCW_sbs_volume-"
)

// Folders is implemented by Machines whose pods write real files. An attached volume is a folder of its server,
// whether that runs or not. Everywhere else, the content is a tar archive. Calls return when they have taken effect.
type Folders interface {
	// PlugVolume gives a server a folder with the files of an archive, which may be empty.
	PlugVolume(serverID, volumeID string, content []byte) error
	// ReadVolume returns the files that the folder has now.
	ReadVolume(serverID, volumeID string) ([]byte, error)
	// UnplugVolume deletes the folder. A mount that is left on the node has no files, and accepts none.
	UnplugVolume(serverID, volumeID string) error
}
