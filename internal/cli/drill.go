package cli

import (
	"context"
	"fmt"
	"os"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/store"
	"bastide/internal/ui"
	"bastide/internal/vault"
)

// drill restores the newest snapshot of an estate in a simulated region.
type drill struct {
	snapshot store.Snapshot
	database *os.File // in memory where the system allows that
	secrets  *vault.Bundle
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
}

func (a *app) drill(ctx context.Context, path string, f rehearseFlags) error {
	s, err := a.open(path, session.Config{})
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	d := &drill{began: time.Now()}
	if d.secrets, err = s.Bundle(); err != nil {
		return err
	}
	all, err := s.Snapshots(ctx)
	if err != nil {
		return err
	}
	var ok bool
	if d.snapshot, ok = store.Choose(all, time.Time{}); !ok {
		return outcome.Refuse("there is nothing to restore", "the bucket of "+s.Estate.Name+" has no snapshot of etcd", "take one with `bastide etcd snapshot "+shell.Path(path)+"`")
	}
	if d.database, err = s.SnapshotFile(ctx, d.snapshot); err != nil {
		return err
	}
	defer func() { _ = d.database.Close() }()
	// The snapshot of a real cluster has the objects of real charts. Stand-ins would rewrite them.
	f.realCharts = f.realCharts || a.getenv("SCW_ACCESS_KEY") != sim.AccessKey
	return a.rehearse(ctx, s.Estate, f, d)
}

func (d *drill) run(ctx context.Context, r *rehearser) {
	env, from := r.play.Stage.Env, r.play.Elapsed()
	r.play.Files = []*os.File{d.database}
	r.run(ctx, "restore", outcome.Done, "restore", env, "--file", "/dev/fd/3", "--yes")
	d.took = r.play.Elapsed() - from
	r.run(ctx, "plan is empty", outcome.Done, "plan", env, "--exit-code")
}

// report prints what an auditor asks for.
func (d *drill) report(r *rehearser, v *ui.Verdict, speed float64) {
	age := d.began.Sub(d.snapshot.Taken)
	if v.Passed {
		v.Sentence = fmt.Sprintf("%s was restored from the snapshot %s: recovery took %s, and its data was %s old", r.file.Name, d.snapshot.ID,
			d.took.Round(time.Second), age.Round(time.Second))
	}
	note := "at real speed"
	if speed != 1 {
		note = fmt.Sprintf("in a region %g times as fast as the real one", speed)
	}
	r.ui.Result("drill", fmt.Sprintf("restore drill of %s, %s\nsnapshot:       %s\nage of data:    %s\nrecovery time:  %s, %s", r.file.Name,
		d.began.UTC().Format(time.RFC3339), d.snapshot.ID, age.Round(time.Second), d.took.Round(time.Second), note),
		drilled{r.file.Name, d.snapshot.ID, d.snapshot.Taken, d.began.UTC(), age.Milliseconds(), d.took.Milliseconds(), speed, v.Passed})
}
