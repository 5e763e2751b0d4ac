package estate

import (
	"fmt"
	"slices"
)

// comfortableMemory is Talos's recommendation for a control plane node, a little under 4
// GiB.
const comfortableMemory = 3946 * MiB

// Warnings are valid but risky settings that the file does not acknowledge. They have paths, but no lines.
func (e *Estate) Warnings() Problems { return slices.DeleteFunc(e.allWarnings(), e.accepts) }

// allWarnings includes the acknowledged ones.
func (e *Estate) allWarnings() Problems {
	ws := slices.Clone(e.passedOver)
	warn := func(path, what, why, hint string) {
		ws = append(ws, newWarning(path, what, why, hint))
	}
	if m, known := MinorOf(e.Talos.Version); known && m.Minor < ProvenTalos().Minor {
		warn(about("talos.version", e.Talos.Version+"/ended"),
			fmt.Sprintf("%s has had no community support since %s", e.Talos.Version, m.Ended),
			fmt.Sprintf("it ended with Talos %s, so new security holes stay open", m.Until),
			"choose "+ProvenTalos().Newest+" or a later patch release")
	}
	e.unknownVersionWarnings(warn)
	if r := e.Store.Replica; r != nil {
		r.warnings(warn)
	}
	e.backupWarnings(warn)
	if e.ControlPlane.Count == 1 {
		warn("controlPlane.count", "is 1", "if you lose that node, you lose the cluster", "write 3 for anything that matters")
	}
	e.etcdInZones(warn)
	if t, ok := LookupInstanceType(e.ControlPlane.Type); ok && t.Memory < comfortableMemory {
		warn(about("controlPlane.type", t.Name+"/small"), fmt.Sprintf("%s has %s of memory", t.Name, t.Memory),
			"Talos recommends 4 GiB for a control plane node", "choose PLAY2-NANO or larger")
	}
	if e.Public() && !e.Addons.Cilium.On() {
		warn("addons.cilium", "is off", "what pods send to other nodes crosses the internet, and nothing encrypts it", "switch it on, or install a network plug-in that encrypts")
	}
	if e.nodeCount() == e.ControlPlane.Count && len(e.ApplicationNodes()) == 0 {
		warn("pools", "there is no worker", "control plane nodes do not run your applications",
			"add a pool, or write `workloads: true` under controlPlane")
	}
	noNodeWarnings(e, warn)
	ws = append(ws, kataWarnings(e, nil)...)
	e.firstBootWarning(warn)
	e.Talos.isolationWarning(warn)
	e.openWarning(warn)
	e.Kubernetes.PublicAPI.warnings(warn)
	e.peopleWarnings(warn)
	e.shutDoorWarnings(warn)
	e.adminAccessWarnings(warn)
	e.Maintenance.Alerts.heartbeatWarning(warn)
	e.podWarnings(warn)
	e.offerWarnings(warn)
	ws = append(ws, e.vulnerableVersions()...)
	e.untestedVersionWarnings(warn)
	e.externalHostWarning(warn)
	if e.Edge.Serves() && !e.Public() && e.Edge.Pools != nil && len(e.Edge.Pools) == 0 {
		warn(about("edge.pools", "none/listed"), "is empty",
			"it does not switch the proxy off: Kubernetes then chooses its nodes", "name pools, or remove the line")
	}
	e.proxyWarning(warn)
	e.taintWarnings(warn)
	e.tenantWarnings(warn)
	rangeWarnings("admin.cidrs", e.Admin.CIDRs, warn)
	rangeWarnings(kubernetesRanges, e.Admin.KubernetesCIDRs, warn)
	for i, p := range e.Pools {
		if IsMetal(p.Type) && !slices.Contains(metalTypes, p.Type) {
			warn(about(indexed("pools", i)+".type", p.Type),
				p.Type+" is not a type of Elastic Metal that bastide has seen",
				"up refuses it if the zone does not offer it",
				suggest(p.Type, metalTypes, "compare it with: scw baremetal offer list"))
		}
	}
	if p := e.Services.Postgres; p != nil {
		if p.Backup.Disabled {
			warn("services.postgres.backup.disabled", "is true", "you could not restore deleted data",
				"remove the line, unless you make your own backups")
		}
		if databaseType.MatchString(p.Type) && !slices.Contains(databaseTypes, p.Type) {
			warn(about("services.postgres.type", p.Type), p.Type+" is not a node type that bastide has seen",
				"up creates nothing with it unless Scaleway offers it",
				suggest(p.Type, databaseTypes, "compare it with: scw rdb node-type list"))
		}
	}
	e.Tenants.nameSubjects(ws)
	return ws
}
