package postgres

import (
	"context"
	"encoding/json"
)

// Sizes has the bytes of each logical database. It starts no engine, and is empty while none runs.
func (s *Servers) Sizes(id string) (sizes map[string]int64) {
	s.mu.Lock()
	one := s.all[id]
	s.mu.Unlock()
	if one == nil {
		return nil
	}
	one.work.Lock()
	defer one.work.Unlock()
	if one.engine == nil || !one.engine.runs() {
		return nil
	}
	ctx, cancel := context.WithTimeout(one.ctx, patience)
	defer cancel()
	const query = "SELECT json_object_agg(datname, pg_database_size(oid)) FROM pg_database;"
	out, err := one.engine.sql(ctx, "postgres", query)
	if err == nil {
		err = json.Unmarshal([]byte(out), &sizes)
	}
	if err != nil {
		one.complain("the sizes of databases were not read", err)
	}
	return sizes
}
