package probe

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"path/filepath"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
)

// Name is the estate of the probe of an estate. It is longer than a file allows, so no real estate has it.
func Name(of string) string {
	sum := sha256.Sum256([]byte(of))
	name := "probe-" + of + "-"
	return name + hex.EncodeToString(sum[:])[:max(4, estate.MaxNameLength+1-len(name))]
}

// The cheapest types, for a file that has no server of the kind.
const (
	armType      = "BASIC2-A2C-4G"
	metalType    = "EM-A116X-SSD"
	databaseType = "DB-DEV-S"
)

// firstUser is the user with which the probe's database is created.
const firstUser = "probe"

// probeEstate builds the probe's estate for some sets of experiments. Each set gets a pool of one node with the set's
// name, or a database. It has no control plane. From the file it takes the place, the image and the admins' ranges.
func probeEstate(file *estate.Estate, mode string, sets ...Set) *estate.Estate {
	off := false
	e := &estate.Estate{
		Name: Name(file.Name), Dir: folder(file), Scaleway: file.Scaleway, Secrets: file.Secrets,
		Kubernetes: estate.Kubernetes{Version: file.Kubernetes.Version},
		Talos: estate.Talos{Version: file.Talos.Version, Extensions: file.Talos.Extensions,
			KernelArgs: file.Talos.KernelArgs, Image: file.Talos.Image},
		Network: estate.Network{CIDR: estate.Prefix{Prefix: netip.MustParsePrefix("172.16.0.0/22")}},
		Admin:   estate.Admin{CIDRs: file.Admin.CIDRs, OpenToTheWorld: file.Admin.OpenToTheWorld},
		Addons:  estate.Addons{Defaults: &off},
	}
	e.Store.Bucket = bucket(file)
	e.Unlisted = file.Unlisted
	if file.DNS != nil {
		e.DNS = &estate.DNS{Zone: file.DNS.Zone}
	}
	for _, set := range sets {
		n := modelOf(file, set)
		pool := estate.Pool{Name: string(set), Count: 1, Type: n.Type, Zones: []string{cmp.Or(n.Zone, file.Home())},
			Disk: n.Disk, Ephemeral: n.Ephemeral, Extensions: n.Extensions}
		switch set {
		case ARM:
			pool.Type = cmp.Or(n.Type, armType)
		case Metal:
			pool.Type = cmp.Or(n.Type, metalType)
			pool.Zones = []string{cmp.Or(n.Zone, metalZone(file))}
			pool.Metal = &estate.Metal{Disk: estate.MetalDisk{Path: "/dev/sda"}}
			if n.Metal != nil { // never its billing, which may be by the month
				pool.Metal.Disk = n.Metal.Disk
			}
		case Database:
			e.Services.Postgres = &estate.Postgres{Type: databaseType, Backup: estate.DatabaseBackup{Disabled: true},
				Users:     []estate.DatabaseUser{{Name: firstUser}},
				Databases: []string{busyDatabase, restoredDatabase, sourceDatabase, brokenDatabase}}
			if p := file.Services.Postgres; p != nil {
				e.Services.Postgres.Engine = p.Engine
				e.Services.Postgres.Type = p.Type
				e.Services.Postgres.Encrypted = p.Encrypted
			}
			continue
		}
		e.Pools = append(e.Pools, pool)
	}
	estate.Default(e)
	e.Talos.DiskEncryption = new(false) // only a configurable estate gets the safeguards of nodes
	e.Talos.FirstBootFirewall = new(false)
	e.ControlPlane.Count = 0
	e.Network.Mode = mode
	return e
}

// metalZone returns a zone of the file's region that sells Elastic Metal, if possible the home zone.
func metalZone(file *estate.Estate) string {
	chosen := file.Home()
	for _, zone := range scaleway.MetalZones() {
		if string(zone) == file.Home() {
			return file.Home()
		}
		if estate.RegionOf(string(zone)) == file.Scaleway.Region {
			chosen = string(zone)
		}
	}
	return chosen
}

// configurable turns the first pool of a probe's estate into its control plane, so that its node can run a whole
// configuration. It gets those settings of the file that decide how a node boots. It gets no patches: they can have
// secrets, or make the node join something as if it were the estate's.
func configurable(e, file *estate.Estate) *estate.Estate {
	p := e.Pools[0]
	e.ControlPlane = estate.ControlPlane{Count: 1, Names: []string{nodeName(e, Set(p.Name))},
		Type: p.Type, Zones: p.Zones, Disk: p.Disk, Ephemeral: p.Ephemeral}
	e.Talos.Extensions = e.ExtensionsOf(p.Name)
	e.Pools = e.Pools[1:]
	e.Talos.Snapshot = file.Talos.Snapshot
	e.Talos.FirstBootFirewall = new(file.GuardsFirstBoot())
	e.Talos.DiskEncryption = new(encrypts(file))
	e.Talos.WorkloadIsolation = file.Talos.WorkloadIsolation
	if !file.Public() { // the image's firewall has an address of this range
		e.Network.CIDR = file.Network.CIDR
		e.Network.PreferPrivateRoute = file.Network.PreferPrivateRoute
		e.Network.Pods = file.Network.Pods
		e.Network.Services = file.Network.Services
	}
	return e
}

// encrypts reports whether a file has a node that encrypts its disks.
func encrypts(e *estate.Estate) bool { return nodeOf(e, e.Encrypts).Name != "" }

// nodeName is the name of the node of a set, whatever its role is.
func nodeName(e *estate.Estate, set Set) string { return e.NodeName(string(set), 1) }

// modelOf is the node of the file whose type, zone, disks and extensions the server of a set gets, or the zero value.
// The set with the file's network mode copies a control plane node, and the other one a worker if there is one.
func modelOf(file *estate.Estate, set Set) estate.Node {
	switch set {
	case ARM:
		return nodeOf(file, func(n estate.Node) bool { return n.Metal == nil && n.Arch() == estate.ARM })
	case Metal:
		return nodeOf(file, func(n estate.Node) bool { return n.Metal != nil })
	}
	worker := nodeOf(file, func(n estate.Node) bool {
		return n.Metal == nil && n.Role == estate.RoleWorker && !n.Extra
	})
	if worker.Name != "" && (set == Private) == file.Public() {
		return worker
	}
	return nodeOf(file, func(n estate.Node) bool { return n.Role == estate.RoleControlPlane })
}

// anyMode makes an inventory look for the resources of private and of public estates.
const anyMode = ""

// nodeOf is the first node of a kind that a file can have, or the zero value.
func nodeOf(file *estate.Estate, is func(estate.Node) bool) estate.Node {
	nodes := file.PossibleNodes()
	if i := slices.IndexFunc(nodes, is); i >= 0 {
		return nodes[i]
	}
	return estate.Node{}
}

// bucket has the probe's lock and images. It is created first and deleted last, so it shows that something
// may be left.
func bucket(file *estate.Estate) string {
	sum := sha256.Sum256([]byte(file.Scaleway.Project + "/" + file.Scaleway.Region + "/" + Name(file.Name)))
	return "bastide-probe-" + hex.EncodeToString(sum[:16])
}

// folder has the host key of the probe's bastion.
func folder(file *estate.Estate) string { return filepath.Join(file.Dir, ".bastide", "probe") }
