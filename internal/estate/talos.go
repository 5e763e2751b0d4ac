package estate

import (
	"slices"
	"strconv"
)

// TalosMinor is a supported minor version of Talos.
type TalosMinor struct {
	Minor     int    // 14 stands for 1.14
	Newest    string // the newest patch that was looked at
	Documents bool   // Kubernetes is configured in documents of its own, not in machine: and cluster:
	Etcd      string // the minor version of etcd that it runs
	EtcdHTTP  int    // the port of etcd's metrics and health
	Oldest    string // the oldest minor version of Kubernetes that it runs
	Latest    string // and the newest
	Ended     string // the day on which its community support ended; empty while it lasts
	Until     string // the release that ends it

	// BeyondLibrary marks a version after that of Talos's library. Its nodes get the configuration of the library's
	// version, and check it themselves. No real node of it has run in a test, so a worker tries it first.
	BeyondLibrary bool
	// Assumed marks a version after the table's last. Its etcd is empty, and the rest is a guess.
	Assumed bool
}

// TalosMinors are all of them, the oldest first. The oldest is the first with the
// configuration documents that bastide writes.
//
// Dates are from Talos's support matrix: support of a minor version ends with the release
// of the next one. That of 1.14.0 is the planned date.
var TalosMinors = []TalosMinor{
	{Minor: 12, Newest: "v1.12.12", Etcd: "3.6", EtcdHTTP: 2379, Oldest: "1.30", Latest: "1.35",
		Ended: "2026-04-27", Until: "1.13.0"},
	{Minor: 13, Newest: "v1.13.14", Etcd: "3.6", EtcdHTTP: 2379, Oldest: "1.31", Latest: "1.36",
		Ended: "2026-08-30", Until: "1.14.0"},
	{Minor: 14, Newest: "v1.14.9", Documents: true, Etcd: "3.7", EtcdHTTP: 2383, Oldest: "1.32", Latest: "1.37",
		Ended: "2026-12-23", Until: "1.15.0"},
	{Minor: 15, Newest: "v1.15.0", Documents: true, Etcd: "3.7", EtcdHTTP: 2383, Oldest: "1.33", Latest: "1.38",
		Until: "1.16.0", BeyondLibrary: true},
}

// TablesDate is the date of the oldest source of the version tables, so they might lack anything newer.
const TablesDate = "2026-11-26"

func newestTalos() TalosMinor { return TalosMinors[len(TalosMinors)-1] }

// ProvenTalos is the newest version that has run on real nodes, which is that of Talos's library. New estates get it.
func ProvenTalos() TalosMinor {
	proven := TalosMinors[0]
	for _, m := range TalosMinors {
		if !m.BeyondLibrary {
			proven = m
		}
	}
	return proven
}

// MinorOf returns the minor version of a version such as v1.14.1, and whether the table has it. For a later
// one it returns what can be assumed.
func MinorOf(version string) (TalosMinor, bool) {
	m := talosVersion.FindStringSubmatch(version)
	if m == nil {
		return TalosMinor{}, false
	}
	minor, _ := strconv.Atoi(m[1])
	if last := newestTalos(); minor > last.Minor {
		// Each minor version of Talos has added one of Kubernetes, and dropped one.
		shifted := func(kubernetes string) string { return "1." + strconv.Itoa(minorOf(kubernetes)+minor-last.Minor) }
		return TalosMinor{Minor: minor, Newest: version, Documents: last.Documents, Oldest: shifted(last.Oldest),
			Latest: shifted(last.Latest), BeyondLibrary: true, Assumed: true}, false
	}
	i := slices.IndexFunc(TalosMinors, func(t TalosMinor) bool { return t.Minor == minor })
	if i < 0 {
		return TalosMinor{}, false
	}
	return TalosMinors[i], true
}

// Documents says whether the file's version has documents for former keys of machine: and
// cluster:. It refuses most of these keys next to their document.
func (t Talos) Documents() bool {
	m, _ := MinorOf(t.Version)
	return m.Documents
}
