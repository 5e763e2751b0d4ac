package estate

import (
	"slices"

	"bastide/internal/input"
)

// If the file omits talos.diskEncryption, talos.workloadIsolation or network.preferPrivateRoute, new nodes get the
// setting, and running nodes keep what they have. A patch with the same subject counts as written for its pool.

// firstToIsolate is the first version of Talos whose containerd starts reliably with workload isolation.
const firstToIsolate = "v1.14.2"

// Omitted says which of its settings a running node keeps, because the file does not decide them.
type Omitted struct{ Encryption, Isolation, PrivateRoute bool }

// OmittedFor returns the settings that the file leaves to a node.
func (e *Estate) OmittedFor(n Node) Omitted {
	return Omitted{
		Encryption:   e.Talos.DiskEncryption == nil && !e.patchesPool(n.Pool, e.encryptingPatches),
		Isolation:    e.Talos.WorkloadIsolation == nil && !e.patchesPool(n.Pool, e.isolatingPatches),
		PrivateRoute: e.Network.PreferPrivateRoute == nil && n.Metal == nil && !e.Public(),
	}
}

// Encrypts reports whether a node encrypts its disks if it is new. By default, one with local volumes does not: they
// have no backup, and a new mainboard would make them unreadable.
func (e *Estate) Encrypts(n Node) bool {
	if n.Metal != nil && n.Metal.Unencrypted {
		return false
	}
	return is(e.Talos.DiskEncryption) || (e.OmittedFor(n).Encryption && len(n.LocalVolumes()) == 0)
}

// Isolates reports whether a node runs its pods apart from Talos's services if it is new.
func (e *Estate) Isolates(n Node) bool {
	return is(e.Talos.WorkloadIsolation) || (e.OmittedFor(n).Isolation && !precedes(e.Talos.Version, firstToIsolate))
}

// PrefersPrivateRoute reports whether new Instances rank the routes of the private network first.
func (e *Estate) PrefersPrivateRoute() bool {
	return !isOff(e.Network.PreferPrivateRoute) && !e.Public()
}

func isOff(setting *bool) bool { return setting != nil && !*setting }

// notePatch records whether a patch has its own disk encryption or isolation. The renderer reports its mistakes.
func (e *Estate) notePatch(file string, data []byte) {
	docs, _ := input.Documents(data)
	for _, doc := range docs {
		var kind string
		if n := valueAt(doc, "kind"); n != nil {
			kind = n.Value
		}

		if kind == "SecurityProfileConfig" {
			e.isolatingPatches = append(e.isolatingPatches, file)
		}
		name := nameOf(doc)
		ofSystem := kind == "VolumeConfig" && (name == "STATE" || name == "EPHEMERAL")
		if (ofSystem && valueAt(doc, "encryption") != nil) || valueAt(doc, "machine", "systemDiskEncryption") != nil {
			e.encryptingPatches = append(e.encryptingPatches, file)
		}
	}
}

// patchesPool reports whether one of some patches applies to a node of a pool.
func (e *Estate) patchesPool(pool string, files []string) bool {
	if len(files) == 0 {
		return false
	}

	p := e.Talos.Patches
	applied := slices.Concat(p.All, p.Workers, p.Pools[pool])
	if pool == ControlPlanePool {
		applied = slices.Concat(p.All, p.ControlPlane)
	}
	for node, patches := range p.Nodes {
		if of, _, _ := e.ParseName(node); of == pool {
			applied = append(applied, patches...)
		}
	}
	return slices.ContainsFunc(applied, func(file string) bool { return slices.Contains(files, file) })
}
