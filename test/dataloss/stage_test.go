//go:build cluster || soak

package dataloss

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newStage applies a patch, which may be empty, to the estate's file. The player still lacks its world.
func newStage(t *testing.T, patch string, pod bool) (*rehearsal.Stage, *Player) {
	dir := t.TempDir()
	text, err := os.ReadFile("testdata/estate/estate.yaml")
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, estate.FileName), text, 0o600))
	if patch != "" {
		must(t, patchFile(dir, patch))
	}
	if pod {
		addPod(t, dir)
	}
	e, err := estate.Load(dir)
	must(t, err)
	stage, err := rehearsal.Build(e, filepath.Join(dir, "stage"), time.Now())
	must(t, err)
	return stage, &Player{Env: stage.Env, Identity: filepath.Join(stage.Dir, "age-identity.txt")}
}

// verdict is how a history has ended.
type verdict struct {
	played script.History
	log    string
	err    error
	last   ledger.Reading
}

func play(ctx context.Context, p *Player, h script.History) (v verdict) {
	var log strings.Builder
	p.Log = &log
	v.played, v.err = p.Play(ctx, h)
	v.last = p.ledger.Last()
	v.log = strings.ReplaceAll(log.String(), filepath.Dir(p.Env)+"/", "")
	return v
}

func (v verdict) rule() ledger.Rule {
	if broken, is := errors.AsType[*ledger.Violation](v.err); is {
		return broken.Rule
	}
	return ""
}

type regionClient struct {
	access    sim.Access
	transport http.RoundTripper
}

func (c regionClient) Region(ctx context.Context, method, path, body string) (int, []byte) {
	r, err := http.NewRequestWithContext(ctx, method, c.access.URL+path, strings.NewReader(body))
	if err != nil {
		return 0, []byte(err.Error())
	}
	r.Header.Set("X-Auth-Token", c.access.SecretKey)
	r.Header.Set("Content-Type", "application/json")
	return send(c.transport, r)
}

// login is what the application's secret contains.
type login struct{ Host, Port, Password string }

func (c regionClient) login(ctx context.Context) (at login, err error) {
	_, answer := c.Region(ctx, http.MethodGet, "/secret-manager/v1beta1/regions/fr-par/secrets-by-path/versions/latest_enabled/access"+
		"?secret_name=app&secret_path=/bastide/staging/postgres&project_id="+c.access.Project, "")
	var version struct{ Data []byte }
	if err := errors.Join(json.Unmarshal(answer, &version), json.Unmarshal(version.Data, &at)); err != nil {
		return at, fmt.Errorf("%w: %s", err, answer)
	}
	return at, nil
}

// send gives the status 0 without an answer.
func send(through http.RoundTripper, r *http.Request) (int, []byte) {
	answer, err := through.RoundTrip(r)
	if err != nil {
		return 0, []byte(err.Error())
	}
	text, err := io.ReadAll(answer.Body)
	if err := errors.Join(err, answer.Body.Close()); err != nil {
		return 0, []byte(err.Error())
	}
	return answer.StatusCode, text
}
