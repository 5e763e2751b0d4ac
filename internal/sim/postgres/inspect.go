package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"bastide/internal/sim/hardware"
)

// inspect reads from the engine of an instance. It starts none, and does nothing while none runs.
func (s *Servers) inspect(id, what string, read func(context.Context, *engine) error) {
	s.mu.Lock()
	one := s.all[id]
	s.mu.Unlock()
	if one == nil {
		return
	}

	one.work.Lock()
	defer one.work.Unlock()
	if one.engine == nil || !one.engine.runs() {
		return
	}

	ctx, cancel := context.WithTimeout(one.ctx, patience)
	defer cancel()
	if err := read(ctx, one.engine); err != nil {
		one.complain(what+" were not read", err)
	}
}

// Sizes returns the bytes of each logical database.
func (s *Servers) Sizes(id string) (sizes map[string]int64) {
	s.inspect(id, "the sizes of databases", func(ctx context.Context, e *engine) error {
		out, err := e.sql(ctx, "postgres", "SELECT json_object_agg(datname, pg_database_size(oid)) FROM pg_database;")
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(out), &sizes)
	})
	return sizes
}

// differsQuery asks whether a role's own rights on some table differ from a permission, which may or may not write.
const differsQuery = `SELECT EXISTS (
  SELECT FROM pg_class, unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) AS privilege
  WHERE relnamespace = to_regnamespace('public') AND relkind IN ('r', 'p', 'f', 'v', 'm')
    AND (privilege = 'SELECT' OR %t) <> EXISTS (
      SELECT FROM aclexplode(nullif(coalesce(relacl, acldefault('r', relowner)), '{}'))
      WHERE privilege_type = privilege AND pg_get_userbyid(grantee) = %s));
`

// CustomGrants returns the grants that Scaleway's manual calls custom: a table is newer than the grant, or SQL has
// changed the role's rights on one.
func (s *Servers) CustomGrants(id string) (custom []hardware.DatabaseGrant) {
	s.inspect(id, "the rights of users", func(ctx context.Context, e *engine) error {
		grants := map[string][]hardware.DatabaseGrant{}
		queries := map[string]string{}
		for g := range e.have.grants {
			if g.Permission != "none" {
				grants[g.Database] = append(grants[g.Database], g)
				queries[g.Database] += fmt.Sprintf(differsQuery, g.Permission != "readonly", text(g.Role))
			}
		}

		for database, query := range queries {
			out, err := e.sql(ctx, database, query)
			if err != nil {
				return err
			}
			for i, differs := range strings.Fields(out) {
				if differs == "t" {
					custom = append(custom, grants[database][i])
				}
			}
		}
		return nil
	})
	return custom
}
