package scale

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"bastide/internal/autoscaler"
	"bastide/internal/command/access"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/session"
)

// Autoscaler runs cluster-autoscaler, and does what that asks for. It opens the environment for each request, so it
// always uses the newest file and secrets bundle.
type Autoscaler struct {
	Flags []string // for cluster-autoscaler
	Log   *os.File // gets its output
	User  operation.User

	Load       func() (*estate.Estate, error) // reads the file
	AddTools   func() error                   // adds the folder of the programs that bastide has built to PATH
	PrintError func(error)
	// Open opens the environment, calls a function in it, and closes it.
	Open func(context.Context, session.Config, func(context.Context, operation.Env) error) error
}

// Run runs cluster-autoscaler until the context ends. It starts it again whenever its credentials are about to expire.
func (c Autoscaler) Run(ctx context.Context) error {
	if err := c.Check(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		err := c.Open(ctx, session.Config{Quiet: true}, func(ctx context.Context, s operation.Env) error {
			if err := s.RequireAdmin(); err != nil {
				return err
			}
			return access.Supervise(ctx, s.Session, autoscaler.Program, c.Log,
				func(dir, kubeconfig string) ([]string, func(), error) {
					// if that fails, the autoscaler removes the node later
					_, _ = c.scale(ctx, Request{Title: "finish an interrupted change"})
					own, stop, err := autoscaler.Serve(c, dir)
					return slices.Concat(own, []string{"--kubeconfig=" + kubeconfig}, c.Flags), stop, err
				})
		})
		if err != nil && ctx.Err() == nil {
			c.User.Resume("") // the command that would continue the last change lacks the flags
			return err
		}
	}
	return nil // the user stopped it
}

// Check refuses a file without a pool to scale, and a machine without cluster-autoscaler.
func (c Autoscaler) Check() error {
	e, err := c.Load()
	if err != nil {
		return err
	}
	if len(e.ExtraNodes()) == 0 {
		return outcome.Refuse("there is nothing to scale", "no pool has a maxCount above its count",
			"add maxCount to a pool in "+e.File)
	}
	if err := c.AddTools(); err != nil {
		return err
	}
	if _, err := exec.LookPath(autoscaler.Program); err != nil {
		return outcome.Refuse(autoscaler.Program+" is not in PATH", "it decides when nodes are needed",
			"install the release for your version of Kubernetes from https://github.com/kubernetes/autoscaler; "+
				"docs/autoscale.md shows how")
	}
	return nil
}

// Groups reads the pools that can grow, with their nodes.
func (c Autoscaler) Groups(ctx context.Context) (groups []autoscaler.Group, err error) {
	err = c.Open(ctx, session.Config{Quiet: true}, func(ctx context.Context, s operation.Env) error {
		groups, err = readGroups(ctx, s.Session)
		return err
	})
	return groups, c.report(ctx, err)
}

// Add deletes servers again that did not start, as when the type is out of stock. They hold no data, and every up
// and restore would fail at them.
func (c Autoscaler) Add(ctx context.Context, pool string, nodes int) error {
	unstarted, err := c.scale(ctx, Request{Title: fmt.Sprintf("grow %s by %d", pool, nodes), Pool: pool, Add: nodes})
	if len(unstarted) > 0 && ctx.Err() == nil {
		err = errors.Join(err, c.Remove(ctx, pool, unstarted))
	}
	return err
}

// Remove drains and deletes nodes of a pool.
func (c Autoscaler) Remove(ctx context.Context, pool string, providerIDs []string) error {
	_, err := c.scale(ctx,
		Request{Title: fmt.Sprintf("shrink %s by %d", pool, len(providerIDs)), Pool: pool, Remove: providerIDs})
	return err
}

func (c Autoscaler) scale(ctx context.Context, want Request) (unstarted []string, err error) {
	err = c.Open(ctx, session.Config{Writes: true, Quiet: true, Patience: 10 * time.Second},
		func(ctx context.Context, s operation.Env) error {
			unstarted, err = want.Run(ctx, s)
			return err
		})
	return unstarted, c.report(ctx, err)
}

// report prints an error. The autoscaler does not get its text, because it would copy that into events of pods.
func (c Autoscaler) report(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	c.PrintError(err)
	return errors.New("bastide autoscale failed; its output says why")
}
