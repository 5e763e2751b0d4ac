package store

import "context"

// Renamed returns the store that the same estate has under another name. It makes no call.
func (s *Store) Renamed(bucket string) *Store {
	o := s.o
	o.Bucket = bucket
	return New(o)
}

// HasBackups reports whether the bucket has a snapshot of etcd, or the record of a restore point.
func (s *Store) HasBackups(ctx context.Context) (bool, error) {
	snapshots, err := s.Snapshots(ctx)
	if err != nil || len(snapshots) > 0 {
		return err == nil, err
	}

	points, err := s.PointRecords(ctx)
	return len(points) > 0, err
}
