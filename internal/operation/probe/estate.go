package probe

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"path/filepath"
	"slices"

	"bastide/internal/estate"
)

// Name is the estate of the probe of an estate. It is longer than a file allows, so no real estate has it.
func Name(of string) string {
	sum := sha256.Sum256([]byte(of))
	name := "probe-" + of + "-"
	return name + hex.EncodeToString(sum[:])[:max(4, estate.MaxNameLength+1-len(name))]
}

// The cheapest types.
const (
	x86Type      = "PLAY2-PICO"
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
	if file.DNS != nil {
		e.DNS = &estate.DNS{Zone: file.DNS.Zone}
	}
	for _, set := range sets {
		pool := estate.Pool{Name: string(set), Count: 1, Type: x86Type, Disk: estate.Disk{Size: 10e9}}
		switch set {
		case ARM:
			n := nodeOf(file, func(n estate.Node) bool { return n.Metal == nil && n.Arch() == estate.ARM })
			pool.Type = armType
			pool.Zones = []string{cmp.Or(n.Zone, file.Home())}
		case Metal:
			n := nodeOf(file, func(n estate.Node) bool { return n.Metal != nil })
			pool = estate.Pool{Name: pool.Name, Count: 1, Type: cmp.Or(n.Type, metalType),
				Zones: []string{cmp.Or(n.Zone, file.Home())},
				Metal: &estate.Metal{Disk: estate.MetalDisk{Path: "/dev/sda"}}}
			if n.Metal != nil { // never its billing, which may be by the month
				pool.Metal.Disk = n.Metal.Disk
			}
		case Database:
			e.Services.Postgres = &estate.Postgres{Type: databaseType, Backup: estate.DatabaseBackup{Disabled: true},
				Users: []estate.DatabaseUser{{Name: firstUser}}}
			if p := file.Services.Postgres; p != nil {
				e.Services.Postgres.Engine = p.Engine
			}
			continue
		}
		e.Pools = append(e.Pools, pool)
	}
	estate.Default(e)
	e.ControlPlane.Count = 0
	e.Network.Mode = mode
	return e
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
