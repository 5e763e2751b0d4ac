package session_test

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"testing"
	"time"

	"bastide/internal/command/up"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

type world struct{ *estatetest.World }

// withFile gives a test an estate that does not exist yet.
func withFile(t *testing.T, test func(world), patches ...string) {
	estatetest.Run(t, func(w *estatetest.World) { test(world{w}) }, patches...)
}

// withEstate gives a test a running estate.
func withEstate(t *testing.T, test func(world), patches ...string) {
	withFile(t, func(w world) {
		w.up()
		test(w)
	}, patches...)
}

func (w world) up() {
	w.Helper()
	s := w.Open()
	_, err := up.Run(w.Context(), s, up.Options{})
	w.Must(errors.Join(err, s.Close()))
}

// createWayIn creates only the gateway, its network and the SSH keys.
func (w world) createWayIn() { w.createParts(`gateway|ssh|vpc|private-network`) }

// createParts creates only the steps of the cloud whose IDs match a pattern.
func (w world) createParts(pattern string, changes ...func(*session.Config)) {
	w.Helper()
	s := w.Open(changes...)
	ctx, lock := w.lock(s)
	v := w.cloud(s)
	v.Cloud.Pace.First = 5 * time.Millisecond
	v.Cloud.Pace.Settle = 20 * time.Millisecond

	needed := regexp.MustCompile(pattern)
	part := v.Plan().Only(func(a plan.Action) bool { return needed.MatchString(a.Step.ID) })
	layer := func(blueprint.Kind) run.Executor { return v.Layers[blueprint.LayerCloud] }
	w.Must(run.New(part, v.Live).Run(ctx, layer, func(run.Event) {}))

	lock.Release(ctx, nil)
	w.Must(s.Close())
}

func (w world) lock(s operation.Env) (context.Context, *session.Lock) {
	w.Helper()
	ctx, lock, err := s.Lock(w.Context())
	w.Must(err)
	return ctx, lock
}

func (w world) cloud(s operation.Env) *session.Survey {
	w.Helper()
	v, err := s.SurveyCloud(w.Context(), session.Request{})
	w.Must(err)
	return v
}

func (w world) survey(r session.Request, changes ...func(*session.Config)) *session.Survey {
	w.Helper()
	v, err := w.Open(changes...).Survey(w.Context(), r)
	w.Must(err)
	return v
}

func (w world) surveyError(r session.Request) error {
	_, err := w.Open().Survey(w.Context(), r)
	return err
}

func (w world) wantBool(statement string, got, want bool) {
	w.Helper()
	if got != want {
		w.Errorf("%s: %t, want %t", statement, got, want)
	}
}

// wantChanges expects exactly these changes in a survey's plan.
func (w world) wantChanges(v *session.Survey, want ...string) {
	w.Helper()
	if got := changesIn(v); !slices.Equal(got, want) {
		w.Errorf("the plan has %q, want %q", got, want)
	}
}

func changesIn(v *session.Survey) (lines []string) {
	for _, a := range v.Plan().Actions {
		if a.Op != plan.Keep {
			lines = append(lines, string(a.Op)+" "+a.Step.ID)
		}
	}
	return lines
}

func readOnly(c *session.Config) { c.Writes = false }

func quiet(c *session.Config) { c.Quiet = true }

// denied is a fault rule that refuses all calls whose path matches.
func denied(path string) string {
	return `{path: "~` + path + `", status: 403, body: {type: permissions_denied, message: insufficient permissions}}`
}
