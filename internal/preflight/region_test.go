package preflight

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	sim "bastide/internal/sim/api"
	"bastide/internal/sim/clock"
)

const (
	project   = "11111111-1111-4111-8111-111111111111"
	accessKey = "SCWXXXXXXXXXXXXXXXXX"

	home   = "fr-par-1"
	nearby = "fr-par-2"
	abroad = "nl-ams-1"

	nano      = "PLAY2-NANO"
	micro     = "PLAY2-MICRO"
	arm       = "BASIC2-A2C-4G"
	metalType = "EM-A116X-SSD"
)

// limits are quotas by TYPE or ZONE/TYPE.
type limits = map[string]int

// region is the simulated API without a socket, and the input of a private estate in it. Its plan is empty.
type region struct {
	Input
	t         *testing.T
	simulated *sim.Region
	answers   map[string]answer // replace the simulated ones, by the end of the path
}

type answer struct {
	status int
	body   string
}

var (
	broken   = answer{http.StatusBadRequest, `{"message": "broken"}`}
	denied   = answer{http.StatusForbidden, `{"type": "permissions_denied", "details": [{"resource": "any", "action": "read"}]}`}
	rejected = answer{http.StatusUnauthorized, `{"type": "denied_authentication", "method": "api_key", "reason": "expired"}`}
)

func newRegion(t *testing.T) *region {
	t.Helper()
	r := &region{t: t, simulated: sim.New(sim.Options{Clock: clock.New(1000), Organization: project}), answers: map[string]answer{}}
	t.Cleanup(r.simulated.Close)
	r.seed(sim.Seed{Projects: []sim.SeedProject{{ID: project}}, Quotas: limits{"*": 1000}})

	var err error
	r.Estate, err = estate.Load("../estate/testdata/valid/minimal.yaml")
	noError(t, err)
	r.Estate.Scaleway = estate.Scaleway{Project: project, Region: "fr-par", Zones: []string{home}}
	r.Estate.ControlPlane.Type = nano

	env := map[string]string{"SCW_ACCESS_KEY": accessKey, "SCW_SECRET_KEY": project,
		"SCW_API_URL": "http://127.0.0.1", "SCW_S3_ENDPOINT": "http://127.0.0.1"}
	r.API = api.Options{
		Estate:     r.Estate,
		LookupEnv:  func(name string) (string, bool) { return env[name], env[name] != "" },
		Decorators: []api.Decorator{func(http.RoundTripper) http.RoundTripper { return r }},
	}
	r.Cloud, _, err = scaleway.New(t.Context(), r.API)
	noError(t, err)
	return r
}

func (r *region) RoundTrip(req *http.Request) (*http.Response, error) {
	served := req.Clone(req.Context())
	served.Body = http.NoBody // checks only read
	w := httptest.NewRecorder()
	r.serve(w, served)

	res := w.Result()
	res.Request = req
	return res, nil
}

func (r *region) serve(w *httptest.ResponseRecorder, req *http.Request) {
	for end, a := range r.answers {
		if strings.HasSuffix(req.URL.Path, end) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(a.status)
			w.Body.WriteString(a.body)
			return
		}
	}
	r.simulated.ServeHTTP(w, req)
}

func (r *region) seed(s sim.Seed) { noError(r.t, r.simulated.Seed(s)) }

func (r *region) plans(actions ...plan.Action) { r.Plan.Actions = actions }

// permits gives every API key only some permission sets.
func (r *region) permits(sets string) {
	r.seed(sim.Seed{Permissions: &sim.Credential{PermissionSets: strings.Fields(sets)}})
}

// lists sets the answer to a listing that has one entry.
func (r *region) lists(end, field, content string) {
	r.answers[end] = answer{http.StatusOK, fmt.Sprintf(`{%q: %s, "total_count": 1}`, field, content)}
}

func serversIn(zone string) string { return "/instance/v1/zones/" + zone + "/servers" }

// runs puts the estate's node into a zone, as an Instance of the type nano with the ID "old".
func (r *region) runs(zone string) {
	r.lists(serversIn(zone), "servers", fmt.Sprintf(`[{"id": "old", "zone": %q, "project": %q, "commercial_type": %q, "tags": [%q, %q]}]`,
		zone, project, nano, blueprint.TagEstate+r.Estate.Name, blueprint.TagStep+newServer.Step.ID))
}

func action(op plan.Op, kind blueprint.Kind, name string, spec blueprint.Spec, changed ...string) plan.Action {
	a := plan.Action{Op: op, Step: blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name, Spec: spec}}
	for _, attribute := range changed {
		a.Changes = append(a.Changes, plan.Change{Attribute: attribute})
	}
	return a
}

func server(op plan.Op, kind string, changed ...string) plan.Action {
	return action(op, blueprint.KindServer, "node", blueprint.Server{Name: "node", Type: kind, Zone: home}, changed...)
}

func metalServer(kind string) plan.Action {
	spec := blueprint.MetalServer{Name: "metal", Type: kind, Zone: home, Billing: "hourly"}
	spec.Disk.Position = 1
	return action(plan.Create, blueprint.KindMetalServer, "metal", spec)
}

func disk(op plan.Op, size estate.Size) plan.Action {
	return action(op, blueprint.KindVolume, "disk", blueprint.Volume{Zone: home, Size: size})
}

func addOn(op plan.Op, name string) plan.Action { return action(op, blueprint.KindAddOn, name, nil) }

var (
	newServer  = server(plan.Create, nano)
	keptServer = server(plan.Keep, nano)
	newAddress = action(plan.Create, blueprint.KindPublicIP, "node", blueprint.PublicIP{Zone: home})
)

// expectProblems compares a list with one line for each problem: "blocks: " or "warns: ", and a part of its text.
func expectProblems(t *testing.T, what string, found List, want string) {
	t.Helper()
	matches := func(p Precondition, line string) bool {
		how, text, _ := strings.Cut(strings.TrimSpace(line), ": ")
		return p.Blocks == (how == "blocks") && strings.Contains(p.What+": "+p.Why+": "+p.Advice.Text, text)
	}

	if !slices.EqualFunc(found, slices.Collect(strings.Lines(want)), matches) {
		t.Errorf("%s: got %q, want %q", what, found.Warnings(true), cmp.Or(want, "no problem"))
	}
}

func (r *region) expect(what string, check func(context.Context, Input) List, want string) {
	r.t.Helper()
	expectProblems(r.t, what, check(r.t.Context(), r.Input), want)
}

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("got %v, want no error", err)
	}
}
