package estatetest

import (
	"context"
	"os"
	"strings"
	"sync"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Open opens a session that can write, for a new user. The test's end closes it.
func (w *World) Open(changes ...func(*session.Config)) operation.Env {
	w.Helper()
	w.User = &User{}
	config := session.Config{Path: w.Dir, Writes: true, LookupEnv: os.LookupEnv, Notice: w.User.Notice,
		Command: "bastide up staging", UserAgent: "bastide/dev"}
	for _, change := range changes {
		change(&config)
	}

	s, err := session.Open(config)
	w.Must(err)
	w.Cleanup(func() { _ = s.Close() })
	return operation.Env{Session: s, User: w.User}
}

// Bucket returns the bucket that the file names, and creates it if necessary.
func (w *World) Bucket() *store.Store {
	w.Helper()
	user := w.User
	bucket, err := w.Open().Store()
	w.Must(err)

	w.User = user
	w.Must(bucket.Ensure(w.Context()))
	return bucket
}

// User records what a command says and asks.
type User struct {
	Answer error // to every confirmation prompt; nil for yes

	mu    sync.Mutex
	heard []string
}

// Heard returns all notices, prompts and commands to resume with, each on a line.
func (u *User) Heard() string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return strings.Join(u.heard, "\n")
}

// Notice records a sentence.
func (u *User) Notice(sentence string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.heard = append(u.heard, sentence)
}

// Confirm records the prompt, and answers it.
func (u *User) Confirm(_ context.Context, question string) error {
	u.Notice("confirm: " + question)
	return u.Answer
}

// ConfirmLoss records the prompt, and answers it.
func (u *User) ConfirmLoss(_ context.Context, loss, name string) error {
	u.Notice("type " + name + ": " + loss)
	return u.Answer
}

// Resume records the command.
func (u *User) Resume(command string) { u.Notice("resume: " + command) }

// ShowPlan ignores the plan.
func (*User) ShowPlan(*estate.Estate, plan.Plan, *price.Bill) {}

// Progress ignores the steps.
func (*User) Progress(string, int) (operation.Report, func()) { return func(run.Event) {}, func() {} }
