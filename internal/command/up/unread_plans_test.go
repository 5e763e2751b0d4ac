package up

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/command/node"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// onlyYes answers like --yes without a terminal.
type onlyYes struct{ operation.User }

func (onlyYes) ConfirmLoss(context.Context, string, string) error {
	return outcome.Refuse("nothing was done", "there is no terminal", "")
}

func (w world) upWithYes(o Options, readmit ...string) error {
	env := w.Open(func(c *session.Config) { c.Readmit = readmit })
	env.User = onlyYes{env.User}
	_, err := Run(w.Context(), env, o)
	return err
}

// withOldCheckout gives a test a checkout from before ada's rights were reduced. goBack returns to it again.
func withOldCheckout(t *testing.T, before, after string, test func(w world, goBack func())) {
	withEstate(t, func(w world) {
		key, err := age.GenerateX25519Identity()
		w.Must(err)
		give := func(rights string) {
			w.Patch("people: [{name: ada, " + rights + ", ageKey: " + key.Recipient().String() + "}]")
		}
		w.RecordHostKey()
		give(before)
		w.Must(w.upWithYes(Options{}))
		credentials, err := os.ReadFile(filepath.Join(w.Dir, "people", "ada.age"))
		w.Must(err)

		goBack := func() {
			give(after)
			w.up(Options{})
			give(before)
			w.Write("people/ada.age", string(credentials))
		}
		goBack()
		test(w, goBack)
	}, "kubernetes: {publicApi: {cidrs: [198.51.100.7/32]}}")
}

func TestAnOldFileGivesNoRoleBackUnlessThePlanWasRead(t *testing.T) {
	withOldCheckout(t, "role: reader", "groups: [shop]", func(w world, goBack func()) {
		wantReader := func(is bool) {
			w.Helper()
			w.WantIf(is, "bastide:person:ada:reader",
				w.Kubernetes(http.MethodGet, "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", ""))
		}
		for _, o := range []Options{{}, {AddOns: []string{"people"}}} {
			w.WantError(w.upWithYes(o), outcome.Refused, "gives rights in Kubernetes to ada")
			wantReader(false)
		}
		result, err := node.Replace(w.Context(), w.Open(), []string{"staging-web-1"}, time.Minute, nil, false)
		w.Must(err)
		w.Want("so it does not give rights in Kubernetes to ada", result.Pending...)
		wantReader(false)

		w.Must(w.upWithYes(Options{Approved: w.plan(Options{}).ID()}))
		wantReader(true)

		goBack()
		w.Must(w.upWithYes(Options{}, "ada"))
		wantReader(true)

		goBack()
		w.up(Options{})
		w.Want("type staging: This applies the plan; the file is older", w.User.Heard())
		wantReader(true)
	})
}

func TestAnOldFileGivesNoGroupBackWithYes(t *testing.T) {
	withOldCheckout(t, "groups: [shop, bank]", "groups: [shop]", func(w world, _ func()) {
		w.WantError(w.upWithYes(Options{}), outcome.Refused, "run `git pull` first; only if you mean this change")
	})
}

func TestASecretLosesItsDatabaseOnlyIfThePlanWasRead(t *testing.T) {
	const app = "{name: app, namespaces: [default]"
	withEstate(t, func(w world) {
		wantDatabase := func(want string) {
			w.Helper()
			var secret struct{ Data map[string][]byte }
			text := w.Kubernetes(http.MethodGet, "/api/v1/namespaces/default/secrets/postgres-app", "")
			w.Must(json.Unmarshal([]byte(text), &secret))
			if got := string(secret.Data["PGDATABASE"]); got != want {
				w.Errorf("the Secret has the database %q, want %q", got, want)
			}
		}
		w.Patch(withUsers(app + ", privileges: {acme: all}}"))
		w.Want("DATABASE_URL of default/postgres-app", changesIn(w.plan(Options{}))...)
		w.WantError(w.upWithYes(Options{}), outcome.Refused, "`privileges: {DATABASE: all}`")
		w.RecordHostKey()
		_, err := node.Replace(w.Context(), w.Open(), []string{"staging-web-1"}, time.Minute, nil, false)
		w.Must(err)
		wantDatabase("app")

		w.Patch(withUsers(app + ", privileges: {app: all}}"))
		w.Must(w.upWithYes(Options{}))
		wantDatabase("app")

		w.Patch(withUsers(app + ", privileges: {acme: all}}"))
		w.Must(w.upWithYes(Options{Approved: w.plan(Options{}).ID()}))
		wantDatabase("acme")
	}, "services: {postgres: {type: DB-DEV-S, databases: [app], users: ["+app+"}]}}")
}

// The model of a cluster removes no key from a Secret, so these plans are made by hand.
func TestOnlyASecretThatHasADatabaseCanLoseIt(t *testing.T) {
	for field, want := range map[plan.Field]int{
		{Path: "data.PGDATABASE", From: "hidden"}:                 1,
		{Path: "data.PGDATABASE", To: "hidden"}:                   0,
		{Path: "data.DATABASE_URL", From: "hidden", To: "hidden"}: 0, // a new password
	} {
		step := blueprint.Step{ID: blueprint.ID(blueprint.KindAddOn, estate.LoginsName)}
		change := plan.Action{Op: plan.Update, Step: step, Detail: plan.Lines{{Op: plan.ObjectChanged, Field: field}}}
		if got := loginDoubts(plan.Plan{Actions: []plan.Action{change}}); len(got) != want {
			t.Errorf("%+v: got %v, want %d doubts", field, got, want)
		}
	}
}
