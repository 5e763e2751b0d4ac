package scaleway

import "bastide/internal/estate"

// PlainDisk says whether the estate's image for amd64 has only the file's kernel arguments, as earlier versions of
// bastide built it. A new node then needs no other image, and no Image Factory.
func (inv *Inventory) PlainDisk(t estate.Talos) bool {
	has := map[string]bool{}
	for _, i := range inv.Images() {
		if i.Step != "" && i.Arch == "" && i.Talos == t.Version {
			has[i.Schematic] = true
		}
	}
	return has[t.SchematicID()] && !has[t.For(estate.Node{}).SchematicID()]
}
