package fault

import (
	"fmt"
	"slices"
)

// Belief is something that the region assumes of Scaleway without a recording. A script disproves it
// by its name, which is that of the experiment of bastide probe.
type Belief string

// The beliefs, each with what the region does if a script disproves it.
const (
	DNSComments   Belief = "dns-comments"   // drops the comments of records
	SecretNames   Belief = "secret-names"   // frees the name of a deleted secret
	BackupUpload  Belief = "backup-upload"  // denies parts of an upload, and ACLs, to a key that cannot read
	ImageImport   Belief = "image-import"   // fails each import
	PublicBoot    Belief = "public-boot"    // an Instance with a public address never answers
	InstanceUUID  Belief = "instance-uuid"  // Talos reports another UUID at each boot
	Console       Belief = "console"        // Talos reports no serial console
	ARMBoot       Belief = "arm64-boot"     // an Instance with arm64 never answers
	BastionRanges Belief = "bastion-ranges" // refuses ranges while the bastion is off
	PrivateBoot   Belief = "private-boot"   // an Instance without a public address never answers
	OneLease      Belief = "one-lease"      // a second default route leads nowhere, and wins a tie
	HealthChecks  Belief = "health-checks"  // sends them from 198.18.0.1
	BastionSource Belief = "bastion-source" // connects from another private address
	MetalIOMMU    Belief = "metal-iommu"    // Talos logs a fault of the IOMMU
	MetalMAC      Belief = "metal-mac"      // Talos reports another MAC address than IPAM
	DatabaseUser  Belief = "database-user"  // keeps the first user an admin
	RestoreError  Belief = "restore-error"  // shows a backup as ready after its restore has failed
	RestoreGrants Belief = "restore-grants" // restores the GRANTs of a dump
	StandbyDetach Belief = "standby-detach" // detaches no volume from an Instance that is stopped in place

	DatabaseRestore Belief = "database-restore" // gives restored tables to its own role
	EndpointMove    Belief = "endpoint-move"    // a private endpoint gets another ID and address when it is migrated
	UpgradeDetached Belief = "upgrade-detached" // refuses to upgrade a database that has no endpoint
)

// Beliefs are all that a script can disprove.
var Beliefs = []Belief{DNSComments, SecretNames, BackupUpload, ImageImport, PublicBoot, InstanceUUID, Console, ARMBoot,
	BastionRanges, PrivateBoot, OneLease, HealthChecks, BastionSource, MetalIOMMU, MetalMAC, DatabaseUser,
	RestoreError, RestoreGrants, StandbyDetach, DatabaseRestore, EndpointMove, UpgradeDetached}

func checkBeliefs(names []Belief) error {
	for _, b := range names {
		if !slices.Contains(Beliefs, b) {
			return fmt.Errorf("%q is not one of %v", b, Beliefs)
		}
	}
	return nil
}

// Disproves reports whether the region has to do the opposite of a belief.
func (e *Engine) Disproves(b Belief) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Contains(e.script.Disprove, b) || slices.Contains(e.seeded.Disprove, b)
}
