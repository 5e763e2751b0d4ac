package cli

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/autoscaler"
	"bastide/internal/operation"
	"bastide/internal/operation/access"
	"bastide/internal/operation/scale"
	"bastide/internal/outcome"
	"bastide/internal/session"
)

func init() { add("maintain", (*app).autoscaleCommand) }

func (a *app) autoscaleCommand() *cobra.Command {
	return a.reports(&cobra.Command{
		Use:   "autoscale ENV [-- FLAGS...]",
		Short: "Add and remove workers as the cluster autoscaler decides",
		Long: `Run Kubernetes's cluster-autoscaler on this machine, and create and delete the nodes that
it asks for, without a question. It owns the nodes of a pool above count, up to maxCount.
Each change takes the estate's lock. autoscale runs until you stop it.

cluster-autoscaler has to be in PATH. It gets the flags after --.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide autoscale envs/staging
  bastide autoscale envs/staging -- --scale-down-unneeded-time=30m`,
		Args: envAndFlags,
		RunE: func(cmd *cobra.Command, args []string) error {
			return scaler{a, args[0]}.run(cmd.Context(), args[1:])
		},
	})
}

// envAndFlags takes ENV, and flags for another program after --.
func envAndFlags(cmd *cobra.Command, args []string) error {
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		args = args[:dash]
	}
	return cobra.ExactArgs(1)(cmd, args)
}

// scaler does what the autoscaler asks for. It opens the environment for each request, so it always uses the
// newest file and secrets bundle.
type scaler struct {
	*app
	path string
}

func (c scaler) run(ctx context.Context, flags []string) error {
	if err := c.check(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		err := c.in(ctx, c.path, session.Config{Quiet: true}, func(ctx context.Context, s operation.Env) error {
			if err := s.RequireAdmin(); err != nil {
				return err
			}
			return access.Supervise(ctx, s.Session, autoscaler.Program, c.Err, func(dir, kubeconfig string) ([]string, func(), error) {
				_, _ = c.scale(ctx, scale.Request{Title: "finish an interrupted change"}) // if that fails, the autoscaler removes the node later
				own, stop, err := autoscaler.Serve(c, dir)
				return slices.Concat(own, []string{"--kubeconfig=" + kubeconfig}, flags), stop, err
			})
		})
		if err != nil && ctx.Err() == nil {
			c.resume = "" // that of the last change lacks the flags
			return err
		}
	}
	return nil // the user stopped it
}

func (c scaler) check() error {
	e, err := c.loadEstate(c.path)
	if err != nil {
		return err
	}
	if len(e.ExtraNodes()) == 0 {
		return outcome.Refuse("there is nothing to scale", "no pool has a maxCount above its count", "add maxCount to a pool in "+e.File)
	}
	if err := addTools(); err != nil {
		return err
	}
	if _, err := exec.LookPath(autoscaler.Program); err != nil {
		return outcome.Refuse(autoscaler.Program+" is not in PATH", "it decides when nodes are needed",
			"install the release for your version of Kubernetes from https://github.com/kubernetes/autoscaler; docs/autoscale.md shows how")
	}
	return nil
}

// supervised is the autoscaler of maintain.
type supervised struct {
	scaler scaler
	flags  []string
}

func (s supervised) Check() error { return s.scaler.check() }

func (s supervised) Run(ctx context.Context) error { return s.scaler.run(ctx, s.flags) }

func (c scaler) Groups(ctx context.Context) (groups []autoscaler.Group, err error) {
	err = c.in(ctx, c.path, session.Config{Quiet: true}, func(ctx context.Context, s operation.Env) error {
		ids, err := scale.ProviderIDs(ctx, s.Session)
		groups = autoscaler.GroupsOf(s.Estate, ids)
		return err
	})
	return groups, c.told(ctx, err)
}

// Add deletes servers again that did not start, as when the type is out of stock. They hold no data, and every up
// and restore would fail at them.
func (c scaler) Add(ctx context.Context, pool string, nodes int) error {
	unstarted, err := c.scale(ctx, scale.Request{Title: fmt.Sprintf("grow %s by %d", pool, nodes), Pool: pool, Add: nodes})
	if len(unstarted) > 0 && ctx.Err() == nil {
		err = errors.Join(err, c.Remove(ctx, pool, unstarted))
	}
	return err
}

func (c scaler) Remove(ctx context.Context, pool string, providerIDs []string) error {
	_, err := c.scale(ctx, scale.Request{Title: fmt.Sprintf("shrink %s by %d", pool, len(providerIDs)), Pool: pool, Remove: providerIDs})
	return err
}

func (c scaler) scale(ctx context.Context, want scale.Request) (unstarted []string, err error) {
	err = c.in(ctx, c.path, session.Config{Writes: true, Quiet: true, Patience: 10 * time.Second}, func(ctx context.Context, s operation.Env) error {
		unstarted, err = want.Run(ctx, s)
		return err
	})
	return unstarted, c.told(ctx, err)
}

// told prints an error. The autoscaler does not get its text, because it would copy that into events of pods.
func (c scaler) told(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	c.ui.Error(err, "")
	return errors.New("bastide autoscale failed; its output says why")
}
