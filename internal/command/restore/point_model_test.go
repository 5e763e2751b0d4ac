package restore

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/backup/dumps"
	"bastide/internal/operation"
	"bastide/internal/outcome/problem"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// dataWorld is the workers, volumes and database of a world.
type dataWorld struct {
	workersOff    bool
	database      string // empty for the present content; half or restored
	volumes       int    // how often the point's volumes were created
	run           string // of the last of them
	swapped       bool   // etcd names them
	tried, proven bool   // the dump, and the last undo point
	undos         int
	stop          string // of the last undo point
	fault         string // a rule that was broken

	podsOnControlPlane bool
	undoIsEarly        bool // they were running at the last undo point
}

// modelStores restore the first snapshot as a point.
type modelStores struct {
	*model
	entry *restores.Entry
}

func (m *model) OpenPoint(ctx context.Context, o Options, entry *restores.Entry) (Stores, *Data, error) {
	d, err := m.Download(ctx, "", strings.Replace(o.Point, "latest", "2", 1)) // after the point and its undo
	return modelStores{m, entry}, d, err
}

func (m modelStores) Check(context.Context, *operation.Survey) error { return nil }
func (m modelStores) Describe() []string                             { return nil }
func (m modelStores) LeftOut() []string                              { return nil }
func (m modelStores) Retry(context.Context, bool) error              { return nil }

func (m modelStores) Result(context.Context, *operation.Survey) (*PointRestored, error) {
	return &PointRestored{Undo: m.UndoID(*m.entry)}, nil
}

func (m modelStores) TryDumps(context.Context) ([]string, error) {
	if m.badDump {
		return nil, dumps.ErrRejected
	}
	m.data.tried = true
	m.changed()
	return nil, nil
}

func (m modelStores) ProveUndo(context.Context) (string, error) {
	if m.badUndo {
		return "", dumps.ErrRejected
	}
	m.data.proven = true
	return "", nil
}

// Token differs from those that a volume or point has, which keeps the number of states finite.
func (m modelStores) Token() string { return m.data.run + m.data.stop + "+" }

func (m modelStores) RunningWorkers(*operation.Survey) []string {
	if m.data.workersOff {
		return nil
	}
	return []string{"worker"}
}

func (m modelStores) StartWorkers(context.Context, *operation.Survey, []string) error {
	return errors.ErrUnsupported // the file of the model has all workers
}

func (m modelStores) StopWorkers(context.Context, *operation.Survey) error {
	if !m.data.tried || m.data.run != m.entry.VolumeSeed() {
		m.data.fault = "the workers stop before the replacement is proven"
	}
	m.data.workersOff = true
	m.changed()
	return nil
}

func (m modelStores) UndoID(of restores.Entry) string {
	if of.StopID() == "" || m.data.stop != of.StopID() {
		return of.Undo().Point
	}
	return m.lastUndo()
}

// lastUndo names an early one after its snapshot, which the restore downloads.
func (m modelStores) lastUndo() string {
	if m.data.undoIsEarly {
		return "1"
	}
	return "undo"
}

func (m modelStores) ControlPlaneWrites(context.Context, *operation.Survey) bool {
	return m.data.podsOnControlPlane
}

func (m modelStores) FitsSecondUndo(context.Context) error { return nil }

func (m modelStores) DeleteUndo(_ context.Context, id string) error {
	if id == m.entry.Undo().Point || (id != m.lastUndo() && !m.data.proven) {
		m.data.fault = "the only proven undo is deleted"
	}
	return nil
}

func (m modelStores) TakeUndo(ctx context.Context, etcd *Data) (string, error) {
	if !m.data.workersOff || m.data.database != "" {
		m.data.fault = "the undo point is not of the last state before the restore"
	}
	m.data.undos++
	m.data.undoIsEarly = m.data.podsOnControlPlane && m.seen().Has(holders...)
	m.data.proven = false
	m.data.stop = m.entry.StopID()
	_, err := m.Save(ctx, etcd, time.Time{}, store.TakenBeforeRestore)
	return m.lastUndo(), err
}

func (m modelStores) CreateVolumes(context.Context, *operation.Survey) error {
	if m.data.run != m.entry.VolumeSeed() {
		m.data.volumes++
		m.data.run = m.entry.VolumeSeed()
		m.changed()
	}
	return nil
}

func (m modelStores) SwapVolumes(context.Context, *operation.Survey) error {
	m.rewritten = true
	return nil
}

func (m modelStores) Load(context.Context) error {
	if !m.data.workersOff || m.seen().Has(holders...) || !m.data.proven || m.data.undoIsEarly {
		m.data.fault = "the database is replaced while pods run, or without a copy"
	}
	for _, m.data.database = range []string{"half", "restored"} {
		m.changed()
	}
	return nil
}

// explorePoints restores a point in every state in which no node is silent or locked. After a kill at any change, the
// same command and the advice of status both end the restore.
func explorePoints(t *testing.T, size int) {
	const command = "bastide restore ENV --point 0"
	s := &search{visited: map[situation]bool{}}
	for _, w := range starts(size, []string{"running", "restarted", "cut off", "empty", "off", "disk left", "gone", "broken"}) {
		if w.snapshots[0].revision == 3 {
			s.add(w, command)
		}
	}
	for ; len(s.queue) > 0; s.queue = s.queue[1:] {
		at := s.queue[0]
		m := &model{world: at.world}
		err := m.run(at.command)
		want := dataWorld{database: "restored", volumes: 1, swapped: true, tried: true, proven: true, undos: 1, run: m.data.run,
			stop: m.data.stop}
		if err != nil || m.data != want || m.committed != 3 || m.highest() < m.keep || m.status().Cause != problem.None || len(m.asked) > 1 {
			t.Fatalf("%s: %v\nfrom %+v\nto   %+v", at.command, err, at.world, m.world)
		}
		for _, killed := range m.kills {
			if do := killed.status().Advice.Command.String(); killed.data.workersOff && !strings.HasPrefix(do, "bastide restore") {
				t.Fatalf("status advises %q in %+v", do, killed)
			}
			s.add(killed, command)
			s.add(killed, "bastide restore ENV")
		}
	}
	t.Logf("states in the restore of a point: %d", len(s.visited))
}

// What a worker wrote after an interruption is in the undo point too.
func TestAWorkerThatWasStartedMeanwhileIsStoppedAgain(t *testing.T) {
	t.Parallel()
	m := &model{world: newWorld([]string{"running"}, 0, 3)}
	m.data = dataWorld{undos: 1, stop: "+", volumes: 1, run: "+"}
	m.intent = store.Intent{Snapshot: "0", Token: "t", Stage: store.Preparing, Point: store.PointRestore{Run: "+", Stop: "+"}}
	if err := m.run("bastide restore ENV"); err != nil || m.data.undos != 2 || m.data.volumes != 1 || m.data.fault != "" {
		t.Errorf("%v: %+v", err, m.data)
	}
}

const restorePoint = "bastide restore ENV --point 0"

// killsOf are the states that a kill of a command can leave in a healthy cluster.
func killsOf(t *testing.T, command string) []world {
	m := &model{world: newWorld([]string{"running"}, 0, 3)}
	must(t, m.run(command))
	return m.kills
}

// Once up has deleted the entry, the mark in etcd no longer makes a restore count as done.
func TestASecondRestoreOfEtcdRestores(t *testing.T) {
	t.Parallel()
	const command = "bastide restore ENV"
	kills := killsOf(t, command)
	w := kills[len(kills)-1]
	w.committed = 9
	w.settle()
	m := &model{world: w}
	if err := m.run(command); err != nil || !m.result.Continued || m.committed != 9 || m.intent != (store.Intent{}) {
		t.Errorf("with its entry: %v, %+v", err, m.world)
	}
	w.intent = store.Intent{}
	m = &model{world: w}
	if err := m.run(command); err != nil || m.result.Continued || m.committed != 3 || m.highest() != 9 {
		t.Errorf("without its entry: %v, %+v", err, m.world)
	}
}

func TestContinueDoesNotStartOverIfTheMarkIsGone(t *testing.T) {
	t.Parallel()
	kills := killsOf(t, restorePoint)
	w := kills[len(kills)-1]
	w.committed = 9
	w.mark, w.token = "", ""
	w.settle()
	m := &model{world: w}

	err := m.run("bastide restore ENV --continue --confirm")

	if err == nil || !strings.Contains(err.Error(), "does not show its mark") || m.committed != 9 {
		t.Errorf("got %v, want a refusal that keeps the later writes: %+v", err, m.world)
	}
}

func TestAFailedProofLeavesTheClusterRunning(t *testing.T) {
	t.Parallel()
	for _, m := range []*model{{badDump: true}, {badUndo: true}} {
		m.world = newWorld([]string{"running"}, 0, 3)
		err := m.run(restorePoint)
		if err == nil || m.committed != 4 || m.data.workersOff || m.data.database != "" || m.intent.OfPoint() != m.badUndo ||
			m.record().Cluster.KeepsWorkersOff() {
			t.Errorf("%v: %+v", err, m.world)
		}
		m = &model{world: m.world}
		if err := m.run(restorePoint); err != nil || m.committed != 3 || m.data.volumes != 1 || m.data.fault != "" {
			t.Errorf("the next run: %v, %+v", err, m.world)
		}
	}
}

func TestAnotherPointInheritsTheUndo(t *testing.T) {
	t.Parallel()
	halfDone := slices.DeleteFunc(killsOf(t, restorePoint), func(w world) bool { return w.data.database == "" || w.data.swapped })
	if len(halfDone) == 0 {
		t.Fatal("no kill came between the load and etcd's start")
	}
	for _, w := range halfDone {
		m := &model{world: w}
		m.intent.Snapshot = "other"
		m.data.proven = false // for this point
		if err := m.run(restorePoint); err != nil || m.data.undos != 1 || m.data.volumes != 2 || m.data.fault != "" || m.result.Point.Undo == "" {
			t.Errorf("%v\nfrom %+v\nto   %+v", err, w, m.world)
		}
		m = &model{world: m.kills[0]}
		if err := m.run(restorePoint); err != nil || m.data.undos != 1 || m.data.fault != "" {
			t.Errorf("after a second kill: %v, %+v", err, m.world)
		}
	}
}

func TestABareRestoreNamesTheUnfinishedPart(t *testing.T) {
	t.Parallel()
	parts := []store.PartRestore{{Database: store.PointDatabase{Name: "app"}, Point: "0", Stage: store.Replacing}}
	m := &model{world: newWorld([]string{"running"}, 0, 3), parts: parts}
	if err := m.run("bastide restore ENV"); err == nil || !strings.Contains(err.Error(), "--database app --point 0") || len(m.kills) > 0 {
		t.Errorf("while etcd works: %v", err)
	}
	m = &model{world: newWorld([]string{"gone"}, 0, 3), parts: parts}
	must(t, m.run("bastide restore ENV"))
}

func TestLatestIsNotThePointOfAForgottenEntry(t *testing.T) {
	t.Parallel()
	kills := killsOf(t, restorePoint)
	for _, node := range []machine{newMachine("running", 9), {}} {
		m := &model{world: kills[len(kills)-1]}
		m.snapshots[2] = kept{7, store.TakenForPoint}
		m.nodes[0] = node
		if err := m.run("bastide restore ENV --point latest"); err != nil || m.committed != 7 || m.data.volumes != 2 {
			t.Errorf("%v: %+v", err, m.world)
		}
	}
}

func TestAWaivedTrialNeedsItsFlagUntilTheReset(t *testing.T) {
	t.Parallel()
	for _, w := range killsOf(t, restorePoint+" --no-trial") {
		m := &model{world: w, badDump: true}
		if err := m.run(restorePoint); errors.Is(err, dumps.ErrRejected) != (w.nodes[0].revision == 4) {
			t.Errorf("%v: %+v", err, w)
		}
	}
}

func TestTheUndoHasTheLastWritesOfPodsOnTheControlPlane(t *testing.T) {
	t.Parallel()
	first := &model{world: newWorld([]string{"running"}, 0, 3)}
	first.data.podsOnControlPlane = true
	start := first.world
	must(t, first.run(restorePoint))

	for _, w := range append(first.kills, start) {
		for _, point := range []string{w.intent.Snapshot, "other"} {
			m := &model{world: w}
			if m.record().Cluster.Halfway() && !w.data.swapped {
				m.intent.Snapshot = point
			}

			err := m.run(restorePoint)
			if err != nil || m.committed != 3 || m.highest() != 4 || m.data.fault != "" || m.result.Point.Undo != "undo" {
				t.Errorf("%v\nfrom %+v\nto   %+v", err, w, m.world)
			}
		}

		if m := (&model{world: w, badUndo: true}); w.intent.Point.Early && (m.run(restorePoint) == nil || m.data.database != "") {
			t.Errorf("the restore goes on without a proven undo: %+v", m.world)
		}
	}
}

func TestAWaivedSecondUndoLeavesTheFirst(t *testing.T) {
	t.Parallel()
	first := &model{world: newWorld([]string{"running"}, 0, 3)}
	first.data.podsOnControlPlane = true
	must(t, first.run(restorePoint))
	early := first.kills[slices.IndexFunc(first.kills, func(w world) bool { return w.intent.Point.Early })]

	m := &model{world: early, badUndo: true, unsaved: true}
	must(t, m.run(restorePoint))

	last := m.kills[slices.IndexFunc(m.kills, func(w world) bool { return w.data.database == "restored" })]
	want := restores.Undo{Point: "1", Doubt: lacksLastWrites}
	if got := last.record().Cluster.Undo(); got != want {
		t.Errorf("the record has the undo %+v, want %+v", got, want)
	}
}
