package estate

// The default retention of restore points reaches back about three weeks.
const (
	defaultDailyPoints  = 4
	defaultWeeklyPoints = 3
)

// defaultSafeguards switches on each safeguard that the text leaves out. Default cannot do that, because only the text
// tells a written false or 0 from an omitted field. The settings of nodes are in node_defaults.go.
func defaultSafeguards(s *source, e *Estate) {
	if b := e.Backup; b != nil {
		setOmitted(s, "backup.volumes", &b.Volumes, e.Addons.Storage.On())
		setOmitted(s, "backup.postgres", &b.Postgres, e.Services.Postgres.canBeDumped())
		setOmitted(s, "backup.holdAddOns", &b.HoldAddOns, true)
		setOmitted(s, "backup.points.daily", &b.Points.Daily, defaultDailyPoints)
		setOmitted(s, "backup.points.weekly", &b.Points.Weekly, defaultWeeklyPoints)
	}

	m := &e.Maintenance
	setOmitted(s, podField, &m.InCluster, !hasOwnAddOn(e, MaintainName))
	setOmitted(s, "maintenance.snapshots", &m.Snapshots, e.Backup != nil)
	setOmitted(s, "maintenance.defragment", &m.Defragment, true)

	setOmitted(s, "addons.storage.keepDeleted", &e.Addons.Storage.KeepDeleted, "168h")
	setOmitted(s, traefikField, &e.Edge.Traefik.Version, fittingTraefik(e))
	setOmitted(s, "edge.traefik.retry", &e.Edge.Traefik.Retry, e.Edge.HasOwnRouters() && e.Edge.Traefik.CanRetry())
	if p := e.Services.Postgres; p != nil {
		setOmitted(s, "services.postgres.encrypted", &p.Encrypted, true)
	}
	if t := e.Tenants; t != nil {
		setOmitted(s, "tenants.drainTimeout", &t.DrainTimeout, "5m")
	}

	// A policy shuts out those who get their rights after the last up, so only a file that needs one gets it.
	copies := e.Backup != nil && e.Backup.Copies != nil
	if len(e.Services.Buckets) > 0 || len(e.Store.Exclude) > 0 || copies {
		setOmitted(s, "store.policy", &e.Store.Policy, new(true))
	}
}

// defaultBackup gives an estate the section backup, unless the text switches it off. It precedes Default, which fills
// the section in.
func defaultBackup(e *Estate) {
	switch b := e.Backup; {
	case b == nil && !hasOwnAddOn(e, BackupName):
		e.Backup = &Backup{}
	case b != nil && isOff(b.Enabled):
		e.Backup = nil
	}
}

func setOmitted[T comparable](s *source, path string, field *T, value T) {
	if !writes(s, path) {
		*field = value
	}
}

// writes reports whether the file or one of its bases has a field.
func writes(s *source, path string) bool {
	_, written := s.at[path]
	return written
}
