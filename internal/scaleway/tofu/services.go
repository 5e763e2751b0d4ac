package tofu

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

func (x *exporter) postgres(r Resource, s blueprint.Postgres) {
	b := x.resource(r).set("name", s.Name).set("engine", s.Engine).set("node_type", s.Type).set("is_ha_cluster", s.HighAvailability)
	if s.IOPS > 0 { // otherwise it uses the disk of its node
		b.set("volume_type", fmt.Sprintf("sbs_%dk", s.IOPS/1000)).set("volume_size_in_gb", int(s.Size/estate.GB))
	}
	b.some("encryption_at_rest", r.Encrypted).some("disable_backup", s.Backup.Disabled).
		some("backup_schedule_frequency", s.Backup.EveryHours).some("backup_schedule_retention", s.Backup.KeepDays).
		some("tags", r.Tags).some("init_settings", r.InitSettings)
	if len(x.estate.Services.Postgres.Settings) > 0 {
		b.say("The provider compares all settings, also those that Scaleway chose.").set("settings", s.Settings)
	}
	if s.Network != "" {
		b.open("private_network").set("pn_id", x.id(s.Network)).set("enable_ipam", true)
	}
	b.keep()
}

// inside is the provider's ID of something in a database instance.
func (x *exporter) inside(postgres string, names ...string) string {
	return x.estate.Scaleway.Region + "/" + x.steps[postgres].ID + "/" + strings.Join(names, "/")
}

func (x *exporter) database(r Resource, s blueprint.PostgresDatabase) {
	x.resourceAt(r, x.inside(s.Postgres, r.Name)).set("instance_id", x.id(s.Postgres)).set("name", r.Name).keep()
}

func (x *exporter) password(r Resource, s blueprint.PostgresSecret) {
	x.secret(r, blueprint.Secret{Name: s.Name, Path: s.Path, Type: s.Type, Protected: s.Protected})
}

func (x *exporter) user(r Resource, s blueprint.PostgresUser) {
	password := x.passwordOf(r, s)
	x.resourceAt(r, x.inside(s.Postgres, r.Name)).set("instance_id", x.id(s.Postgres)).set("name", r.Name).set("is_admin", s.Admin).
		set("password_wo", password).set("password_wo_version", max(s.Database, 1)).keep().
		ignore("The provider cannot read this back. Delete the next line to let it set the password.", "password_wo_version")
	const privilege = "scaleway_rdb_privilege"
	for _, name := range slices.Sorted(maps.Keys(s.Privileges)) {
		database := blueprint.ID(blueprint.KindPostgresDatabase, name)
		if x.labels[database] == "" {
			continue // it was deleted between two listings
		}
		x.declare(r, privilege, x.label(privilege, r.Name+"_on_"+name), x.inside(s.Postgres, name, r.Name)).
			set("instance_id", x.id(s.Postgres)).set("user_name", x.attribute(r.Step, "name")).
			set("database_name", x.attribute(database, "name")).set("permission", s.Privileges[name])
	}
}

// passwordOf declares where a user's password comes from, because the provider takes no user without one.
func (x *exporter) passwordOf(user Resource, s blueprint.PostgresUser) expr {
	label := x.labels[user.Step] + "_password"
	f := x.fileOf(user).say("The password stays out of the plan and the state.")
	if s.Secret == 0 {
		f.open("variable", label).set("description", "The password of "+user.Name+", which is not in Secret Manager").
			set("type", expr("string")).set("sensitive", true).set("ephemeral", true)
		return expr("var." + label)
	}
	f.open("ephemeral", "scaleway_secret_version", label).
		set("secret_id", x.id(blueprint.ID(blueprint.KindPostgresSecret, user.Name))).set("revision", "latest_enabled")
	return expr("jsondecode(base64decode(ephemeral.scaleway_secret_version." + label + ".data)).password")
}

func (x *exporter) secret(r Resource, s blueprint.Secret) {
	x.resource(r).set("name", s.Name).set("path", s.Path).set("type", s.Type).some("description", r.Description).
		some("protected", s.Protected).some("tags", r.Tags).keep()
}

func (x *exporter) registry(r Resource, s blueprint.Registry) {
	b := x.resource(r).set("name", r.Name).set("description", r.Description).set("is_public", s.Public)
	if !s.ForPod {
		b.keep()
	}
}

// bucket names the project in the import, because object storage takes the API key's own otherwise.
func (x *exporter) bucket(r Resource, s blueprint.Bucket) {
	b := x.resourceAt(r, x.place(r)+"/"+r.Name+"@"+x.estate.Scaleway.Project).set("name", r.Name).some("tags", r.BucketTags)
	b.open("versioning").set("enabled", s.Versioning == "enabled")
	buckets := x.estate.Services.Buckets
	file := buckets[slices.IndexFunc(buckets, func(b estate.Bucket) bool { return b.Name == stepName(r.Step) })]
	for _, rule := range file.Lifecycle {
		l := b.open("lifecycle_rule").set("id", rule.Name).set("enabled", true).some("prefix", rule.Prefix).
			some("abort_incomplete_multipart_upload_days", rule.AbortDays)
		if rule.ExpireDays > 0 {
			l.open("expiration").set("days", rule.ExpireDays)
		}
		if rule.OldVersionDays > 0 {
			l.open("noncurrent_version_expiration").set("noncurrent_days", rule.OldVersionDays)
		}
	}
	for _, rule := range file.CORS {
		b.open("cors_rule").set("allowed_origins", rule.Origins).set("allowed_methods", rule.Methods).some("allowed_headers", rule.Headers).
			some("expose_headers", rule.ExposeHeaders).some("max_age_seconds", rule.MaxAgeSeconds)
	}
	b.keep()
	x.override(r).ignore("The provider cannot read these back, and would write their defaults.", "acl", "force_destroy")
}

// records writes a resource for each value of a name.
func (x *exporter) records(r Resource, s blueprint.DNSRecord) {
	resource, name := x.kinds[r.Kind].resource, strings.TrimSuffix(strings.TrimSuffix(r.Name, s.Zone), ".")
	for _, id := range slices.SortedFunc(maps.Keys(r.Records), func(a, b string) int { return cmp.Compare(r.Records[a], r.Records[b]) }) {
		data, label := expr(quote(r.Records[id])), cmp.Or(name, "apex")
		if a, err := netip.ParseAddr(r.Records[id]); err == nil {
			data, label = x.address(a), label+"_"+x.labels[x.holders[a]]
		}
		b := x.declare(r, resource, x.label(resource, label), s.Zone+"/"+id).
			set("dns_zone", s.Zone).set("name", name).set("type", s.Type).set("data", data).some("ttl", s.TTL)
		if check, has := r.Checks[id]; has {
			var ips []expr
			for _, ip := range check.IPs {
				a, _ := netip.AddrFromSlice(ip)
				ips = append(ips, x.address(a.Unmap()))
			}
			b.open("http_service").set("ips", ips).set("url", check.URL).set("must_contain", check.Text).some("user_agent",
				check.Agent).
				set("strategy", check.Strategy)
		}
	}
}
