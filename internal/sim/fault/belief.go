package fault

import (
	"fmt"
	"slices"
)

// Belief is something that the region assumes of Scaleway without a recording. A script disproves it
// by its name, which is that of the experiment of bastide probe.
type Belief string

// What the region does if a script disproves a belief is in docs/simulator.md.
const (
	DNSComments   Belief = "dns-comments"
	SecretNames   Belief = "secret-names"
	BackupUpload  Belief = "backup-upload"
	ImageImport   Belief = "image-import"
	PublicBoot    Belief = "public-boot"
	InstanceUUID  Belief = "instance-uuid"
	Console       Belief = "console"
	ARMBoot       Belief = "arm64-boot"
	BastionRanges Belief = "bastion-ranges"
	PrivateBoot   Belief = "private-boot"
	OneLease      Belief = "one-lease"
	HealthChecks  Belief = "health-checks"
	MetalIOMMU    Belief = "metal-iommu"
	MetalMAC      Belief = "metal-mac"
	DatabaseUser  Belief = "database-user"
)

// Beliefs are all that a script can disprove.
var Beliefs = []Belief{DNSComments, SecretNames, BackupUpload, ImageImport, PublicBoot, InstanceUUID, Console, ARMBoot,
	BastionRanges, PrivateBoot, OneLease, HealthChecks, MetalIOMMU, MetalMAC, DatabaseUser}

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
	return slices.Contains(e.script.Disprove, b)
}
