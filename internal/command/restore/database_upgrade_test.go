//go:build cluster || soak

package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"bastide/internal/door/postgres"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

const formerEngine, raisedEngine = "PostgreSQL-15", "PostgreSQL-17"

func (w *databaseWorld) writeEngine(engine string) {
	path := filepath.Join(w.dir, estate.FileName)
	file, err := os.ReadFile(path)
	must(w.T, err)
	file = regexp.MustCompile(`postgres: \{(engine: \S+ )?`).ReplaceAll(file, []byte("postgres: {engine: "+engine+", "))
	must(w.T, os.WriteFile(path, file, 0o600))
}

// raiseEngine edits the file, and applies the part of up's plan that concerns the database.
func (w *databaseWorld) raiseEngine() {
	w.Helper()
	w.writeEngine(raisedEngine)
	w.env = w.newRun()
	w.locked(func(ctx context.Context) error {
		v, err := w.env.Survey(ctx, session.Request{SetsPermissions: true, UpgradesEngine: true})
		must(w.T, err)
		part := v.Plan().Only(func(a plan.Action) bool { return strings.HasPrefix(a.Step.ID, "postgres") })
		if !part.UpgradesDatabase() {
			w.Fatalf("the plan has no upgrade: %+v", part.Actions)
		}
		return w.env.Apply(ctx, &operation.Survey{Survey: v}, part, func(run.Event) {})
	})
}

// application is the login that the user app reads in Secret Manager now.
func (w *databaseWorld) application() postgres.Login {
	secret, err := w.survey.Cloud.Identity().SecretValue(w.Context(), estate.PasswordsPath("kept")+"/app")
	must(w.T, err)
	var at struct{ Host, Port, Password string }
	must(w.T, json.Unmarshal([]byte(secret.Data.Reveal()), &at))
	return postgres.Login{Address: net.JoinHostPort(at.Host, at.Port), Database: "app", User: "app",
		Password: at.Password, Dial: w.env.Dialer(w.Context(), w.survey)}
}

// writer inserts numbered rows, and keeps its connection for as long as that works, as a pool does.
type writer struct {
	login        postgres.Login
	conn         *pgconn.PgConn
	next         int
	acknowledged []string
	failures     int
}

func (c *writer) insert(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if c.conn == nil {
		if c.conn, err = c.login.Connect(ctx); err != nil {
			return err
		}
	}

	c.next++
	if _, err := c.conn.Exec(ctx, fmt.Sprintf("INSERT INTO records VALUES (%d)", c.next)).ReadAll(); err != nil {
		c.hangUp(ctx)
		return err
	}
	c.acknowledged = append(c.acknowledged, strconv.Itoa(c.next))
	return nil
}

func (c *writer) hangUp(ctx context.Context) {
	if c.conn != nil {
		_ = c.conn.Close(ctx) // it may be broken
		c.conn = nil
	}
}

// during inserts rows while an action runs, and one before and after it.
func (c *writer) during(t *testing.T, action func()) {
	must(t, c.insert(t.Context()))
	writing, stop := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for writing.Err() == nil {
			if c.insert(t.Context()) != nil {
				c.failures++
			}
		}
	}()
	func() {
		defer func() { stop(); <-stopped }()
		action()
	}()
	must(t, c.insert(t.Context()))
	c.hangUp(t.Context())
}

// upgradeWhileWriting checks that a client with the former address and password loses no acknowledged row.
func (w *databaseWorld) upgradeWhileWriting() {
	client := &writer{login: w.application(), next: 1}
	before := w.state().On.ID
	client.during(w.T, w.raiseEngine)
	w.Logf("%d rows were acknowledged, and %d tries failed", len(client.acknowledged), client.failures)

	if w.state().On.ID == before || client.failures == 0 {
		w.Fatal("the client has not met an upgrade")
	}
	if now := w.application(); now.Address != client.login.Address || now.Password != client.login.Password {
		w.Errorf("the secret has %s in place of %s, or another password", now.Address, client.login.Address)
	}
	rows, err := client.login.Run(w.Context(), allRecords)
	must(w.T, err)
	there := map[string]bool{}
	for _, n := range rows {
		there[n] = true
	}
	if lost := slices.DeleteFunc(client.acknowledged, func(n string) bool { return there[n] }); len(lost) > 0 {
		w.Errorf("%d acknowledged rows are lost, the first is %s", len(lost), lost[0])
	}
}

func TestEveryAcknowledgedRowSurvivesAnUpgrade(t *testing.T) {
	newDatabaseWorldWith(t, formerEngine, nil).upgradeWhileWriting()
}
