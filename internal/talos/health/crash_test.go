package health

import (
	"testing"
	"time"

	"bastide/internal/talos/reach"
)

// A controller manager restarts often while a slow API server starts. One lost lease after that must not end the wait.
func TestALostLeaseIsNoWrongSetting(t *testing.T) {
	const timeout = `E0101 leaderelection.go:461] "Error retrieving lease lock" err="context deadline exceeded"` + "\n"
	const firstRequest = `E0102 run.go:72] "command failed" err="unable to load configmap based request-header-client-ca-file: `
	limits := reach.Limits{Doubt: time.Minute, Crashing: 5 * time.Minute}
	for _, c := range []struct {
		name, log string
		crashing  time.Duration
		givesUp   bool
	}{
		{"controller manager", timeout + `E0101 controllermanager.go:413] "leaderelection lost/stopped"`, 2 * time.Minute, false},
		{"scheduler", timeout + `E0101 server.go:328] "Leaderelection lost"`, 2 * time.Minute, false},
		{"it never keeps the lease", timeout + `E0101 server.go:328] "Leaderelection lost"`, 6 * time.Minute, true},
		{"etcd had no quorum", firstRequest + `net/http: TLS handshake timeout"`, 6 * time.Minute, false},
		{"etcd failed after the election", `E0102 controllermanager.go:260] "Error building controller context" ` +
			`err="failed to wait for apiserver being healthy: timed out waiting for the condition"`, 6 * time.Minute, false},
		{"it has no rights", firstRequest + `configmaps is forbidden"`, 0, true},
		{"a wrong flag", timeout + "Error: unknown flag: --ttl", 0, true},
		{"another reason", timeout, 0, true},
	} {
		a := Ailment{Part: "kube-scheduler", Why: "CrashLoopBackOff", crashed: true, Final: true, Log: Telling(c.log)}.byItsLog()
		d := Doubt{part: a.Part, since: time.Now().Add(-c.crashing)}
		if got := d.Over(a, limits); got != c.givesUp {
			t.Errorf("%s: gives up %v, want %v: %s", c.name, got, c.givesUp, a)
		}
	}
}
