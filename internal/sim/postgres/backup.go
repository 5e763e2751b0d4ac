package postgres

import (
	"bytes"
	"context"
	"errors"
	"strconv"

	"bastide/internal/sim/hardware"
)

// Dump is a logical database in pg_dump's custom format. It is empty without PostgreSQL.
func (s *Servers) Dump(id, database string) ([]byte, error) {
	return s.client(id, database, nil, "pg_dump", "--format=custom")
}

// Load restores a dump. No recording shows what Scaleway keeps, so this is the less convenient reading: tables that the
// dump lacks stay. It goes on after an error, so a failure leaves a part of the dump.
func (s *Servers) Load(id, database string, dump []byte, o hardware.LoadOptions) error {
	args := []string{"--clean", "--if-exists", "--dbname="}
	if o.DropOwners {
		args = append(args, "--no-owner")
	}
	if !o.KeepGrants {
		args = append(args, "--no-acl")
	}
	_, err := s.client(id, database, dump, "pg_restore", args...)
	return err
}

// client runs one of PostgreSQL's programs as the provider's role.
func (s *Servers) client(id, database string, input []byte, program string, args ...string) ([]byte, error) {
	s.mu.Lock()
	one := s.all[id]
	s.mu.Unlock()
	if one == nil || s.opt.Programs == "" {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(one.ctx, 10*patience) // a dump of a gigabyte takes minutes
	defer cancel()
	if _, err := one.ready(ctx); err != nil {
		return nil, err
	}
	one.work.Lock()
	defer one.work.Unlock()
	e := one.engine
	cmd := e.command(ctx, program, append(args, "-h", e.dir, "-p", strconv.Itoa(e.port), "-U", superuser)...)
	cmd.Env = append(cmd.Env, "PGDATABASE="+database)
	cmd.Stdin = bytes.NewReader(input)
	out, err := run(cmd)
	if err != nil {
		one.complain("a backup of a database was not taken or restored", err)
	}
	return []byte(out), errors.Join(err, ctx.Err())
}
