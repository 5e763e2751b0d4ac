package destroy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/secrets/ownership"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/snapshot"
)

// LastSnapshot says where the cluster's data is after a destroy.
type LastSnapshot struct {
	File     string `json:"file,omitempty"`
	Bucket   string `json:"bucket,omitempty"`  // the estate's own
	Replica  string `json:"replica,omitempty"` // the bucket there
	Revision int64  `json:"revision"`
	Restore  string `json:"restore"` // the command
}

// How long destroy waits for the first byte of a snapshot, for one node, and for a store's first answer. A
// snapshot that flows may take any time.
const (
	snapshotTimeout = 15 * time.Second
	nodeTimeout     = 4 * time.Second
	storeTimeout    = 15 * time.Second
)

// lastSnapshot saves the cluster's data, before the cluster deletes its Services and claims. Only an expired estate is
// deleted although that fails: its deadline is the user's consent, and nobody watches the job that enforces it.
func (s *Destroyer) lastSnapshot(ctx context.Context, d *Teardown, o Options) error {
	if !s.mayHaveEtcd(d.Before) {
		return nil
	}
	if o.NoSnapshot {
		return s.askForLocalData(ctx, d, o.Unattended)
	}
	if file := s.savedEarlier(d.Before); file != "" {
		s.noteSavedEarlier(file)
		return nil
	}
	var last LastSnapshot
	var err error
	if s.old != nil {
		last, err = s.saveOldData(ctx, d)
	} else {
		last, err = s.saveData(ctx, d, o.Unattended && s.expired)
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case d.permitLocalVolumes() != nil:
		return err
	case err != nil && !o.anySecrets() && strings.Contains(err.Error(), outcome.OfAnotherCluster):
		return ownership.RefuseDeletion(s.Session, reason(err))
	case err != nil:
		return s.permitWithoutSnapshot(ctx, err)
	case o.Saved != nil:
		o.Saved(last)
	}
	return nil
}

// mayHaveEtcd also counts disks without a server, because up can start a new server from one.
func (s *Destroyer) mayHaveEtcd(inv *scaleway.Inventory) bool {
	isDisk := func(it Item) bool { return it.Kind == blueprint.KindVolume }
	return inv.HasServers() || (s.old == nil && slices.ContainsFunc(inv.Items, isDisk))
}

// reason is an error in one line and without its advice, which is for an estate that stays.
func reason(err error) string {
	text := err.Error()
	if told, is := errors.AsType[*outcome.Error](err); is {
		text = told.Summary()
		if told.Why == "" && told.Err != nil {
			text = told.What + ": " + told.Err.Error()
		}
	}
	return strings.Join(strings.Fields(text), " ")
}

func (s *Destroyer) saveData(ctx context.Context, d *Teardown, silent bool) (last LastSnapshot, err error) {
	ctx, cancel := context.WithCancelCause(ctx) // it also ends the wait for the door
	defer cancel(nil)
	whole, cluster, err := s.reach(ctx, d.Before, silent)
	if whole != nil {
		defer func() { _ = whole.Close() }() // the door would break with the gateway
	}
	if err != nil {
		return last, err
	}
	database, err := snapshot.Scratch()
	if err != nil {
		return last, err
	}
	defer func() { _ = database.Close() }()
	now := time.Now().UTC()
	facts, err := s.fetch(ctx, cancel, cluster, database)
	if err != nil {
		return last, err
	}

	f := fetched{whole, database, facts, now}
	if err := cmp.Or(d.findLocalData(ctx, cluster, f), d.permitLocalVolumes()); err != nil {
		return last, err
	}
	return s.keep(ctx, d, f)
}

// reach opens the whole file and the keys. It asks no node. silent forbids it to prompt for a key.
func (s *Destroyer) reach(
	ctx context.Context, inv *scaleway.Inventory, silent bool,
) (*session.Session, *talos.Cluster, error) {
	c := s.Config()
	c.Need, c.Writes = estate.Layout, false
	if silent {
		c.Ask = nil
	}
	e, err := s.wholeFile()
	if err != nil {
		return nil, nil, err
	}
	if !slices.ContainsFunc(e.Nodes(), func(n estate.Node) bool {
		return n.Role == estate.RoleControlPlane && inv.Runs(n.Name)
	}) {
		return nil, nil, errControlPlaneOff
	}
	// No node is configured, so a missing patch must not be in the way.
	e.Talos.Patches = estate.Patches{}
	e.Kubernetes.Admission = nil
	e.Kubernetes.APIServer = estate.APIServer{}
	c.Notice = func(string) {} // the first session has given the warnings
	c.Note = func(_, _ string) {}
	c.Outer = s.Session
	whole := session.New(e, c)
	if _, err := whole.Cloud(ctx); err != nil {
		return whole, nil, err
	}
	limits := reach.Limits{Patience: nodeTimeout}
	if s.expired {
		limits.Contact = nodeTimeout
	}
	v, err := whole.Around(inv, session.Request{Limits: limits})
	if err != nil {
		return whole, nil, err
	}
	v.Live = inv.Live(v.Graph)
	err = whole.Connect(ctx, v)
	if err == nil && !e.Public() {
		// Ask for the passphrase of the SSH key before the time limit begins. The door reports a missing key later.
		_, _, _ = whole.Signers()
	}
	return whole, v.Cluster, err
}

// fetch gets a snapshot and checks it.
func (s *Destroyer) fetch(
	ctx context.Context, cancel context.CancelCauseFunc, cluster *talos.Cluster, database *os.File,
) (snapshot.Facts, error) {
	limit := snapshotTimeout
	if !s.expired {
		limit *= 4
	}
	silent := fmt.Errorf("the cluster sent none within %s", limit)
	waiting := time.AfterFunc(limit, func() { cancel(silent) })
	defer waiting.Stop()
	from, err := cluster.Etcd().Snapshot(ctx, timerStoppingWriter{database, waiting})
	if err != nil {
		if errors.Is(context.Cause(ctx), silent) {
			err = silent
		} else if isUnused(cluster.Etcd().Health(ctx)) {
			err = errNeverStarted
		}
		return snapshot.Facts{}, err
	}
	facts, err := snapshot.Inspect(database)
	switch {
	case err != nil:
	case facts.Index < from.Index:
		err = errors.New("the snapshot that " + from.Node + " sent lacks its last changes")
	case facts.Cluster == "":
		err = errNeverStarted
	}
	return facts, err
}

// timerStoppingWriter stops the timer that limits the wait for the first byte of a snapshot.
type timerStoppingWriter struct {
	to      io.Writer
	waiting *time.Timer
}

func (f timerStoppingWriter) Write(p []byte) (int, error) {
	f.waiting.Stop()
	return f.to.Write(p)
}
