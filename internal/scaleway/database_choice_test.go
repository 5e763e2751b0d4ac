package scaleway_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

const databaseStep = "postgres/staging-postgres"

// runningDatabase is an estate with a database, and the ID of that.
func runningDatabase(t *testing.T) (*postgresWorld, string) {
	t.Helper()
	e := postgresEstate()
	e.Services.Postgres.Engine = "PostgreSQL-15"
	w := newPostgresWorld(t, e)
	w.mustUp()
	return w, w.instanceID()
}

func (w *postgresWorld) rested(id string) *rdb.Instance {
	w.Helper()
	return must(w.databases().WaitForInstance(&rdb.WaitForInstanceRequest{InstanceID: id, RetryInterval: new(time.Millisecond)}))(w)
}

func (w *postgresWorld) clone(id, name string) string {
	w.Helper()
	w.rested(id)
	return w.rested(must(w.databases().CloneInstance(&rdb.CloneInstanceRequest{InstanceID: id, Name: name}))(w).ID).ID
}

// upgradeEngine does a major upgrade that moves the endpoints.
func (w *postgresWorld) upgradeEngine(id string) string {
	w.Helper()
	workflow := &rdb.UpgradeInstanceRequestMajorUpgradeWorkflow{UpgradableVersionID: w.rested(id).UpgradableVersion[0].ID, WithEndpoints: true}
	return w.rested(must(w.databases().UpgradeInstance(&rdb.UpgradeInstanceRequest{InstanceID: id, MajorUpgradeWorkflow: workflow}))(w).ID).ID
}

func (w *postgresWorld) attach(id string) {
	w.Helper()
	private := &rdb.EndpointSpecPrivateNetwork{PrivateNetworkID: w.find("private-network/staging").CloudID,
		IpamConfig: &rdb.EndpointSpecPrivateNetworkIpamConfig{}}
	must(w.databases().CreateEndpoint(&rdb.CreateEndpointRequest{InstanceID: id, EndpointSpec: &rdb.EndpointSpec{PrivateNetwork: private}}))(w)
	w.rested(id)
}

func (w *postgresWorld) detach(id string) {
	w.Helper()
	w.did(w.databases().DeleteEndpoint(&rdb.DeleteEndpointRequest{EndpointID: w.rested(id).Endpoints[0].ID}))
	w.rested(id)
}

func (w *postgresWorld) relabel(id, name string, tags ...string) {
	w.Helper()
	w.rested(id)
	must(w.databases().UpdateInstance(&rdb.UpdateInstanceRequest{InstanceID: id, Name: &name, Tags: &tags}))(w)
	w.rested(id)
}

func (w *postgresWorld) deleteInstance(id string) {
	w.Helper()
	w.rested(id)
	must(w.databases().DeleteInstance(&rdb.DeleteInstanceRequest{InstanceID: id}))(w)
	_, err := w.databases().WaitForInstance(&rdb.WaitForInstanceRequest{InstanceID: id, RetryInterval: new(time.Millisecond)})
	if _, gone := errors.AsType[*scw.ResourceNotFoundError](err); !gone {
		w.Fatalf("the instance is not gone: %v", err)
	}
}

func (w *postgresWorld) dump(database string) {
	w.Helper()
	backups := scaleway.DatabaseBackups{Cloud: w.cloud()}
	_, _, err := backups.Take(w.Context(), must(backups.Instance(w.Context()))(w), database, time.Now())
	w.did(err)
}

// follow does what an advised scw rdb instance update does.
func (w *postgresWorld) follow(command advice.Command) {
	w.Helper()
	if !slices.Equal(command[:4], advice.Command{"scw", "rdb", "instance", "update"}) {
		w.Fatalf("advised: %s", command)
	}
	name := w.rested(command[4]).Name
	var tags []string
	for _, argument := range command[5:] {
		if key, value, _ := strings.Cut(argument, "="); key == "name" {
			name = value
		} else if strings.HasPrefix(key, "tags.") {
			tags = append(tags, value)
		}
	}
	w.relabel(command[4], name, tags...)
}

// confirm answers the plan's question, if it has one, with the first candidate.
func (w *postgresWorld) confirm() {
	w.Helper()
	if a := w.action(databaseStep); a.Op == plan.Refuse {
		w.follow(a.Remedy.Command)
	}
}

// dropEndpoint deletes that of the estate's database, which then has to be confirmed.
func (w *postgresWorld) dropEndpoint() {
	w.Helper()
	w.detach(w.instanceID())
	w.confirm()
}

// wantDatabase checks that plans and dumps use this instance.
func (w *postgresWorld) wantDatabase(id string) {
	w.Helper()
	_, _, live, err := w.plan(w.Context(), w.cloud())
	w.did(err)
	dumped := must(scaleway.DatabaseBackups{Cloud: w.cloud()}.Instance(w.Context()))(w)
	if planned := live.Steps[databaseStep].CloudID; planned != id || dumped.ID != id {
		w.Fatalf("plans use %q and dumps %q, want %s", planned, dumped.ID, id)
	}
	if len(live.Strays) > 0 {
		w.Errorf("strays: %+v", live.Strays)
	}
}

// wantDoubt checks that plans and dumps refuse, that they name the candidates, and that no database counts as missing.
func (w *postgresWorld) wantDoubt(candidates ...string) advice.Advice {
	w.Helper()
	a := w.action(databaseStep)
	_, err := scaleway.DatabaseBackups{Cloud: w.cloud()}.Instance(w.Context())
	refusal, ok := errors.AsType[*outcome.Error](err)
	if a.Op != plan.Refuse || !ok || refusal.Code != outcome.Refused {
		w.Fatalf("the plan says %s (%s), and a dump %v", a.Op, a.Reason, err)
	}
	for _, id := range candidates {
		if !strings.Contains(a.Reason, id) || !strings.Contains(refusal.Why, id) || !strings.Contains(a.Remedy.Text, id) {
			w.Errorf("%s is missing in %q or %q", id, a.Reason, a.Remedy)
		}
	}
	if database := w.action("postgres-database/app"); database.Op == plan.Create {
		w.Error("the database app counts as missing")
	}
	return a.Remedy
}

func TestTheDatabaseIsTheInstanceThatServes(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(w *postgresWorld, id string){
		"a clone":                   func(w *postgresWorld, id string) { w.clone(id, "analytics") },
		"an attached namesake":      func(w *postgresWorld, id string) { w.attach(w.clone(id, "staging-postgres")) },
		"a clone with its own tags": func(w *postgresWorld, id string) { w.relabel(w.clone(id, "x"), "x", "bastide:estate=staging") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, id := runningDatabase(t)
			change(w, id)
			w.wantDatabase(id)
			w.rotate("app", 2)
			w.mustUp()
			w.wantDatabase(id)
			w.wantHalvesEqual()
		})
	}
}

func TestAfterAMajorUpgradeAllFollowTheEndpoint(t *testing.T) {
	t.Parallel()
	w, old := runningDatabase(t)
	upgraded := w.upgradeEngine(old)
	w.wantDatabase(upgraded)
	if a := w.action(databaseStep); a.Op != plan.Refuse || !strings.Contains(a.Remedy.Text, "write engine: PostgreSQL-16") {
		t.Fatalf("%s: %s", a.Op, a.Remedy)
	}

	w.estate.Services.Postgres.Engine = "PostgreSQL-16"
	w.attach(old) // to look at it
	w.rotate("app", 2)
	w.mustUp()
	w.wantDatabase(upgraded)
	w.wantHalvesEqual()
	_, p, _, _ := w.plan(t.Context(), w.cloud())
	if notes := strings.Join(p.Pending, "\n"); !p.Empty() || !strings.Contains(notes, old) || !strings.Contains(notes, "may have writes") {
		t.Errorf("empty: %t; %s", p.Empty(), notes)
	}
}

func TestACopyNeverTakesOverByItself(t *testing.T) {
	t.Parallel()
	for name, leaveCopy := range map[string]func(w *postgresWorld, id string) string{
		"a clone": func(w *postgresWorld, id string) string {
			defer w.deleteInstance(id)
			return w.clone(id, "analytics")
		},
		"an attached namesake": func(w *postgresWorld, id string) string {
			defer w.deleteInstance(id)
			clone := w.clone(id, "staging-postgres")
			w.attach(clone)
			return clone
		},
		"a clone that gets the freed address": func(w *postgresWorld, id string) string {
			address := w.application("app").Host
			clone := w.clone(id, "analytics")
			w.deleteInstance(id)
			w.attach(clone)
			if all := w.rested(clone).Endpoints; all[len(all)-1].IP.String() != address {
				w.Fatalf("the clone has not got %s", address)
			}
			return clone
		},
		"the instance from before an upgrade": func(w *postgresWorld, id string) string {
			w.deleteInstance(w.upgradeEngine(id))
			return id
		},
		"the original, without its endpoint": func(w *postgresWorld, id string) string {
			w.detach(id)
			return id
		},
		"the original, without tags, name and endpoint": func(w *postgresWorld, id string) string {
			w.dump("app")
			w.detach(id)
			w.relabel(id, "production", "team=data")
			return id
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, id := runningDatabase(t)
			left := leaveCopy(w, id)
			w.follow(w.wantDoubt(left).Command)
			w.mustUp()
			w.wantDatabase(left)
			w.wantHalvesEqual()
		})
	}
}

func TestAnUntaggedDatabaseIsNotReplaced(t *testing.T) {
	t.Parallel()
	w, id := runningDatabase(t)
	w.clone(id, "staging-postgres")
	w.relabel(id, "production", "team=data")
	w.follow(w.wantDoubt(id).Command)
	w.mustUp()
	w.wantDatabase(id)
	w.wantHalvesEqual()
	if tags := w.rested(id).Tags; !slices.Contains(tags, "team=data") || !slices.Contains(tags, "bastide:password:app=1") {
		t.Errorf("tags: %v", tags)
	}
}

func TestDestroyLeavesCopiesOfTheDatabase(t *testing.T) {
	t.Parallel()
	w, old := runningDatabase(t)
	upgraded := w.upgradeEngine(old)
	clone := w.clone(upgraded, "analytics")
	w.attach(old)

	teardown := must(w.cloud().Teardown(must(w.cloud().WholeInventory(t.Context()))(w), blueprint.DataClasses))(w)
	for _, id := range []string{old, clone} {
		if !slices.ContainsFunc(teardown.Kept, func(k scaleway.Kept) bool { return k.Item.CloudID == id && k.With == "" }) {
			t.Errorf("%s is not named as kept", id)
		}
	}

	w.did(w.raze(t.Context(), w.cloud()))
	w.detach(old) // it has kept the network
	w.did(w.raze(t.Context(), w.cloud()))
	var left []string
	for _, i := range must(w.databases().ListInstances(&rdb.ListInstancesRequest{}))(w).Instances {
		left = append(left, i.ID)
	}
	if len(left) != 2 || slices.Contains(left, upgraded) {
		t.Errorf("left: %v", left)
	}
}

func TestDumpsGoOnWhenTheNetworkLosesItsTags(t *testing.T) {
	t.Parallel()
	w, id := runningDatabase(t)
	w.clone(id, "analytics")
	must(vpc.NewAPI(w.console()).UpdatePrivateNetwork(&vpc.UpdatePrivateNetworkRequest{
		PrivateNetworkID: w.find("private-network/staging").CloudID, Tags: &[]string{"team=data"}}))(t)
	if on := must(scaleway.DatabaseBackups{Cloud: w.cloud()}.Instance(t.Context()))(t); on.ID != id {
		t.Errorf("dumps use %q", on.ID)
	}
}

func TestADumpNotesTheEndpointOfAnOlderEstate(t *testing.T) {
	t.Parallel()
	w, id := runningDatabase(t)
	i := w.rested(id)
	note := "bastide:endpoint=" + i.Endpoints[0].ID
	w.relabel(id, i.Name, slices.DeleteFunc(i.Tags, func(tag string) bool { return tag == note })...)
	w.wantConverged()
	w.dump("app")
	if tags := w.rested(id).Tags; !slices.Contains(tags, note) {
		t.Errorf("tags: %v", tags)
	}
}

func TestThePlanSaysThatTheEndpointHasMovedToAClone(t *testing.T) {
	t.Parallel()
	w, id := runningDatabase(t)
	clone := w.clone(id, "analytics")
	must(w.databases().MigrateEndpoint(&rdb.MigrateEndpointRequest{EndpointID: w.rested(id).Endpoints[0].ID, InstanceID: clone}))(t)
	w.rested(clone)
	w.wantDatabase(clone)
	if a := w.action(databaseStep); !strings.Contains(a.Reason, "data that only "+id) {
		t.Errorf("%s: %s", a.Op, a.Reason)
	}
}
