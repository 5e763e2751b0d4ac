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
		Encryption:   e.Talos.DiskEncryption == nil && !e.patchesPool(n.Pool, e.patched.encryption),
		Isolation:    e.Talos.WorkloadIsolation == nil && !e.patchesPool(n.Pool, e.patched.isolation),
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

// patchSubjects lists the patches that have the subject of a default, or data.
type patchSubjects struct{ encryption, isolation, apiAccess, userVolumes []string }

// note records whether a patch has one of these subjects. The renderer reports its mistakes.
func (p *patchSubjects) note(file string, data []byte) {
	docs, _ := input.Documents(data)
	for _, doc := range docs {
		root := doc.Content[0]
		has := func(keys ...string) bool { return valueAt(root, keys...) != nil }
		isKind := func(kind string) bool { return has("kind") && valueAt(root, "kind").Value == kind }

		ofSystem := isKind("VolumeConfig") && (nameOf(root) == "STATE" || nameOf(root) == "EPHEMERAL")
		if (ofSystem && has("encryption")) || has("machine", "systemDiskEncryption") {
			p.encryption = append(p.encryption, file)
		}
		if isKind("UserVolumeConfig") {
			p.userVolumes = append(p.userVolumes, file)
		}
		if isKind("SecurityProfileConfig") {
			p.isolation = append(p.isolation, file)
		}
		if isKind("KubeTalosAPIAccessConfig") || has("machine", "features", "kubernetesTalosAPIAccess") {
			p.apiAccess = append(p.apiAccess, file)
		}
	}
}

// GivesUserVolumes reports whether the nodes of a pool get local volumes, or user volumes from a patch.
func (e *Estate) GivesUserVolumes(pool string) bool {
	return e.patchesPool(pool, e.patched.userVolumes) || slices.ContainsFunc(e.Pools, func(p Pool) bool {
		return p.Name == pool && p.Metal != nil && len(p.Metal.Volumes) > 0
	})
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
