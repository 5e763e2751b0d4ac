package restore

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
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

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/backup/offsite"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/talos"
)

// dumpLoader streams the dumps of a copy through this machine's pg_restore, because Scaleway imports none.
type dumpLoader struct {
	source offsite.Source
	survey *operation.Survey
}

// check refuses dumps that this machine's pg_restore cannot read.
func (l dumpLoader) check(ctx context.Context, all []store.PointDatabase) error {
	for _, db := range all {
		contents, err := l.run(ctx, db.Name, nil, "--list")
		var client []byte
		if err == nil {
			client, err = exec.CommandContext(ctx, "pg_restore", "--version").Output()
		}
		if err := cmp.Or(err, checkClient(string(client), contents)); err != nil {
			return outcome.Refuse("nothing was restored", "the dump of "+db.Name+" cannot be loaded from here: "+err.Error(),
				"install PostgreSQL's client programs of the version "+l.survey.Estate.Services.Postgres.Engine+
					", so that pg_restore is in your PATH")
		}
	}
	return nil
}

var majorVersion = regexp.MustCompile(`(?:\(PostgreSQL\)|Dumped from database version:) (\d+)`)

// checkClient compares the output of pg_restore's --version and --list. Since version 17, it sets transaction_timeout,
// which an older server refuses.
func checkClient(client, contents string) error {
	major := func(text string) (n int) {
		if found := majorVersion.FindStringSubmatch(text); found != nil {
			n, _ = strconv.Atoi(found[1])
		}
		return n
	}
	const timeoutSince = 17
	if major(client) >= timeoutSince && major(contents) < timeoutSince {
		return fmt.Errorf("pg_restore %d does not work with a server of version %d", major(client), major(contents))
	}
	return nil
}

// errDumpRejected tells a fault of the dump from one of the connection.
var errDumpRejected = errors.New("the server rejects the dump")

// run gives a dump to pg_restore, which may end before it has read all.
func (l dumpLoader) run(ctx context.Context, database string, env []string, args ...string) (string, error) {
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
	unsent := errors.Join(l.source.Dump(ctx, database, input), input.Close())
	if err := cmd.Wait(); err != nil {
		first, _, _ := strings.Cut(complaint.String(), "\n") // later lines may quote rows
		if strings.Contains(first, "could not execute query: ERROR:") {
			err = errDumpRejected
		}
		return "", errors.Join(fmt.Errorf("%w: %s", err, first), unsent)
	}
	return out.String(), nil
}

// load empties a database, and fills it in one transaction. The first user with all rights to it owns its objects.
func (l dumpLoader) load(ctx context.Context, r scaleway.DatabaseRestore) error {
	users := l.survey.Estate.Services.Postgres.Users
	hasAll := func(u estate.DatabaseUser) bool { return r.Privileges[u.Name] == "all" }
	owner := users[max(0, slices.IndexFunc(users, hasAll))].Name
	alone := r
	alone.Privileges = map[string]string{owner: "all"}
	fill := func(ctx context.Context) error { return l.fill(ctx, r, owner) }
	for _, step := range []func(context.Context) error{r.Empty, alone.Grant, fill, r.Grant} {
		err := step(ctx)
		if err == nil {
			continue
		}
		do := "run the command again"
		if errors.Is(err, errDumpRejected) {
			do = "if the dump has extensions, give that user admin: true; add users that it names to the file; then run the " +
				"command again; if that run has --partial and fails too, it goes on with an empty database"
		}
		return outcome.Fail("could not load the database "+r.Name+" as the user "+owner, "", do).Because(err)
	}
	return nil
}

func (l dumpLoader) fill(ctx context.Context, r scaleway.DatabaseRestore, user string) error {
	secret, err := r.Cloud.SecretValue(ctx, estate.PasswordsPath(l.survey.Estate.Name)+"/"+user)
	if err != nil {
		return err
	}
	var login struct{ Host, Port, Password string }
	if json.Unmarshal([]byte(secret.Data.Reveal()), &login) != nil {
		return errors.New("its secret in Secret Manager has no login")
	}
	local, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer func() { _ = local.Close() }()
	go forwardOnce(ctx, local, l.source.Session.Dialer(ctx, l.survey.Survey), net.JoinHostPort(login.Host, login.Port))
	host, port, _ := net.SplitHostPort(local.Addr().String())
	_, err = l.run(ctx, r.Name, []string{"PGHOST=" + host, "PGPORT=" + port, "PGUSER=" + user, "PGDATABASE=" + r.Name,
		"PGPASSWORD=" + login.Password, "PGSSLMODE=require", "PGGSSENCMODE=disable"},
		"--dbname=", "--no-password", "--no-owner", "--no-acl", "--no-comments", "--single-transaction")
	return err
}

// forwardOnce carries one connection through the bastion. Its client reports a failure.
func forwardOnce(ctx context.Context, local net.Listener, dial talos.Dialer, address string) {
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
