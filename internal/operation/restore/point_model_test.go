package restore

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome/problem"
	"bastide/internal/store"
)

// dataWorld is the workers, volumes and database of a world.
type dataWorld struct {
	workersOff bool
	database   string // empty for the present content; half or restored
	volumes    int    // how often the point's volumes were created
	run        string // of the last of them
	swapped    bool   // etcd names them
	undos      int
	stop       string // of the last undo point
	fault      string // a rule that was broken
}

// modelStores restore the first snapshot as a point.
type modelStores struct{ *model }

func (m *model) OpenPoint(ctx context.Context, o Options) (Stores, *Data, error) {
	d, err := m.Download(ctx, "", o.Point)
	return modelStores{m}, d, err
}

func (m *model) Together(work ...func() error) (err error) {
	for _, do := range work {
		err = errors.Join(err, do())
	}
	return err
}

func (m modelStores) Check(context.Context, *operation.Survey, store.PointRestore) error { return nil }
func (m modelStores) Describe() []string                                                 { return nil }
func (m modelStores) Result(context.Context) *PointRestored                              { return nil }

// Token differs from those that a volume or point has, which keeps the number of states finite.
func (m modelStores) Token() string { return m.data.run + m.data.stop + "+" }

func (m modelStores) RunningWorkers(*operation.Survey) []string {
	if m.data.workersOff {
		return nil
	}
	return []string{"worker"}
}

func (m modelStores) StopWorkers(context.Context, *operation.Survey) error {
	m.data.workersOff = true
	m.changed()
	return nil
}

func (m modelStores) Undo(stop string) string {
	if m.data.stop != stop {
		return ""
	}
	return "undo"
}

func (m modelStores) TakeUndo(ctx context.Context, etcd *Data, stop string) error {
	if !m.data.workersOff || m.data.database != "" {
		m.data.fault = "the undo point is not of the last state before the restore"
	}
	m.data.undos++
	m.data.stop = stop
	_, err := m.Save(ctx, etcd, time.Time{}, store.TakenBeforeRestore)
	return err
}

func (m modelStores) SwapVolumes(_ context.Context, _ *operation.Survey, run string) error {
	if m.data.run != run {
		m.data.volumes++
		m.data.run = run
		m.changed()
	}
	m.rewritten = true
	return nil
}

func (m modelStores) Load(context.Context, *operation.Survey) error {
	if !m.data.workersOff || m.seen().Has(holders...) || m.data.undos == 0 {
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
		want := dataWorld{database: "restored", volumes: 1, swapped: true, undos: 1, run: m.data.run, stop: m.data.stop}
		if err != nil || m.data != want || m.committed != 3 || m.highest() < m.keep || m.status().Cause != problem.None || len(m.asked) > 1 {
			t.Fatalf("%s: %v\nfrom %+v\nto   %+v", at.command, err, at.world, m.world)
		}
		for _, killed := range m.kills {
			if killed.data.swapped && killed.mark == "" {
				continue // it is proven, so another restore begins from the start
			}
			if do := killed.status().Advice.Command.String(); !killed.data.swapped && !strings.HasPrefix(do, "bastide restore") {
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
	m.intent = store.Intent{Snapshot: "0", Point: store.PointRestore{Run: "+", Stop: "+"}}
	if err := m.run("bastide restore ENV"); err != nil || m.data.undos != 2 || m.data.volumes != 1 || m.data.fault != "" {
		t.Errorf("%v: %+v", err, m.data)
	}
}
