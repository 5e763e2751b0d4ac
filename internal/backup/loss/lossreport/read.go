// Package lossreport names lost data with the commands that bring it back, for status, plan and up.
package lossreport

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// Facts are what a command can read beside its other calls.
type Facts struct {
	Points   points.List
	Emptied  map[string]string
	Restores restores.Record
	Unread   error // why one of those is missing
	Cluster  loss.Reading
	Copies   []store.PointCopy // if the command has them anyway
}

// Report is the lost data of an estate.
type Report struct {
	source.Locator
	Restoring bool  // it leaves out losses for which an unfinished restore has the advice
	Unread    error // why it may lack others, or their copies

	protected  []loss.Loss
	volumes    []core.PersistentVolume
	noInstance bool
	tenants    []string

	unused            map[string]bool // IDs of the volumes at Scaleway that no PersistentVolume names
	unclaimed         []string        // see loss.Reading.Unclaimed
	terminating       []terminatingClaim
	deletedNamespaces map[string]bool // only those with retained volumes are asked for
}

// forReplica limits the wait for the copies.
const forReplica = 20 * time.Second

// Make asks the replica only if something is lost that no local point has.
func Make(ctx context.Context, s *session.Session, v *session.Survey, f Facts) Report {
	_, instance := v.Live.Get(blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(v.Estate.Name)))
	r := Report{volumes: f.Cluster.Volumes, noInstance: !instance}
	r.Catalog = source.Catalog{Points: f.Points, Copies: f.Copies, LostZones: v.Estate.Scaleway.LostZones}
	if v.Estate.Tenants != nil {
		r.tenants = v.Estate.Tenants.Names()
	}
	r.Kept = f.Cluster.Kept(ctx, v, "")
	r.Now.Restored = f.Cluster.Restores(f.Emptied)
	r.unused = unusedVolumes(v, f.Cluster.Volumes)
	r.find(ctx, v, f)
	if v.Estate.CopiesPoints() && f.Copies == nil && r.needsCopies() {
		r.Copies, r.CopiesUnread = readCopies(ctx, s)
		r.find(ctx, v, f)
	}
	found := len(r.Losses)
	r.Losses = slices.DeleteFunc(r.Losses, func(l loss.Loss) bool { return restoring(f.Restores, l) })
	r.Restoring = len(r.Losses) < found
	r.findDeletedNamespaces(ctx, v)
	r.findUnclaimed(v, f)

	var err error
	r.terminating, err = findTerminating(ctx, v, f)
	r.Unread = cmp.Or(r.Unread, err)
	return r
}

func (r *Report) find(ctx context.Context, v *session.Survey, f Facts) {
	records := r.Lineage(f.Cluster.Claims)
	if len(records) == 0 && !v.Estate.TakesPoints() {
		r.Unread = f.Cluster.Unread
		return
	}

	now, err := f.Cluster.Present(ctx, v, f.Emptied, records)
	r.Now = now
	r.Losses = loss.Find(records, now)
	r.protected = loss.FindProtected(records, now)
	r.Unread = cmp.Or(f.Unread, err, r.CopiesUnread)
}

func (r *Report) needsCopies() bool {
	lacks := map[loss.Subject]bool{}
	for s, c := range r.Now.Claims {
		lacks[s] = c.Dead
	}
	for name, exists := range r.Now.Databases {
		lacks[loss.Subject{Name: name}] = !exists
	}
	for _, l := range r.Losses {
		life := l.Original()
		local := r.Cure(l.Subject, life, r.Now.Claims[l.Subject], r.Now.Restored.Of(l.Subject))
		lacks[l.Subject] = (local.Undo || local.Point != life.Points[0].ID) && r.Kept.Find(l.Subject, life.Volume) == nil
	}
	return slices.Contains(slices.Collect(maps.Values(lacks)), true)
}

func readCopies(ctx context.Context, s *session.Session) ([]store.PointCopy, error) {
	replica, err := s.ReplicaStore()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, forReplica)
	defer cancel()
	return store.PointCopies{Store: replica}.List(ctx)
}

// restoring says that a restore may itself have removed what is missing. One that has replaced nothing has not.
func restoring(record restores.Record, l loss.Loss) bool {
	if l.IsDatabase() {
		return record.ReplacesDatabase(l.Name)
	}
	return l.Kind != loss.Dead && record.BringsClaimBack(l.Namespace, l.Name)
}
