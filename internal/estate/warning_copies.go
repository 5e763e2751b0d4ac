package estate

// copyWarnings warns if a key that only reads can download a volume while a point is copied.
func (e *Estate) copyWarnings(warn func(path, what, why, hint string)) {
	if !e.CopiesPoints() || !e.Backup.Volumes || e.Store.HasPolicy() {
		return
	}

	warn(about("backup.copies", "volumes"), "lets the API key of readers download a volume while it is copied",
		"Scaleway moves it unencrypted through the estate's bucket, which has no policy",
		"write `policy: true` under store, so that up writes one")
}
