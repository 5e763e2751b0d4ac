package quorum

import "fmt"

// The alarms of etcd. Each stops writes in the whole cluster, and none costs a vote.
const (
	NoSpace = "NOSPACE"
	Corrupt = "CORRUPT"
)

// Space is the database of one member, in bytes.
type Space struct {
	Size  int64 `json:"size"`  // what etcd compares with the quota
	InUse int64 `json:"inUse"` // the rest is free pages, which only a defragmentation gives back
	Quota int64 `json:"quota"`
}

// Room reports whether writes can go on for a while. etcd raises NOSPACE when the next request
// would reach the quota, and a request has up to 1.5 MiB.
func (s Space) Room() bool { return s.Size+max(2<<20, s.Quota/50) <= s.Quota }

// Tight reports whether the database has 80 % of its quota.
func (s Space) Tight() bool { return s.Size >= s.Quota/10*8 || !s.Room() }

// Defragmented is the database without its free pages.
func (s Space) Defragmented() Space { s.Size = s.InUse; return s }

// With is the database under another quota.
func (s Space) With(quota int64) Space { s.Quota = quota; return s }

func (s Space) String() string {
	return fmt.Sprintf("%d of %d MiB, %d in use", s.Size>>20, s.Quota>>20, s.InUse>>20)
}
