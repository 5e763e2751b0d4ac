package background

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"bastide/internal/command/maintain/round"
)

// marker is a file that names the running task. Without it, a pod that runs out of memory in each try would look
// healthy, because each new process finishes a round first.
type marker struct{ folder string }

var errKilled = errors.New("maintain was killed during it, perhaps for lack of memory")

func (m marker) path() string { return filepath.Join(m.folder, "running-task") }

// around returns a task that keeps the file while it runs. A backup matters more than that file, so its errors are
// ignored.
func (m marker) around(task round.Task) round.Task {
	if m.folder == "" {
		return task
	}

	run := task.Run
	task.Run = func(ctx context.Context, r *round.Round) error {
		_ = os.WriteFile(m.path(), []byte(r.Task), 0o600)
		err := run(ctx, r)
		_ = os.Remove(m.path()) // not deferred, so that a panic counts too
		return err
	}
	return task
}

// killedJob returns the job that an earlier process has left, as one that has failed. It is nil if there is none.
func (m marker) killedJob() *job {
	if m.folder == "" {
		return nil
	}
	task, err := os.ReadFile(m.path())
	if err != nil {
		return nil
	}
	_ = os.Remove(m.path())

	j := &job{round: &round.Round{Task: string(task)}, err: errKilled, done: make(chan struct{})}
	close(j.done)
	return j
}
