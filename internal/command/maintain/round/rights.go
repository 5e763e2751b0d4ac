package round

// Rights say what the credentials of a round allow. The file says what of that is wanted.
type Rights uint8

// The rights. A reader has none, an admin all, and the pod in the cluster some.
const (
	BackUp      Rights = 1 << iota // the keyring, and writes to the bucket, to snapshots and to the database
	Copy                           // the replica's key
	LoadDumps                      // a machine that can have PostgreSQL's programs
	Defragment                     // Talos's role os:operator
	Reboot                         // the power of servers, and the record of repairs
	ChangeNodes                    // the certificate authorities, with which nodes are configured
	MarkVolumes                    // the right to patch PersistentVolumes

	AllRights = BackUp | Copy | LoadDumps | Defragment | Reboot | ChangeNodes | MarkVolumes
)

// Can says whether the round has all of some rights.
func (r *Round) Can(needed Rights) bool { return r.Rights&needed == needed }
