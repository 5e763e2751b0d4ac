// Package postgres runs SQL in a database behind the door.
package postgres

import (
	"context"
	"errors"
	"net"
	"net/url"

	"github.com/jackc/pgx/v5/pgconn"
)

// Login is a user's way into one database.
type Login struct {
	Address                  string // IP address and port
	Database, User, Password string
	Dial                     func(ctx context.Context, network, address string) (net.Conn, error)
}

// settings override the variables and files of psql, which are meant for other databases.
const settings = "sslmode=require&sslrootcert=&sslcert=&sslkey=&connect_timeout=120&target_session_attrs=any"

// Connect opens a connection.
func (l Login) Connect(ctx context.Context) (*pgconn.PgConn, error) {
	at := url.URL{Scheme: "postgres", User: url.User(l.User), Host: l.Address, Path: l.Database, RawQuery: settings}
	config, err := pgconn.ParseConfig(at.String())
	if err != nil {
		return nil, err
	}
	config.Password = l.Password
	config.DialFunc = l.Dial
	clear(config.RuntimeParams)
	return pgconn.ConnectConfig(ctx, config)
}

// Run runs statements in one transaction on a new connection, and returns the first column of their rows.
func (l Login) Run(ctx context.Context, statements string) (column []string, err error) {
	conn, err := l.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }()
	results, err := conn.Exec(ctx, statements).ReadAll()
	for _, result := range results {
		for _, row := range result.Rows {
			column = append(column, string(row[0]))
		}
	}
	return column, err
}

// Some of PostgreSQL's error codes.
const (
	InsufficientPrivilege = "42501"
	UndefinedTable        = "42P01"
)

// Code is the code with which PostgreSQL refused something; empty if the error is not its answer.
func Code(err error) string {
	if refusal := new(pgconn.PgError); errors.As(err, &refusal) {
		return refusal.Code
	}
	return ""
}
