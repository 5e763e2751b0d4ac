package offsite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/tier"
)

const rdb = "/rdb/v1/regions/fr-par"

// databaseWorld also has a database instance.
type databaseWorld struct {
	*world
	instance string
}

func newDatabaseWorld(t *testing.T) databaseWorld {
	if tier.Pick(true, false, false) {
		t.Skip("it starts PostgreSQL, so make test-all runs it")
	}
	t.Parallel()
	w := newWorld(t)
	return databaseWorld{w, w.create(rdb+"/instances",
		`"name": "db", "engine": "PostgreSQL-16", "node_type": "db-dev-s", "user_name": "owner", "password": "A-long-password-1"`)}
}

func withDatabase(s *session.Session) *session.Session {
	s.Estate.Services.Postgres = &estate.Postgres{}
	s.Estate.Backup.Postgres = true
	return s
}

func (w databaseWorld) run() *session.Session { return withDatabase(w.session("fr-par", nil)) }

func (w databaseWorld) awaitReady(path string) {
	for {
		var is struct{ Status string }
		w.must(json.Unmarshal(w.call("GET", path, ""), &is))
		if !strings.HasSuffix(is.Status, "ing") {
			return
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func (w databaseWorld) backup(prefix string, point time.Time) (id string) {
	w.awaitReady(rdb + "/instances/" + w.instance)
	return w.create(rdb+"/backups", fmt.Sprintf(`"instance_id": %q, "database_name": "rdb", "name": "%s-%s-rdb"`,
		w.instance, prefix, point.UTC().Format("20060102-150405")))
}

func (w databaseWorld) export(id string) {
	w.call("POST", rdb+"/backups/"+id+"/export", "{}")
	w.awaitReady(rdb + "/backups/" + id)
}

func (w databaseWorld) twinnedPoint() (p store.Point, twin string) {
	p = w.point()
	p.Databases = []store.PointDatabase{{Name: "rdb", BackupID: w.backup("staging-point", p.Taken)}}
	w.must(w.bucket.KeepPoint(w.Context(), p))
	return p, w.backup("staging-twin", p.Taken)
}

type listedBackup struct {
	Name string
	Link string `json:"download_url"`
}

// wantBackups compares the beginnings of all names. A plus follows those that have a link.
func (w databaseWorld) wantBackups(want string) {
	w.Helper()
	var list struct {
		All []listedBackup `json:"database_backups"`
	}
	w.must(json.Unmarshal(w.call("GET", rdb+"/backups", ""), &list))
	var have []string
	for _, b := range list.All {
		name, _, _ := strings.Cut(b.Name, "-2")
		if b.Link != "" {
			name += "+"
		}
		have = append(have, name)
	}
	slices.Sort(have)
	if strings.Join(have, " ") != want {
		w.Fatalf("the backups are %q, want %s", have, want)
	}
}

func TestCopyLeavesNoLink(t *testing.T) {
	w := newDatabaseWorld(t)
	w.twinnedPoint()
	p, _ := w.twinnedPoint()
	w.twinnedPoint() // it keeps its twin
	for range 2 {
		_, err := Create(t.Context(), w.run(), p.ID)
		w.must(err)
		w.wantBackups("staging-point staging-point staging-point staging-twin")
	}
}

func TestSweepDeletesOnlyExportedTwins(t *testing.T) {
	w := newDatabaseWorld(t)
	p, twin := w.twinnedPoint()
	w.twinnedPoint()
	w.export(p.Databases[0].BackupID)
	w.export(w.backup("other-twin", p.Taken))
	w.export(w.backup("staging-twin-point", p.Taken)) // of the estate staging-twin
	w.wantNothingStaged(w.run())
	w.export(twin)
	if left, err := Left(t.Context(), w.run()); !left {
		t.Fatalf("the link is not noticed: %v", err)
	}
	w.must(Sweep(t.Context(), w.run()))
	w.wantBackups("other-twin+ staging-point staging-point+ staging-twin staging-twin-point+")
}

func TestInterruptedCopyDeletesItsTwin(t *testing.T) {
	w := newDatabaseWorld(t)
	w.twinnedPoint()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	config := w.run().Config()
	config.Learnt = func(secrets ...string) {
		if strings.Contains(strings.Join(secrets, " "), "/dump?") {
			interrupt()
		}
	}
	s := session.New(w.run().Estate, config)
	defer func() { w.must(s.Close()) }()
	s.Use(w.bundle)
	if _, err := Create(ctx, s, ""); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	w.wantBackups("staging-point")

	// No scratch database can replace the twin, because the instance lacks the estate's tags.
	if _, err := Create(t.Context(), w.run(), ""); !strings.Contains(fmt.Sprint(err), "take a new restore point") {
		t.Fatal(err)
	}
	newer, _ := w.twinnedPoint()
	if made, err := Create(t.Context(), w.run(), ""); made.ID != newer.ID {
		t.Fatalf("%+v: %v", made, err)
	}
	w.wantBackups("staging-point staging-point")
}
