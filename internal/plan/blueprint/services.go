package blueprint

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// services adds the managed services. They do not depend on nodes, nor nodes on them.
func (b *builder) services() {
	if p := b.e.Services.Postgres; p != nil {
		b.postgres(p)
	}
	for _, v := range b.e.Services.Buckets {
		b.g.add(Step{Kind: KindBucket, Name: v.Name, Spec: bucketSpec(v)})
	}
	if r := b.e.Services.Registry; r != nil {
		b.g.add(Step{Kind: KindRegistry, Name: r.Name, Spec: Registry{Public: r.Public, Description: r.Description}})
	}
	b.podRegistry()
	for _, v := range b.e.Services.Secrets {
		dir, name := path.Split("/" + v.Name)
		b.g.add(Step{Kind: KindSecret, Name: v.Name, Spec: Secret{Name: name, Path: path.Clean(dir), Type: v.Type, Tags: v.Tags,
			Protected: v.Protected}})
	}
	if b.e.Network.EdgeAddress == "reserved" {
		b.g.add(Step{Kind: KindEdgeIP, Name: b.name("edge"), Spec: EdgeIP{Zone: b.zone}})
	}
	if d := b.e.DNS; d != nil && d.API != "" {
		b.record(RecordName(d.API, d.Zone),
			DNSRecord{Zone: canonicalName(d.Zone), Type: "A", TTL: d.TTL, Targets: b.apiAddresses()})
	}
}

func (b *builder) postgres(p *estate.Postgres) {
	// The instance takes any free address, so all others are booked first.
	needs := []string{b.network_}
	for _, n := range b.e.Nodes() {
		if _, ok := b.g.Step(addressID(n.Name)); !ok {
			b.address(n.Name, n.Name)
		}
	}
	for _, s := range b.g.Steps {
		if s.Kind == KindAddress {
			needs = append(needs, s.ID)
		}
	}
	spec := Postgres{
		Name: PostgresName(b.e.Name), Network: b.network_, Engine: cmp.Or(p.Engine, b.e.DumpedEngine), Type: p.Type,
		HighAvailability: p.HighAvailability,
		Size:             p.Volume.Size, IOPS: p.Volume.IOPS,
		Backup: backup(p.Backup), Settings: p.Settings, Encrypted: p.Encrypted,
	}
	if len(p.Users) > 0 {
		spec.FirstUser = p.Users[0].Name
	}
	id := b.g.add(Step{Kind: KindPostgres, Name: spec.Name, Needs: needs, Spec: spec})
	needs = []string{id}
	for _, name := range p.Databases {
		needs = append(needs, b.g.add(Step{Kind: KindPostgresDatabase, Name: name, Needs: []string{id},
			Spec: PostgresDatabase{Postgres: id}}))
	}
	for _, u := range p.Users {
		store := b.g.add(Step{Kind: KindPostgresSecret, Name: u.Name, Spec: PostgresSecret{
			Name: u.Name, Path: PasswordsPath(b.e.Name), Type: "database_credentials",
			Description: "made by bastide for the estate " + b.e.Name}})
		// Scaleway refuses simultaneous changes of privileges on one instance, so users are changed
		// one after the other.
		needs = append(needs[:len(needs):len(needs)], b.g.add(Step{Kind: KindPostgresUser, Name: u.Name,
			Needs: append([]string{store}, needs...), Spec: PostgresUser{
				Postgres: id, Store: store, Admin: u.Admin, Database: u.PasswordVersion, Secret: u.PasswordVersion,
				Privileges: Privileges(u, p.Databases), Login: login(u, p.Databases),
			}}))
	}
}

// GatewayName is the name of an estate's gateway, and of its addresses.
func GatewayName(estate string) string { return estate + "-gateway" }

func PostgresName(estate string) string { return estate + "-postgres" }

// PasswordsPath is the folder in Secret Manager with the passwords of the database users, one
// secret each.
func PasswordsPath(name string) string { return estate.PasswordsPath(name) }

// Privileges returns a user's privileges, without databases that it may not use.
func Privileges(u estate.DatabaseUser, databases []string) map[string]string {
	out := map[string]string{}
	for _, name := range databases {
		permission, said := u.Privileges[name]
		if u.Privileges == nil {
			permission, said = "all", true
		}
		if said && permission != "none" {
			out[name] = permission
		}
	}
	return out
}

// login is the database in a user's secret: the first one that the user may use, or else the
// default database.
func login(u estate.DatabaseUser, databases []string) string {
	mine := Privileges(u, databases)
	for _, name := range databases {
		if mine[name] != "" {
			return name
		}
	}
	return "rdb"
}

func backup(b estate.DatabaseBackup) BackupSchedule {
	if b.Disabled {
		return BackupSchedule{Disabled: true}
	}
	return BackupSchedule{EveryHours: b.EveryHours, KeepDays: b.KeepDays}
}

func bucketSpec(v estate.Bucket) Bucket {
	spec := Bucket{Access: AccessPrivate, Versioning: v.Versioning, Tags: v.Tags}
	for _, r := range v.Lifecycle {
		spec.Lifecycle = append(spec.Lifecycle, LifecycleText(r))
	}
	for _, r := range v.CORS {
		spec.CORS = append(spec.CORS, CORSText(r))
	}
	slices.Sort(spec.Lifecycle) // their order does not matter
	return spec
}

// LifecycleText is the canonical form of a lifecycle rule.
func LifecycleText(r estate.LifecycleRule) string {
	return fmt.Sprintf("%s %q expire %d, old versions %d, uploads %d days", r.Name, r.Prefix, r.ExpireDays, r.OldVersionDays, r.AbortDays)
}

// CORSText is the canonical form of a CORS rule.
func CORSText(r estate.CORSRule) string {
	return fmt.Sprintf("%s from %s, headers %s, expose %s, %d s", sorted(r.Methods), sorted(r.Origins), sorted(r.Headers),
		sorted(r.ExposeHeaders), r.MaxAgeSeconds)
}

// record adds a name with the addresses of its targets.
func (b *builder) record(name string, spec DNSRecord, needs ...string) {
	if len(spec.Targets) == 0 {
		return // the edge has no nodes now
	}
	for _, id := range spec.Targets {
		a, known := b.addresses[id]
		if !known {
			a, known = b.booked[id]
		}
		if !known {
			spec.Values = nil // all or none
			break
		}
		spec.Values = append(spec.Values, a.String())
	}
	b.g.add(Step{Kind: KindDNSRecord, Name: name, Needs: slices.Concat(spec.Targets, needs), Spec: spec})
}

// apiAddresses are the steps with the addresses of the Kubernetes API.
func (b *builder) apiAddresses() []string {
	if !b.e.Public() {
		return []string{addressID(b.name("api"))}
	}
	return b.publicAddresses(func(n estate.Node) bool { return n.Role == estate.RoleControlPlane })
}

// RecordName returns the full name of a record, in lower case and without a final dot. In the file,
// names are relative to the zone, and @ is the zone itself.
func RecordName(relative, zone string) string {
	zone = canonicalName(zone)
	if name := canonicalName(relative); name != "@" && name != "" {
		return name + "." + zone
	}
	return zone
}

func canonicalName(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

// sorted joins words whose order does not matter.
func sorted(words []string) string {
	return strings.Join(slices.Sorted(slices.Values(words)), " ")
}
