package rehearse

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"bastide/internal/backup"
	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
	"bastide/internal/ui"
	"bastide/internal/vault"
)

// drill restores the newest snapshot of an estate in a simulated region.
type drill struct {
	snapshot store.Snapshot
	database *os.File // in memory where the system allows that
	secrets  *vault.Bundle
	keys     snapshot.Keys
	point    *drilledPoint // nil if the estate has none
	began    time.Time
	took     time.Duration
}

// drilled is the JSON output.
type drilled struct {
	Estate     string    `json:"estate"`
	Snapshot   string    `json:"snapshot"`
	Taken      time.Time `json:"taken"`
	Began      time.Time `json:"began"`
	AgeMS      int64     `json:"ageMs"`      // of the data: what a disaster at the drill's begin would have lost
	RecoveryMS int64     `json:"recoveryMs"` // from no server at all to a cluster that passes all checks
	Speed      float64   `json:"speed"`      // how much faster than real the region's delays were
	Passed     bool      `json:"passed"`

	Point *drilledPoint `json:"point,omitempty"`
}

// Drill plays a restore drill.
func (a *Options) Drill(ctx context.Context, s *session.Session) error {
	d, err := a.newDrill(ctx, s)
	if err != nil {
		return err
	}
	defer func() { _ = d.database.Close() }()
	if s.Estate.TakesPoints() {
		taken, err := points.Read(ctx, s)
		if err != nil {
			return err
		}
		d.point = newestPoint(taken, d.snapshot.ID)
	}
	return a.rehearse(ctx, s.Estate, d)
}

// newDrill downloads and checks the newest snapshot. The caller closes its database.
func (a *Options) newDrill(ctx context.Context, s *session.Session) (_ *drill, err error) {
	d := &drill{began: time.Now()}
	if d.secrets, err = s.Bundle(); err != nil {
		return nil, err
	}
	if d.keys, err = backup.KeysOf(s); err != nil {
		return nil, err
	}
	bucket, err := backup.Open(s, secrets.FromStore)
	if err != nil {
		return nil, err
	}
	all, err := bucket.List(ctx)
	if err != nil {
		return nil, err
	}
	var ok bool
	if d.snapshot, ok = store.Choose(all, time.Time{}); !ok {
		return nil, outcome.Refuse("there is nothing to restore",
			"the bucket of "+s.Estate.Name+" has no etcd snapshot", backup.TakeOne)
	}
	for _, other := range all {
		if other.Bad != "" && other.Taken.After(d.snapshot.Taken) {
			a.UI.Warn("the newer snapshot " + other.ID + " is damaged: " + other.Bad)
		}
	}
	// The snapshot of a real cluster has the objects of real charts. Stand-ins would rewrite them.
	a.RealCharts = a.RealCharts || os.Getenv("SCW_ACCESS_KEY") != sim.AccessKey
	d.database, _, err = bucket.Download(ctx, d.snapshot)
	if told, is := errors.AsType[*outcome.Error](err); is && backup.Damaged(err) {
		told.Do = backup.TakeOne // a rehearsal cannot choose another
	}
	return d, err
}

// prepare gives the stage what the snapshot needs, before the region starts.
func (d *drill) prepare(stage *rehearsal.Stage, e *estate.Estate) error {
	return errors.Join(
		stage.Reads(d.secrets, e.Talos.Version, time.Now()),
		stage.HasImage(e),
		d.seedVolumes(stage, e),
	)
}

func (d *drill) run(ctx context.Context, r *rehearser) {
	env := r.play.Stage.Env
	from := r.play.Elapsed()
	r.play.Files = []*os.File{d.database}
	spared := false
	r.reads = func(document []byte) {
		var result struct{ Spared []string }
		spared = spared || (json.Unmarshal(document, &result) == nil && len(result.Spared) > 0)
	}
	r.run(ctx, "restore", outcome.Done, "restore", env, "--file", "/dev/fd/3", "--yes", "--hold-add-ons=false")
	r.reads = nil
	d.took = r.play.Elapsed() - from

	if spared {
		r.run(ctx, "up deletes what was removed from the file", outcome.Done, "up", env, "--yes")
	}
	r.run(ctx, emptyPlan, outcome.Done, "plan", env, "--exit-code")
	if d.point != nil {
		r.check("the newest restore point is complete", d.point.check)
	}
}

// age is how old the snapshot was when the drill began.
func (d *drill) age() time.Duration { return d.began.Sub(d.snapshot.Taken) }

// report prints what an auditor asks for.
func (d *drill) report(r *rehearser, v *ui.Verdict, speed float64) {
	age := d.age()
	if v.Passed {
		v.Sentence = fmt.Sprintf("%s was restored from the snapshot %s: recovery took %s, and its data was %s old",
			r.file.Name, d.snapshot.ID,
			d.took.Round(time.Second), age.Round(time.Second))
	}
	if r.file.TakesPoints() {
		v.NotRehearsed = append(v.NotRehearsed, d.point.unread()...)
	}
	note := atSpeed(speed)
	r.UI.Result("drill",
		fmt.Sprintf("restore drill of %s, %s\nsnapshot:       %s\nage of data:    %s\nrecovery time:  %s, %s", r.file.Name,
			d.began.UTC().Format(time.RFC3339), d.snapshot.ID, age.Round(time.Second), d.took.Round(time.Second), note),
		drilled{r.file.Name, d.snapshot.ID, d.snapshot.Taken, d.began.UTC(), age.Milliseconds(), d.took.Milliseconds(),
			speed, v.Passed, d.point})
}
