package s3

import (
	"errors"
	"strings"
	"time"
)

// Age makes the objects of a bucket older whose keys have a prefix.
func (s *Server) Age(bucket, prefix string, by time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.buckets[bucket]
	if b == nil {
		return errors.New("there is no bucket " + bucket)
	}
	for key, versions := range b.keys {
		if !strings.HasPrefix(key, prefix) {
			continue
		}
		older := make([]*version, len(versions)) // a call under way may still read the old ones
		for i, v := range versions {
			older[i] = new(*v)
			older[i].modified = v.modified.Add(-by)
		}
		b.keys[key] = older
	}
	return nil
}
