package node

import "time"

// quirks are a machine's faults from the fault script. Some are for one boot, others stay.
type quirks struct {
	DiskOrder       bool          // the devices come up in reverse order, once
	OldVersion      string        // the boot is of this version, once
	FallBack        bool          // the boot ends in the other boot entry, which stays the one, once
	LearnerFor      time.Duration // the etcd member stays a learner this long (simulated), once
	LostAtJoin      bool          // power fails between the member's addition and its start, once
	StuckPreparing  bool          // etcd never leaves Preparing, until healed
	UnknownPhase    bool          // from Talos 1.15 on, etcd's phase is one that no version has, until healed
	DamagedSnapshot bool          // an uploaded snapshot is cut short on the disk, until healed
	SmallEphemeral  int64         // EPHEMERAL is made this small, in bytes
	PodHijack       bool          // a pod of the private network configures the machine, if its firewall admits that
	ForeignCert     bool          // the API answers with a certificate of another cluster, until healed
	CertChanges     bool          // the maintenance certificate is new at each contact, until healed
	GatewayMetadata bool          // the metadata service answers through the gateway, until it is switched off
	Forget          string        // what the next boot finds gone: etcd, ephemeral or state
	StuckInstaller  bool          // the installer does not end, until healed
	InstallerSays   string        // the installer fails with this, until healed
	BrokenVersion   string        // the kubelet ends at each start on this version of Talos
	OtherChassis    bool          // a server of a type EM-A11* writes to its disks whatever the IOMMU does
	Dead            bool          // the machine does not start, until healed
	SlowApply       time.Duration // an ApplyConfiguration takes this long (simulated)
}

// takeForBoot returns the quirks for a new boot and removes those that happen once.
func (q *quirks) takeForBoot() quirks {
	now := *q
	q.DiskOrder, q.FallBack, q.OldVersion, q.LearnerFor, q.LostAtJoin, q.Forget = false, false, "", 0, false, ""
	return now
}
