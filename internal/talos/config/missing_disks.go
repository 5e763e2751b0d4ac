package config

import (
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

// missingDisk warns of an item of machine.disks on an Instance, whose disks are all in use. It is no refusal, because
// someone may have attached a volume to a running node.
func missingDisk(device string) string {
	return "machine.disks partitions " + device + ", but bastide gives an Instance no free disk, and Talos does not " +
		"start without it; remove the item from the patch, and keep the data in a PersistentVolumeClaim"
}

// missingDisks are those warnings for one node, which a plan shows.
func (r rules) missingDisks(p config.Provider) (warnings []string) {
	for _, disk := range p.RawV1Alpha1().MachineConfig.MachineDisks {
		if disk != nil && r.node.Metal == nil {
			warnings = append(warnings, missingDisk(disk.Device()))
		}
	}
	return warnings
}

// missingDiskNotes are those warnings at the lines of a patch, which validate shows.
func (r *Renderer) missingDiskNotes(file string, doc *yaml.Node) (notes []note) {
	isInstance := func(n estate.Node) bool { return n.Metal == nil && slices.Contains(r.allPatchesOf(n), file) }
	for _, disk := range itemsIn(doc, "machine.disks") {
		device, _ := scalar(disk, "device")
		if directive, _ := scalar(disk, "$patch"); directive == "" && slices.ContainsFunc(r.nodes, isInstance) {
			notes = append(notes, note{disk.Line, missingDisk(device)})
		}
	}
	return notes
}
