package estate

// pointWarnings say where restore points are less protected than the file suggests.
func (e *Estate) pointWarnings(warn func(path, what, why, hint string)) {
	// That key can write delete markers, and so forge the seals of points.
	if e.TakesPoints() && len(e.Services.Buckets) > 0 && !e.ExcludesObjectsKey() {
		key := e.ObjectsApplication()
		warn(about("store.exclude", "points"),
			"no bucket policy names the API key "+key+", so it can delete or forge restore points",
			"IAM cannot limit that key to the buckets of your applications", "write `policy: true` under store")
	}
}
