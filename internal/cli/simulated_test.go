package cli_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/test/dataloss/estatetest"
)

// asScaleway removes the header by which a simulated region is recognised.
type asScaleway struct{ http.RoundTripper }

func (s asScaleway) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := s.RoundTripper.RoundTrip(r)
	if err == nil {
		answer.Header.Del(api.RegionHeader)
	}
	return answer, err
}

// useOwnKey gives the shell an API key as IAM creates them, so that only the region's answers say what it is.
func (l *live) useOwnKey() {
	const project = "11111111-1111-4111-8111-111111111111"
	var created struct {
		ID        string `json:"id"`
		AccessKey string `json:"access_key"`
		SecretKey string `json:"secret_key"`
	}
	post := func(path, body string) {
		l.Must(json.Unmarshal([]byte(l.Scaleway(http.MethodPost, "/iam/v1alpha1/"+path, body)), &created))
	}

	post("applications", `{"name": "admin", "organization_id": "`+project+`"}`)
	application := `"application_id": "` + created.ID + `"`
	post("policies", `{"name": "admin", "organization_id": "`+project+`", `+application+
		`, "rules": [{"permission_set_names": ["AllProductsFullAccess", "SSHKeysFullAccess"], "project_ids": ["`+project+`"]}]}`)
	post("api-keys", `{`+application+`, "default_project_id": "`+project+`"}`)

	l.Setenv("SCW_ACCESS_KEY", created.AccessKey)
	l.Setenv("SCW_SECRET_KEY", created.SecretKey)
}

func TestOnlySimulatedResultsSaySo(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.useOwnKey()
		results := func(simulated bool) {
			for _, c := range []struct {
				mark string
				args []string
			}{
				{"zone fr-par-1 (simulated)\n", []string{"plan"}},
				{"nothing to do (simulated)\n", []string{"plan", "--output", "markdown"}},
				{"passed (simulated)\n", []string{"up", "--yes"}},
				{" (simulated)\n", []string{"status"}},
				{" (simulated)\n", []string{"maintain"}},
				{`"simulated":true`, []string{"plan", "--output", "json"}},
				{`"simulated":true`, []string{"up", "--output", "json"}},
				{`"simulated":true`, []string{"status", "--output", "json"}},
				{`"simulated":true`, []string{"maintain", "--output", "json"}},
			} {
				_, text := l.run(append(c.args, l.env)...)
				w.Want("staging", text)
				w.WantIf(simulated, c.mark, text)
			}
		}

		results(true)
		http.DefaultTransport = asScaleway{http.DefaultTransport}
		results(false)
	})
}

func TestSimulatedLastSnapshotIsNotOfferedAtScaleway(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.useOwnKey()
		l.want(outcome.Done, "the last etcd snapshot", "destroy", l.env, "--yes")
		files, err := filepath.Glob(filepath.Join(l.env, "last-snapshot-*.simulated.snap.zst.age"))
		if err != nil || len(files) != 1 {
			t.Fatalf("want one marked snapshot, got %v, %v", files, err)
		}
		l.want(outcome.Refused, "--file "+files[0], "restore", l.env, "--yes")

		http.DefaultTransport = asScaleway{http.DefaultTransport}
		_, text := l.run("restore", l.env, "--yes")
		w.WantNo("last-snapshot", text)

		w.Must(os.Rename(files[0], filepath.Join(l.env, "last-snapshot-20270104T090000Z.snap.zst.age")))
		l.want(outcome.Refused, "destroy left", "restore", l.env, "--yes")
	})
}

func TestSimulatedEstateDoesNotReplaceRealSecrets(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.useOwnKey()
		l.Setenv("BASTIDE_CACHE", l.TempDir())
		other := l.namesake(false)
		l.want(outcome.Done, "", "secrets", "restore", other, "--replace")
		l.want(outcome.Done, "", "secrets", "rotate-ca", other, "--dry-run")

		simulated := http.DefaultTransport
		http.DefaultTransport = asScaleway{simulated}
		l.want(outcome.Done, "", "backup", "create", l.env)
		l.want(outcome.Done, "", "secrets", "rotate-ca", l.env, "--dry-run")

		http.DefaultTransport = simulated
		const why = "has the secrets of a real estate"
		l.want(outcome.Refused, why, "secrets", "rotate-ca", l.env, "--yes")
		l.want(outcome.Refused, why, "secrets", "rotate", other, "--yes")
		l.want(outcome.Refused, why, "secrets", "restore", l.env, "--replace")
	}, estatetest.Backups)
}
