package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"

	"github.com/jackc/pgx/v5/pgconn"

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

	one.work.RLock()
	defer one.work.RUnlock()
	if one.engine == nil || !one.engine.runs() {
		return
	}

	ctx, cancel := context.WithTimeout(one.ctx, patience)
	defer cancel()
	if err := read(ctx, one.engine); err != nil {
		one.complain(what+" were not read", err)
	}
}

// ownSettings override the user's variables for psql, which are meant for other databases.
const ownSettings = "host=/ port=5432 target_session_attrs=any channel_binding=disable require_auth=''"

// connect opens a connection as the provider's role. It starts no psql, which would take longer than all queries.
func (e *engine) connect(ctx context.Context, database string) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig(ownSettings)
	if err != nil {
		return nil, err
	}
	config.Host = e.dir
	config.Port = uint16(e.port)
	config.User = superuser
	config.Database = database
	config.RuntimeParams = nil
	return pgconn.ConnectConfig(ctx, config)
}

// ask answers queries on a connection of their own, because an open one would keep the database from being dropped.
func (e *engine) ask(ctx context.Context, database, queries string) ([]string, error) {
	conn, err := e.connect(ctx, database)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }()

	return firstValues(ctx, conn, queries)
}

// monitor is a lasting connection to an engine's own database. Each list of instances needs it, and a new one would
// take longer than the rest of that call.
type monitor struct {
	mu   sync.Mutex
	conn *pgconn.PgConn // nil before the first query
}

// ask answers queries. It connects again if the connection has ended.
func (m *monitor) ask(ctx context.Context, e *engine, queries string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.conn != nil {
		if values, err := firstValues(ctx, m.conn, queries); err == nil || !m.conn.IsClosed() {
			return values, err
		}
	}

	conn, err := e.connect(ctx, "postgres")
	if err != nil {
		return nil, err
	}
	m.conn = conn
	return firstValues(ctx, conn, queries)
}

func (m *monitor) close() {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.conn != nil {
		_ = m.conn.Close(context.Background()) // the engine may have ended
		m.conn = nil
	}
}

// firstValues returns the first value of each query's answer.
func firstValues(ctx context.Context, conn *pgconn.PgConn, queries string) ([]string, error) {
	results, err := conn.Exec(ctx, queries).ReadAll()
	if err != nil {
		return nil, err
	}

	var values []string
	for _, result := range results {
		values = append(values, string(result.Rows[0][0]))
	}
	return values, nil
}

// Sizes returns the bytes of each logical database.
func (s *Servers) Sizes(id string) (sizes map[string]int64) {
	s.inspect(id, "the sizes of databases", func(ctx context.Context, e *engine) error {
		out, err := e.monitor.ask(ctx, e, "SELECT json_object_agg(datname, pg_database_size(oid)) FROM pg_database;")
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(out[0]), &sizes)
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
			out, err := e.ask(ctx, database, query)
			if err != nil {
				return err
			}
			for i, differs := range out {
				if differs == "t" {
					custom = append(custom, grants[database][i])
				}
			}
		}
		return nil
	})
	return custom
}
