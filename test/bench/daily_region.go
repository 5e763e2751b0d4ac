package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// dailyRegion is a region in which one binary has created the estate of -daily.
type dailyRegion struct {
	*scene
	config   config
	scale    int
	tunnel   *tunnel // open during a row
	releases int     // images so far
}

// volumesPerWorker leaves room below the number of volumes that an Instance can attach.
const volumesPerWorker = 10

// openDaily starts a region and creates the estate. The binary writes the file itself, so an older one can read it.
// The measured binary always serves the region, because an older region can refuse the API keys that open creates.
// The caller closes the region, also after an error.
func openDaily(ctx context.Context, c config, binary string, scale int) (*dailyRegion, error) {
	fmt.Fprintf(os.Stderr, "bench: %s: creating the estate with %s\n", estateLabel(scale), binary)
	c.dir = filepath.Join(c.dir, fmt.Sprintf("scale-%d", scale))
	c.env = filepath.Join(c.dir, "pinned")
	if err := initEnvironment(ctx, binary, c.env, "--preset", "small"); err != nil {
		return nil, err
	}
	if err := writeApplications(c.env, scale); err != nil {
		return nil, err
	}
	charts, err := pinCharts(ctx, c.env)
	if err != nil {
		return nil, fmt.Errorf("charts: %w", err)
	}
	fmt.Fprint(os.Stderr, charts)

	s, err := open(ctx, c, size{1, 1 + (scale-1)/volumesPerWorker}, c.tableSpeed)
	if err != nil {
		return nil, err
	}
	s.Program = binary
	r := &dailyRegion{scene: s, config: c, scale: scale}
	if err := r.up(ctx); err != nil {
		return r, err
	}
	// Afterwards, maintain has no task that is due.
	if _, err := r.bastide(ctx, "backup", "create", r.Stage.Env); err != nil {
		return r, err
	}
	_, err = r.bastide(ctx, "maintain", r.Stage.Env)
	return r, err
}

// close stops the region, if there is one.
func (r *dailyRegion) close() {
	if r != nil {
		r.tunnel.close()
		_ = r.Close() // the results do not depend on it
	}
}

// up makes the estate match its file, without measuring that.
func (r *dailyRegion) up(ctx context.Context) error {
	_, err := r.bastide(ctx, "up", r.Stage.Env, "--yes", "--timeout", "30m")
	return err
}

// begin prepares a row. Each row gets a new tunnel, because a whole run can outlast a tunnel's credentials.
func (r *dailyRegion) begin(ctx context.Context, row dailyRow) (t trial, err error) {
	r.tunnel.close()
	if r.tunnel, err = r.openTunnel(ctx); err != nil {
		return trial{}, err
	}
	return row.prepare(r, ctx)
}

// end tidies up after a row.
func (r *dailyRegion) end(ctx context.Context, t trial) error {
	if err := r.delaysOff(ctx); err != nil || t.tidy == nil {
		return err
	}
	return t.tidy()
}

func (r *dailyRegion) delaysOn(ctx context.Context) error {
	return r.slow(ctx, r.config.tableSpeed, added, 0, r.config.bastion)
}

func (r *dailyRegion) delaysOff(ctx context.Context) error {
	return r.slow(ctx, r.config.tableSpeed, 0, 0, 0)
}

// after returns a draw that begins with some set-up, which is neither timed nor delayed.
func (r *dailyRegion) after(ctx context.Context, setUp func() error, run draw) draw {
	return func() (sample, error) {
		if err := errors.Join(r.delaysOff(ctx), setUp(), r.delaysOn(ctx)); err != nil {
			return sample{}, err
		}
		return run()
	}
}
