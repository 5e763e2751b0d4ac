package scaleway_test

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"

	"bastide/internal/image/rescue"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
	"bastide/internal/sim/fault"
	"bastide/internal/talos"
	"bastide/internal/talos/talostest"
)

const someUUID = "a7ab9055-5fe2-4009-afd0-7787399e6755"

// booted is a world with simulated machines, whose disks are keyed with their UUIDs. It starts no cluster.
type booted struct {
	*world
	access sim.Access
}

// newBooted returns a region with this machine UUID in its seed. Nothing is created yet.
func newBooted(t *testing.T, machineUUID string) *booted {
	t.Helper()
	e := encryptedEstate()
	e.Dir = t.TempDir()
	e.Kubernetes.Version = "1.36.3"

	prepared := sim.Prepared{Project: project, Zones: []string{zone}, Snapshot: e.Talos.Snapshot, TalosVersion: e.Talos.Version,
		Instance: fault.Instance{UUID: machineUUID}, Quotas: map[string]int{"*": 1000}}
	text := must(json.Marshal(prepared))(t)
	seed, _, err := sim.ParseSeed(text)
	if err != nil {
		t.Fatal(err)
	}

	access := sim.Access{AccessKey: "SCWXXXXXXXXXXXXXXXXX", SecretKey: "22222222-2222-4222-8222-222222222222",
		Project: project, Region: "fr-par", Zone: zone}
	r := must(sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: speed, Seed: seed, Access: access}))(t)
	t.Cleanup(func() { _ = r.Close() })

	w := &world{TB: t, url: r.Access.URL, s3: r.Access.S3, estate: e, speed: speed, attempt: time.Minute, budget: time.Minute,
		backoff: 20 * time.Millisecond, kept: &keptConnections{}}
	return &booted{w, r.Access}
}

func (w *booted) lookupEnv(name string) (string, bool) {
	for _, pair := range w.access.Environ() {
		if value, ok := strings.CutPrefix(pair, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

func (w *booted) loadFaults(script string) {
	w.Helper()
	res, err := http.Post(w.url+"/sim/faults", "application/yaml", strings.NewReader(script))
	w.did(err)
	w.did(res.Body.Close())
	if res.StatusCode >= http.StatusMultipleChoices {
		w.Fatal(res.Status)
	}
}

// calls counts the changing calls whose path has this ending.
func (w *booted) calls(ending string) (n int) {
	w.Helper()
	res, err := http.Get(w.url + "/sim/requests")
	w.did(err)
	var log []api.Request
	w.did(json.NewDecoder(res.Body).Decode(&log))
	w.did(res.Body.Close())

	for _, r := range log {
		if r.Mutating && strings.HasSuffix(r.Path, ending) {
			n++
		}
	}
	return n
}

// boot applies the cloud's steps.
func (w *booted) boot() {
	w.Helper()
	c := w.cloud()
	c.WriteKey = rescue.Keys{LookupEnv: w.lookupEnv}.Write
	w.did(w.up(w.Context(), c))
}

// layer returns the options of a new run's cluster layer, and what that run has read.
func (w *booted) layer(c *scaleway.Cloud) (talos.Options, plan.Live) {
	w.Helper()
	inv := must(c.Inventory(w.Context()))(w)
	g := must(blueprint.Build(w.estate, inv.Booked(), []string{sshKey}))(w)
	return talos.Options{Estate: w.estate, Bundle: talostest.Bundle(w), Graph: g, Dial: new(net.Dialer).DialContext,
		DiskKeys: scaleway.DiskKeys{Cloud: c}}, inv.Live(g)
}

// configure returns when the control plane node runs its kubelet from encrypted disks.
func (w *booted) configure(ctx context.Context, c *scaleway.Cloud) error {
	w.Helper()
	o, live := w.layer(c)
	node := must(talos.NewLoneNode(o))(w)
	err := node.Configure(ctx, live)

	// A successor has its old server's provider ID, and the update of that waits for a cluster.
	if later := (*plan.Later)(nil); errors.As(err, &later) {
		return node.Reboot(ctx)
	}
	return err
}

func (w *booted) mustRun() {
	w.Helper()
	w.boot()
	w.did(w.configure(w.Context(), w.cloud()))
}

func (w *booted) ownUUID() string {
	return fault.Instance{UUID: "own"}.MachineUUID(w.find(theServer).CloudID)
}

// wantUUID checks that both volumes record this UUID and no other, or none if it is empty.
func (w *world) wantUUID(id string) {
	w.Helper()
	for _, step := range []string{systemVolume, secondVolume} {
		var have []string
		for _, tag := range w.volumeTags(w.find(step).CloudID) {
			if value, ok := strings.CutPrefix(tag, "bastide:key-uuid="); ok {
				have = append(have, value)
			}
		}
		if !slices.Equal(have, strings.Fields(id)) {
			w.Errorf("%s records the UUIDs %q, want %q", step, have, id)
		}
	}
}

func (w *world) recordUUID(id string) error {
	return scaleway.DiskKeys{Cloud: w.cloud()}.RecordUUID(w.Context(), theNode, plan.Observed{CloudID: w.find(theServer).CloudID}, id)
}

func TestUUIDOfItsOwnOutlivesTwoServers(t *testing.T) {
	t.Parallel()
	w := newBooted(t, "own")
	w.mustRun()
	first := w.find(theServer).CloudID
	id := w.ownUUID()
	w.wantKey(first, false)
	w.wantConverged()

	for range 2 {
		w.loseServer()
		w.mustRun()
		w.wantKey(first, true)
		w.wantUUID(id)
	}
	if n := w.calls("/ApplyConfiguration"); n != 1 {
		t.Errorf("the node was configured %d times, so its disks did not keep the configuration", n)
	}
}

func TestUUIDPassesToANewVolume(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{systemVolume, secondVolume} {
		w := newBooted(t, "own")
		w.mustRun()
		id := w.ownUUID()

		for range 2 { // the second time, the system disk may have the key already
			w.loseServer()
			w.did(block.NewAPI(w.console()).DeleteVolume(&block.DeleteVolumeRequest{VolumeID: w.find(lost).CloudID}))
			w.mustRun()
			w.wantUUID(id)
		}
	}
}

func TestUUIDThatIsTheServersIDNeedsNothing(t *testing.T) {
	t.Parallel()
	w := newBooted(t, "")
	w.boot()
	before := w.calls("")

	w.did(w.configure(t.Context(), w.cloud()))

	w.wantUUID("")
	if n := w.calls("") - before; n != 1 {
		t.Errorf("%d changing calls, want only the configuration", n)
	}
}

// The calls power the server off and on, and tag two volumes.
func TestUUIDIsRecordedBeforeItEncrypts(t *testing.T) {
	t.Parallel()
	for n := int64(1); n <= 4; n++ {
		w := newBooted(t, "own")
		w.boot()
		ctx, cancel := context.WithCancel(t.Context())
		kill, dead := killAt(n, true, cancel)
		err := w.configure(ctx, w.cloud(kill))
		cancel()
		if !dead.Load() || w.calls("/ApplyConfiguration") > 0 {
			t.Fatalf("the node was configured before call %d: %v", n, err)
		}

		w.settled()
		recorded := must(scaleway.DiskKeys{Cloud: w.cloud()}.RecordedUUIDs(t.Context()))(t)
		before := w.calls("/action")
		w.mustRun()

		w.wantUUID(w.ownUUID())
		if cycled := w.calls("/action") > before; cycled == (len(recorded) > 0) {
			t.Errorf("after call %d, the record is %v, and another power cycle is %t", n, recorded, cycled)
		}
	}
}

func TestUUIDThatEncryptedNothingIsForgotten(t *testing.T) {
	t.Parallel()
	w := newBooted(t, "own")
	w.boot()
	w.did(w.recordUUID(w.ownUUID()))

	w.loseServer()
	w.mustRun()

	w.wantKey(w.find(theServer).CloudID, false)
	w.wantUUID(w.ownUUID())
}

func TestUUIDTagThatIsWrongDoesNotHideTheServersID(t *testing.T) {
	t.Parallel()
	w := newLocked(t)
	w.did(w.recordUUID(someUUID))
	if w.recordUUID(project) == nil {
		t.Error("a recorded UUID was replaced")
	}

	w.loseServer()
	w.mustUp()

	w.wantKey(w.key, true)
}

func wantUnfitKey(t *testing.T, err error, why string) {
	t.Helper()
	for _, part := range []string{why, "instance-uuid", "`diskEncryption: false`", "bills the servers", "bastide destroy ENV"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%q is not in: %v", part, err)
		}
	}
}

func TestUUIDThatIsUnfitEncryptsNothing(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ script, recorded, why string }{
		{"disprove: [instance-uuid]", "", "it changed from"},
		{"instance: {uuid: own}", someUUID, "it changed from " + someUUID},
		{"instance: {uuid: 00000000-0000-0000-0000-000000000001}", "", "too easy to guess"},
	} {
		w := newBooted(t, "")
		w.loadFaults(c.script)
		w.boot()
		if c.recorded != "" {
			w.did(w.recordUUID(c.recorded))
		}

		wantUnfitKey(t, w.configure(t.Context(), w.cloud()), c.why)
		w.wantUUID(c.recorded)
		if w.calls("/ApplyConfiguration") > 0 {
			t.Errorf("with %s, the node was configured", c.script)
		}

		w.estate.Talos.DiskEncryption = new(false)
		w.mustRun()
	}
}

// configureTogether applies the machine steps of some nodes at the same time, in one run.
func (w *booted) configureTogether(nodes ...string) (err error) {
	o, live := w.layer(w.cloud())
	cluster := must(talos.New(o))(w)
	results := make(chan error)
	for _, node := range nodes {
		step, _ := o.Graph.Step(blueprint.ID(blueprint.KindMachine, node))
		go func() {
			_, err := cluster.Apply(w.Context(), plan.Action{Step: step, Op: plan.Create}, live)
			results <- err
		}()
	}

	for range nodes {
		err = errors.Join(err, <-results)
	}
	return err
}

func TestUUIDOfAnotherNodeIsRefused(t *testing.T) {
	t.Parallel()
	const worker = "staging-system-1"
	for _, sameRun := range []bool{true, false} {
		w := newBooted(t, someUUID)
		w.estate.Pools = publicEstate(1).Pools
		w.boot()
		nodes := []string{worker, theNode}
		if !sameRun {
			w.mustRun()
			nodes = nodes[:1]
		}

		wantUnfitKey(t, w.configureTogether(nodes...), "has the same one")
		if w.calls("/ApplyConfiguration") > 1 {
			t.Error("both nodes were configured")
		}
	}
}
