package scaleway_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	scwapi "bastide/internal/scaleway/api"
	"bastide/internal/sim/api"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/hardware"
)

const oldEngine, newEngine = "PostgreSQL-15", "PostgreSQL-16"

// numberedRows are database instances with one table each, and a client that inserts the next number.
type numberedRows struct {
	hardware.Databases // the upgrade needs none of the other methods

	mu           sync.Mutex
	instances    map[string]hardware.Database
	tables       map[string][]int
	connected    string // the instance to which the client has a connection
	acknowledged int
	refused      int
	copied       chan struct{} // closed when the first copy has got its rows
	once         sync.Once
}

func (r *numberedRows) Apply(d hardware.Database) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, exists := r.instances[d.ID]; !exists {
		r.tables[d.ID] = slices.Clone(r.tables[d.From])
	}
	if d.From != "" {
		r.once.Do(func() { close(r.copied) })
	}
	r.instances[d.ID] = d
}

func (r *numberedRows) Remove(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.instances, id)
	delete(r.tables, id)
}

func (*numberedRows) Sizes(string) map[string]int64                { return nil }
func (*numberedRows) CustomGrants(string) []hardware.DatabaseGrant { return nil }

// insert connects to any instance that has the database and a private endpoint, so it also finds a new address at once.
// Scaleway does not say that a connection ends when its endpoint moves, so only a restart ends it here.
func (r *numberedRows) insert() {
	r.mu.Lock()
	defer r.mu.Unlock()
	private := func(e hardware.DatabaseEndpoint) bool { return e.NetworkID != "" }
	for id, d := range r.instances {
		if r.connected == "" && slices.Contains(d.Databases, "app") && slices.ContainsFunc(d.Endpoints, private) {
			r.connected = id
		}
	}
	if r.connected == "" {
		r.refused++
		return
	}
	r.acknowledged++
	r.tables[r.connected] = append(r.tables[r.connected], r.acknowledged)
}

// disconnect ends the connection if a request has restarted its instance.
func (r *numberedRows) disconnect(path string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if strings.HasSuffix(path, r.connected+"/restart") {
		r.connected = ""
	}
}

// client inserts a row before and after each call to Scaleway.
func (r *numberedRows) client(next http.RoundTripper) http.RoundTripper {
	return transport(func(req *http.Request) (*http.Response, error) {
		r.insert()
		defer r.insert()
		res, err := next.RoundTrip(req)
		if err == nil && res.StatusCode == http.StatusOK {
			r.disconnect(req.URL.Path)
		}
		return res, err
	})
}

// lost counts the acknowledged rows that an instance lacks.
func (r *numberedRows) lost(id string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.acknowledged - len(r.tables[id])
}

// upgradeWorld is an estate whose database has the old engine, and whose file has the new one.
type upgradeWorld struct {
	*postgresWorld
	rows           *numberedRows
	old            string
	host, password string
}

func newUpgradeWorld(t *testing.T, faults string) *upgradeWorld {
	t.Helper()
	e := postgresEstate()
	e.Services.Postgres.Engine = oldEngine
	rows := &numberedRows{instances: map[string]hardware.Database{}, tables: map[string][]int{},
		copied: make(chan struct{})}
	region := api.New(api.Options{Clock: clock.New(speed), Databases: rows})
	w := &upgradeWorld{postgresWorld: newPostgresWorldIn(t, e, region, speed), rows: rows}
	w.mustUp()

	login := w.application("app")
	w.old = w.instanceID()
	w.host = login.Host
	w.password = login.Password
	w.loadFaults(faults)
	w.estate.Services.Postgres.Engine = newEngine
	return w
}

// upgradePlan is the part of up's plan that concerns the database.
func (w *upgradeWorld) upgradePlan() (plan.Plan, plan.Live) {
	w.Helper()
	inv := must(w.cloud().Inventory(w.Context()))(w)
	inv.UpgradesEngine = true
	g := must(blueprint.Build(w.estate, inv.Booked(), []string{sshKey}))(w)
	live := inv.Live(g)
	p := plan.Make(g, live)
	return p.Only(func(a plan.Action) bool { return strings.HasPrefix(a.Step.ID, "postgres") }), live
}

func (w *upgradeWorld) upgradeAction() plan.Action {
	w.Helper()
	p, _ := w.upgradePlan()
	return p.Actions[slices.IndexFunc(p.Actions, func(a plan.Action) bool { return a.Step.ID == databaseStep })]
}

// upgrade applies that plan while the client writes.
func (w *upgradeWorld) upgrade(ctx context.Context, decorators ...scwapi.Decorator) error {
	w.Helper()
	p, live := w.upgradePlan()
	c := w.cloud(append(decorators, w.rows.client)...)
	return run.New(p, live).Run(ctx, func(blueprint.Kind) run.Executor { return c }, func(run.Event) {})
}

// wantServing checks that the database has an engine and every row, that applications can log in, and that no holder
// is left.
func (w *upgradeWorld) wantServing(engine string) {
	w.Helper()
	w.estate.Services.Postgres.Engine = engine
	w.wantConverged()
	w.wantHalvesEqual()
	i := w.instance()
	if lost := w.rows.lost(i.ID); i.Engine != engine || lost != 0 {
		w.Errorf("the database has %s, and lacks %d rows; want %s", i.Engine, lost, engine)
	}
	if w.application("app").Password != w.password {
		w.Error("the password has changed")
	}
	for _, other := range must(w.databases().ListInstances(&rdb.ListInstancesRequest{}))(w).Instances {
		if strings.Contains(other.Name, "holder") && other.Status != rdb.InstanceStatusDeleting {
			w.Errorf("%s is left", other.Name)
		}
	}
	w.rested(w.old)
}
