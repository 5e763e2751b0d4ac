package estate

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// InstanceType has the properties that decide whether a node can run on it.
type InstanceType struct {
	Name         string
	Cores        int
	Memory       Size
	Arch         string // x86_64 or arm64
	EndOfService bool   // no new ones are made
}

// ARM is the architecture of Instances that need an image of their own, as Scaleway and Talos call it.
const ARM = "arm64"

// InstanceType is what is known of the node's type. It is zero for Elastic Metal, and for a type that the built-in
// table lacks unless the node is of a file with a roster.
func (n Node) InstanceType() InstanceType {
	if t, known := LookupInstanceType(n.Type); known {
		return t
	}
	return n.unlisted
}

// Arch is empty for nodes with the usual processors, or ARM.
func (n Node) Arch() string {
	if n.InstanceType().Arch == ARM {
		return ARM
	}
	return ""
}

// onItsProcessor keeps the type of a node that exists if the file's type has another processor: that could
// not boot the node's disk.
func (e *Estate) onItsProcessor(n Node) Node {
	has := e.Types[n.Name]
	wanted := e.TypeOf(n.Type).Arch
	if n.Metal == nil && has != "" && wanted != "" && (e.TypeOf(has).Arch == ARM) != (wanted == ARM) {
		n.Type, n.NextType = has, n.Type
	}
	n.unlisted = e.Unlisted[n.Type]
	return n
}

// Arches are those of the Instances, in the order of the nodes.
func (e *Estate) Arches() []string {
	var out []string
	for _, n := range e.PossibleNodes() {
		if n.Metal == nil && !slices.Contains(out, n.Arch()) {
			out = append(out, n.Arch())
		}
	}
	return out
}

// validateArches refuses a snapshot that not all Instances could boot.
func (s *source) validateArches(e *Estate) {
	if e.Talos.Snapshot != "" && len(e.Arches()) > 1 && len(e.UnknownTypes()) == 0 {
		s.refuse("talos.snapshot", "cannot boot all nodes", "the estate has Instances with x86_64 and with arm64, and a disk is for one of them",
			"remove talos.snapshot, and bastide builds an image for each")
	}
}

// instanceTypesText lists the Instance types in Scaleway's API on 30 July 2026 (GET
// /products/servers, all zones): name, cores, memory in MiB, architecture, most local
// storage in GB, end of service. All of them accept block volumes and eight private
// networks. bastide asks for the stock when it needs it.
//
//go:embed instance_types.txt
var instanceTypesText string

var instanceTypes = sync.OnceValue(func() []InstanceType {
	var types []InstanceType
	for line := range strings.Lines(instanceTypesText) {
		var t InstanceType
		var mib Size
		var local, end string // nodes use block storage alone, so local storage does not matter
		if _, err := fmt.Sscan(line, &t.Name, &t.Cores, &mib, &t.Arch, &local, &end); err != nil {
			panic(fmt.Sprintf("estate: instance_types.txt: %q: %v", line, err))
		}
		t.Memory, t.EndOfService = mib*MiB, end == "eos"
		types = append(types, t)
	}
	return types
})

// LookupInstanceType finds a type by its name in capitals.
func LookupInstanceType(name string) (InstanceType, bool) {
	for _, t := range instanceTypes() {
		if t.Name == name {
			return t, true
		}
	}
	return InstanceType{}, false
}

func instanceTypeNames() []string {
	var names []string
	for _, t := range instanceTypes() {
		names = append(names, t.Name)
	}
	return names
}
