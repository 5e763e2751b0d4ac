package dumps

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/door/postgres"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/talos/reach"
)

// The dumps of a copy pass through this machine's pg_restore, because Scaleway imports none.

// CheckClient refuses the dump of a copy that this machine's pg_restore cannot read.
func (d Databases) CheckClient(ctx context.Context, dump Dump) error {
	if dump.Read == nil {
		return nil
	}
	engine, err := d.backups().Engine(ctx)
	if err != nil {
		return err
	}
	contents, err := pgRestore(ctx, dump, nil, "--list")
	if _, ofCopy := errors.AsType[*outcome.Error](err); ofCopy {
		return err
	}
	var client []byte
	if err == nil {
		client, err = exec.CommandContext(ctx, "pg_restore", "--version").Output()
	}
	if err := cmp.Or(err, checkClient(string(client), contents, engine)); err != nil {
		return outcome.Refuse("the dump of "+dump.Name+" cannot be loaded from here", err.Error(),
			"install the PostgreSQL client programs, version "+engine+", so that pg_restore is in your PATH")
	}
	return nil
}

var majorVersion = regexp.MustCompile(`(?:\(PostgreSQL\) |^PostgreSQL-|Dumped from database version: )(\d+)`)

// checkClient compares the output of pg_restore's --version and --list. Since version 17, it sets transaction_timeout,
// which an older server refuses. The server can be newer than the dump, if it has replaced a lost one.
func checkClient(client, contents, engine string) error {
	major := func(text string) (n int) {
		if found := majorVersion.FindStringSubmatch(text); found != nil {
			n, _ = strconv.Atoi(found[1])
		}
		return n
	}
	const timeoutSince = 17
	if server := max(major(contents), major(engine)); major(client) >= timeoutSince && server < timeoutSince {
		return fmt.Errorf("pg_restore %d does not work with a server of version %d", major(client), server)
	}
	return nil
}

// rejection tells a fault of the dump from one of the connection.
var rejection = regexp.MustCompile(`(could not execute query|COPY failed for table .*): ERROR:`)

// pgRestore gives a dump to that program, which may end before it has read all.
func pgRestore(ctx context.Context, dump Dump, env []string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "pg_restore", args...)
	// The user's own variables, such as PGSERVICE, could lead to another database.
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "PG") }), env...)
	cmd.Env = append(cmd.Env, "LC_ALL=C")
	var out, complaint bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &complaint
	input, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", err
	}
	unsent := errors.Join(dump.Read(ctx, dump.Name, input), input.Close())
	if err := cmd.Wait(); err != nil {
		first, _, _ := strings.Cut(complaint.String(), "\n") // later lines may quote rows
		if rejection.MatchString(first) {
			return "", fmt.Errorf("%w: %s", ErrRejected, first)
		}
		return "", errors.Join(fmt.Errorf("%w: %s", err, first), unsent)
	}
	return out.String(), nil
}

// loader is the user who loads the dump of a copy, and then owns its objects.
func (d Databases) loader(database string) string {
	if users := d.inFile().Users; len(users) > 0 {
		return cmp.Or(d.inspector(database), users[0].Name)
	}
	return ""
}

// loadCopy fills a database in one transaction. Its user is shut out again after a failure, or if the file says so.
func (d Databases) loadCopy(ctx context.Context, to scaleway.DatabaseRestore, dump Dump) error {
	user := d.loader(dump.Name)
	login, err := d.login(ctx, to.Name, user)
	if err == nil {
		err = permit(ctx, to, permitAll, user)
	}
	if err != nil {
		return err
	}
	if err = stream(ctx, login, dump); err != nil || d.inspector(dump.Name) == "" {
		return errors.Join(err, permit(ctx, to, permitNothing, user))
	}
	return nil
}

func stream(ctx context.Context, login postgres.Login, dump Dump) error {
	local, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer func() { _ = local.Close() }()
	go forwardOnce(ctx, local, login.Dial, login.Address)
	host, port, _ := net.SplitHostPort(local.Addr().String())
	_, err = pgRestore(ctx, dump, []string{"PGHOST=" + host, "PGPORT=" + port, "PGUSER=" + login.User,
		"PGDATABASE=" + login.Database, "PGPASSWORD=" + login.Password, "PGSSLMODE=require", "PGGSSENCMODE=disable"},
		"--dbname=", "--no-password", "--no-owner", "--no-acl", "--no-comments", "--single-transaction")
	return err
}

// forwardOnce carries one connection through the bastion. Its client reports a failure.
func forwardOnce(ctx context.Context, local net.Listener, dial reach.Dialer, address string) {
	client, err := local.Accept()
	_ = local.Close()
	if err != nil {
		return
	}
	defer func() { _ = client.Close() }()
	server, err := dial(ctx, "tcp", address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}
