package up

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/test/dataloss/estatetest"
)

// withRaisedEngine gives a test a database with PostgreSQL 16 and a restore point, and a file that says 17.
func withRaisedEngine(t *testing.T, test func(world)) {
	withEstate(t, func(w world) {
		_, err := restorepoint.Create(w.Context(), w.Open())
		w.Must(err)
		w.Patch("services: {postgres: {engine: PostgreSQL-17}}")
		test(w)
	}, estatetest.Database, estatetest.Backups, "backup: {postgres: true}",
		"services: {postgres: {engine: PostgreSQL-16, users: [{name: app, namespaces: [default, kube-public]}]}}")
}

func (w world) database() blueprint.Postgres {
	w.Helper()
	for _, it := range w.look().Inventory.Items {
		if spec, is := it.Spec.(blueprint.Postgres); is {
			return spec
		}
	}
	w.Fatal("there is no database")
	return blueprint.Postgres{}
}

// secretKey returns a key of the application's Secret.
func (w world) secretKey(key string) string {
	w.Helper()
	var secret struct{ Data map[string][]byte }
	text := w.Kubernetes(http.MethodGet, "/api/v1/namespaces/default/secrets/postgres-app", "")
	w.Must(json.Unmarshal([]byte(text), &secret))
	return string(secret.Data[key])
}

func TestOneRunUpgradesTheDatabaseAndItsSecret(t *testing.T) {
	for faults, want := range map[string]struct {
		engine string
		moves  bool
	}{
		"":                                {"PostgreSQL-17", false},
		"endpoint-move":                   {"PostgreSQL-17", true},
		"upgrade-detached":                {"PostgreSQL-16", false},
		"endpoint-move, upgrade-detached": {"PostgreSQL-16", true},
	} {
		t.Run(faults, func(t *testing.T) {
			withRaisedEngine(t, func(w world) {
				before := w.database()
				password := w.secretKey("PGPASSWORD")
				certificate := w.secretKey("DATABASE_CA_CERT")
				w.Scaleway(http.MethodPost, "/sim/faults", "disprove: ["+faults+"]")
				result, err := Run(w.Context(), w.Open(), Options{Approved: w.plan(Options{}).ID()})
				upgraded := want.engine != before.Engine
				if upgraded {
					w.Must(err)
					w.WantNo("--database app", result.Pending...) // no data counts as lost
				} else {
					w.WantError(err, outcome.Failed, "was not upgraded")
				}

				now := w.database()
				if now.Engine != want.engine || want.moves != (now.Address != before.Address) {
					w.Errorf("the database has %s at %s, and was at %s", now.Engine, now.Address, before.Address)
				}
				w.wantSecretsAt(now.Address)
				if w.secretKey("PGPASSWORD") != password {
					w.Error("the Secret has another password")
				}
				if renewed := w.secretKey("DATABASE_CA_CERT") != certificate; renewed != upgraded {
					w.Errorf("the Secret has a new certificate: %t", renewed)
				}

				w.Patch("services: {postgres: {engine: " + want.engine + "}}")
				w.wantNothingToDo()
				_, err = restorepoint.Create(w.Context(), w.Open())
				w.Must(err)
			})
		})
	}
}

func TestThePlanOfAnUpgradeSaysWhatItCosts(t *testing.T) {
	withRaisedEngine(t, func(w world) {
		p := w.plan(Options{})
		w.Want("for some minutes", changesIn(p)...)
		w.Want("pgaudit and pg_stat_statements", changesIn(p)...)
		w.Want("euros a month until you delete it", strings.Join(p.Having(plan.Update)[0].Detail.Texts(), "\n"))

		if other := w.look().Planned; other.UpgradesDatabase() { // as maintain, restore and node replace plan
			w.Errorf("another command would upgrade: %q", changesIn(other))
		}
	})
}

func TestThePlanOfAnUpgradeListsTheReadersOfTheCertificate(t *testing.T) {
	withRaisedEngine(t, func(w world) {
		for name, reads := range map[string]string{
			"whole":    `"envFrom": [{"secretRef": {"name": "postgres-app"}}]`,
			"verifier": readsKey("DATABASE_CA_CERT"),
			"trusting": readsKey("PGPASSWORD"),
		} {
			w.Kubernetes(http.MethodPost, "/apis/apps/v1/namespaces/default/deployments", fmt.Sprintf(
				`{"metadata": {"name": %q}, "spec": {"template": {"spec": {"containers": [{%s}]}}}}`, name, reads))
		}

		stale := w.plan(Options{}).Stale()
		w.Want("rollout restart", stale...)
		w.Want("whole", stale...)
		w.Want("verifier", stale...)
		w.WantNo("trusting", stale...)

		w.Want("verifier", w.up(Options{}).Pending...)
		if stale := w.plan(Options{}).Stale(); len(stale) > 0 {
			w.Errorf("the next plan lists %q", stale)
		}
	})
}

// readsKey is the part of a container that reads one key of the application's Secret.
func readsKey(key string) string {
	return fmt.Sprintf(`"env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "postgres-app", "key": %q}}}]`, key)
}
