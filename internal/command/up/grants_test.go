package up

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"bastide/internal/command/node"
	"bastide/internal/command/upgrade"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
)

// withTenant is a patch of the file.
const withTenant = `{addons: {cilium: {enabled: true}}, talos: {extensions: [siderolabs/gvisor]},
  tenants: {pools: [web], namespaces: [{name: acme}]}}`

// withUsers returns a patch for a database of the platform and one of the tenant.
func withUsers(users string) string {
	return "services: {postgres: {type: DB-DEV-S, databases: [app, acme], users: [" + users + "]}}"
}

// openWithTenant opens the file as one with a tenant, and then takes the tenant and its add-ons out of the estate,
// because the model of a cluster cannot run Cilium.
func (w world) openWithTenant() operation.Env {
	plain := w.Open().Estate
	w.Patch(withTenant)
	env := w.Open()
	w.Patch("{addons: {cilium: null}, talos: {extensions: null}, tenants: null}")

	env.Estate.Tenants = nil
	env.Estate.Addons = plain.Addons
	env.Estate.Talos = plain.Talos
	return env
}

func (w world) wantRefusal(open func() operation.Env, text string) {
	w.Helper()
	_, err := Plan(w.Context(), open(), "", Options{})
	w.WantError(err, outcome.Refused, text)
	_, err = Run(w.Context(), open(), Options{})
	w.WantError(err, outcome.Refused, text)
}

// planReader keeps the last plan that a command shows.
type planReader struct {
	operation.User
	shown plan.Plan
}

func (r *planReader) ShowPlan(_ *estate.Estate, p plan.Plan, _ *price.Bill) { r.shown = p }

// wantLeftOut runs other commands that apply the whole file. They have to leave out a step, and say so.
func (w world) wantLeftOut(open func() operation.Env, step, text string) {
	w.Helper()
	env := open()
	reader := &planReader{User: env.User}
	env.User = reader
	w.User.Answer = errors.New("the model of a cluster cannot be upgraded")
	if _, err := upgrade.Run(w.Context(), env, upgrade.Options{}); !errors.Is(err, w.User.Answer) {
		w.Errorf("want upgrade to end at a confirmation prompt, got: %v", err)
	}
	w.WantNo(step, changesIn(reader.shown)...)
	w.Want(text, reader.shown.Pending...)

	result, err := node.Replace(w.Context(), open(), []string{"staging-web-1"}, time.Minute, nil, false)
	w.Must(err)
	w.Want(text, result.Pending...)
}

func TestANewSSHKeyOfANonAdminNeedsAnAcknowledgement(t *testing.T) {
	withEstate(t, func(w world) {
		open := func() operation.Env { return w.Open() }
		w.RecordHostKey()
		w.OnlyPerson("ada", "reader")
		w.Patch("acknowledged: [people.sshKey=bob]")
		w.wantRefusal(open, "`acknowledged: [people.sshKey=bob, people.sshKey=ada]`")
		w.wantRights(false, false)

		w.wantLeftOut(open, "ssh-key/", "the SSH key of ada is not registered")
		w.wantRights(false, true)
		w.wantRefusal(open, "kubernetes.publicApi")

		w.Patch("acknowledged: [people.sshKey=ada]")
		w.up(Options{})
		w.wantRights(true, true)

		w.Patch("acknowledged: null")
		w.up(Options{})
		w.wantNothingToDo()
		w.wantRights(true, true)
	})
}

func TestARefusedSSHKeyBlocksNoRevocation(t *testing.T) {
	withLeaver(t, "reader", func(w world) {
		w.OnlyPerson("bob", "reader")
		w.Patch("acknowledged: null")
		w.WantError(w.upError(Options{}), outcome.Refused, "people.sshKey=bob")
		w.wantRights(false, false)
	})
}

func TestNoCommandHandsOutALoginForEveryDatabase(t *testing.T) {
	const app = "{name: app, namespaces: [default], privileges: {app: all}}"
	withEstate(t, func(w world) {
		wantLogin := func(exists bool) {
			w.Helper()
			_, hasUser := w.look().Live.Steps["postgres-user/acme"]
			if hasUser != exists {
				w.Errorf("the user acme exists: %v, want %v", hasUser, exists)
			}
			w.WantIf(exists, "postgres-acme", w.Kubernetes(http.MethodGet, "/api/v1/secrets", ""))
		}

		w.Patch(withUsers(app + ", {name: acme, namespaces: [acme]}"))
		w.wantRefusal(w.openWithTenant, "`privileges: {app: all, acme: all}`")
		w.wantLeftOut(w.openWithTenant, "postgres-user/", "the database's users and their Secrets are left as they are")
		wantLogin(false)

		w.Patch(withUsers(app + ", {name: acme, namespaces: [acme], privileges: {acme: all}}"))
		_, err := Run(w.Context(), w.openWithTenant(), Options{})
		w.Must(err)
		wantLogin(true)
	}, withUsers(app))
}
