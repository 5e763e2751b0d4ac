package up

import (
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
)

// wantSecretsAt checks the address in the application's Secret of each namespace.
func (w world) wantSecretsAt(address netip.AddrPort) {
	w.Helper()
	for _, namespace := range []string{"default", "kube-public"} {
		var secret struct{ Data map[string][]byte }
		text := w.Kubernetes(http.MethodGet, "/api/v1/namespaces/"+namespace+"/secrets/postgres-app", "")
		w.Must(json.Unmarshal([]byte(text), &secret))
		host := string(secret.Data["PGHOST"])
		url := string(secret.Data["DATABASE_URL"])
		if host != address.Addr().String() || !strings.Contains(url, "@"+address.String()+"/") {
			w.Errorf("the Secret in %s has the host %s, or a URL without %s", namespace, host, address)
		}
	}
}

func TestAnUpgradeWhoseEmptyInstanceStaysWritesTheSecrets(t *testing.T) {
	withRaisedEngine(t, func(w world) {
		w.Scaleway(http.MethodPost, "/sim/faults", "disprove: [endpoint-move]\n"+
			`http: [{method: DELETE, path: "~/rdb/.*/instances/[^/]+$", status: 403}]`)
		for range 2 {
			w.Want("has been upgraded to PostgreSQL-17", w.up(Options{}).Pending...)
			w.wantSecretsAt(w.database().Address)
		}
	})
}

func TestAnInterruptedUpgradeSaysThatTheDatabaseIsCutOff(t *testing.T) {
	withRaisedEngine(t, func(w world) {
		ctx, interrupt := context.WithCancel(w.Context())
		defer interrupt()
		go func() {
			defer interrupt()
			for ctx.Err() == nil {
				instances := w.Scaleway(http.MethodGet, "/rdb/v1/regions/fr-par/instances", "")
				if strings.Contains(instances, "bastide:upgrade=") {
					return
				}
				time.Sleep(100 * time.Millisecond)
			}
		}()

		_, err := Run(ctx, w.Open(), Options{})
		w.WantError(err, outcome.Interrupted, "interrupted")
		heard := w.User.Heard()
		w.Want("clients may not reach it", heard)
		w.Want("scw rdb endpoint migrate", heard)
	})
}
