package up

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/backup/dumps"
	"bastide/internal/operation/restore/namespace"
	"bastide/internal/operation/restore/reconcile"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
)

// stoppedRestores ends the entries of interrupted restores that have replaced either nothing or everything. The others
// stay, and the survey keeps their databases closed.
type stoppedRestores struct {
	session   *session.Session
	survey    *operation.Survey
	bucket    *store.Store
	databases dumps.Databases

	extras []plan.Extra
	during func(context.Context) (stop func()) // runs during the steps; optional
	first  func(context.Context) error         // runs before them; optional
	work   []func(context.Context) error       // runs after them
}

// restoresReading waits for the record of unfinished restores.
type restoresReading func() (restores.Record, error)

// askRestores reads the record in the background.
func askRestores(ctx context.Context, s *session.Session) restoresReading {
	read := sync.OnceValues(func() (restores.Record, error) { return s.Restores(ctx) })
	if s != nil {
		go func() { _, _ = read() }()
	}
	return read
}

// endRestores adds that work to the plan.
func (p planner) endRestores(ctx context.Context, v *operation.Survey, awaitRestores restoresReading) {
	if p.session == nil {
		return
	}
	bucket, err := p.session.Store()
	if err != nil { // plan needs no object storage, and up reports this when it takes the lock
		return
	}
	record, err := awaitRestores()
	if err != nil {
		p.noteUnreadRestores(v, err)
		return
	}

	r := &stoppedRestores{session: p.session, survey: v, bucket: bucket}
	r.databases = dumps.New(ctx, p.session, v.Cloud, r.bucket)
	if name := record.Scratch.Name; name != "" {
		// This needs no consent: maintain does the same, and each of its trials would otherwise change the ID.
		r.extras = append(r.extras, plan.Extra{Text: "up deletes the scratch database " + name})
		r.work = append(r.work, r.databases.RemoveScratch)
	}
	endsCluster := record.Cluster.Exists() && (v.Etcd.Works() || p.NewCluster)
	for _, part := range record.Parts {
		if part.Kind() != restores.Database {
			r.endNamespace(ctx, part)
		} else if endsCluster || !part.PartOf(record.Cluster) {
			r.endDatabase(ctx, part)
		}
	}
	if endsCluster {
		r.endCluster(record.Cluster)
	}
	v.AddExtras(r.addTo, r.extras...)
}

// noteUnreadRestores tells the plan and the result that the record was not read.
func (p planner) noteUnreadRestores(v *operation.Survey, err error) {
	if p.onlyPlans && objects.Is(err, "AccessDenied") {
		return
	}

	why, _ := outcome.Explain(err)
	note := []string{"could not check whether a restore is unfinished: " + why}
	v.Planned.Pending = slices.Concat(v.Planned.Pending, note)
	v.Live.Pending = slices.Concat(v.Live.Pending, note)
}

// list names the end of a restore in the plan. The line is part of the plan's ID.
func (r *stoppedRestores) list(line string) {
	r.extras = append(r.extras, plan.Extra{Text: line, Key: line, Question: "End the interrupted restore?"})
}

func (r *stoppedRestores) add(line string, work func(context.Context) error) {
	r.list(line)
	r.work = append(r.work, work)
}

// addTo puts the work after the plan, which may open the way to the nodes and databases. A failure of one piece leaves
// its entry, and holds up nothing else.
func (r *stoppedRestores) addTo(p *operation.Proposal) {
	if r.during != nil {
		steps := p.Apply
		p.Apply = func(ctx context.Context, report operation.Report) error {
			defer r.during(ctx)()
			return steps(ctx, report)
		}
	}
	if r.first != nil {
		p.After(r.first)
	}

	apply := p.Apply
	p.Apply = func(ctx context.Context, report operation.Report) (err error) {
		if err := apply(ctx, report); err != nil {
			return err
		}
		for _, work := range r.work {
			err = errors.Join(err, work(ctx))
		}
		return err
	}
}

// endCluster relies on etcd: while that works, the restore has replaced either nothing or everything. An entry that is
// given up goes before the workers start, because its undo would lack what they write.
func (r *stoppedRestores) endCluster(entry restores.Entry) {
	remove := func(ctx context.Context) error {
		if old := entry.Rebuild; old != "" {
			r.session.Notice(advice.Sayf("that restore was a rebuild: stop the old estate's maintain and servers, "+
				"check the data here, and then run `%s`", advice.Bastide("destroy", advice.Env, "--retire", old)).Text)
		}
		return restores.Remove(ctx, r.bucket, entry)
	}
	if entry.Reached(restores.Replacing) && r.survey.Etcd.Works() { // a kill can come before the entry says "replaced"
		r.reconcile()
	}
	if !entry.Reached(restores.Replaced) || !r.survey.Etcd.Works() {
		r.list("up ends the interrupted restore of " + entry.SourceName() + ", and the cluster keeps its current data")
		r.first = remove
		return
	}
	r.add("up finishes the interrupted restore of "+entry.SourceName(), func(ctx context.Context) error {
		err := talos.ProveRestoreOf(ctx, r.survey.Cluster, entry.Token(), time.Now())
		if errors.Is(err, talos.ErrOtherData) {
			r.session.Notice("the cluster no longer has the mark of that restore, so nothing shows which data it has")
		} else if err != nil {
			return err
		} else {
			r.session.Notice("every control plane node has the data of " + entry.SourceName())
		}
		if undo := entry.Undo().Point; undo != "" {
			r.session.Notice("the state before the restore is in the restore point " + undo)
		}
		return remove(ctx)
	})
}

// reconcile moves volumes to their pods during the plan, and reads that back after it.
func (r *stoppedRestores) reconcile() {
	reconciler := reconcile.New(r.survey.Survey, r.session.Notice)
	r.during = reconciler.Start
	r.work = append(r.work, func(ctx context.Context) error { return errors.Join(reconciler.ReadBack(ctx)) })
}

// endDatabase also keeps the entry of a half-restored database that the file lacks, because the file may be old.
func (r *stoppedRestores) endDatabase(ctx context.Context, part restores.Entry) {
	s, err := r.databases.State(ctx)
	p := r.survey.Estate.Services.Postgres
	inFile := p != nil && slices.Contains(p.Databases, part.Database.Name)
	exists := s.On.Databases[part.Database.Name] != nil
	loaded := part.Reached(restores.Replaced)
	unwanted := !inFile && part.Reached(restores.Emptied)

	switch {
	case err != nil:
		r.leave(part)
	case !exists && (unwanted || loaded): // a person has deleted it
		r.giveUp(part)
	case s.HalfRestored(part.Database.Name), loaded && !inFile:
		r.leave(part)
	case !loaded:
		r.giveUp(part)
	default:
		r.add("up finishes the interrupted restore of "+part.Name(), func(ctx context.Context) error {
			reading, err := r.databases.Finish(ctx, part)
			if err == nil {
				r.session.Notice(strings.Join(reading.Lines(), "\n"))
			}
			return err
		})
	}
}

// endNamespace ends an entry whose namespace is gone, or says itself that no restore is under way.
func (r *stoppedRestores) endNamespace(ctx context.Context, part restores.Entry) {
	if !r.survey.Etcd.Works() {
		return
	}
	k, err := r.survey.Cluster.Reach.Kubernetes()
	if err != nil {
		return
	}
	defer k.Close()
	from, err := namespace.Unfinished(ctx, k, part.Namespace)
	begun := from.Snapshot != ""
	if part.Kind() != restores.Namespace {
		begun, err = namespace.Swapping(ctx, k, part.Namespace)
	}
	if begun || err != nil {
		r.leave(part)
		return
	}
	if part.Kind() == restores.Namespace {
		r.giveUp(part)
		return
	}
	r.add("up ends the interrupted restore of "+part.Name()+", and keeps all volumes", func(ctx context.Context) error {
		k, err := r.survey.Cluster.Reach.Kubernetes()
		if err != nil {
			return err
		}
		defer k.Close()
		if err := namespace.AbandonSwap(ctx, k, part.Namespace, part.Claims); err != nil {
			return err
		}
		return r.removeEntry(ctx, part)
	})
}

// removeEntry first saves etcd if the restore may have given claims other volumes.
func (r *stoppedRestores) removeEntry(ctx context.Context, part restores.Entry) error {
	if part.Kind() != restores.Database {
		if err := backup.TakeForRescue(ctx, r.session); err != nil {
			return err
		}
	}
	return restores.Remove(ctx, r.bucket, part)
}

func (r *stoppedRestores) giveUp(part restores.Entry) {
	r.add("up ends the interrupted restore of "+part.Name()+", which stays as it is",
		func(ctx context.Context) error { return r.removeEntry(ctx, part) })
}

// leave names the command that continues, unless the survey has done so.
func (r *stoppedRestores) leave(part restores.Entry) {
	named := func(line string) bool { return strings.Contains(line, part.Command().String()) }
	if live := &r.survey.Live; !slices.ContainsFunc(live.Pending, named) {
		live.Pending = append(live.Pending,
			advice.Sayf("the restore of %s is unfinished; continue it with `%s`", part.Name(), part.Command()).Text)
	}
}
