package up

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup"
	"bastide/internal/backup/dumps"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/command/restore/reconcile"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
)

// stoppedRestores removes the entries of interrupted restores that have replaced either nothing or everything. The
// other entries are kept, and the survey keeps their databases closed.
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
	read := once.Values(func() (restores.Record, error) { return s.Restores(ctx) })
	if s != nil {
		go func() { _, _ = read() }()
	}
	return read
}

// endRestores adds the work that ends interrupted restores to the plan.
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
	if p.onlyPlans && v.Reader != nil && objects.Is(err, "AccessDenied") {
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

// addTo adds the work to a proposal after its steps, which might open the way to the nodes and databases. If one piece
// fails, its entry is kept and the other pieces still run.
func (r *stoppedRestores) addTo(p *operation.Proposal) {
	if r.during != nil {
		steps := p.Apply
		p.Apply = func(ctx context.Context, report operation.Report) error {
			stop := r.during(ctx)
			defer stop()
			return steps(ctx, report)
		}
	}
	if r.first != nil {
		p.Prepend(r.first)
	}

	apply := p.Apply
	p.Apply = func(ctx context.Context, report operation.Report) error {
		if err := apply(ctx, report); err != nil {
			return err
		}

		var err error
		for _, work := range r.work {
			err = errors.Join(err, work(ctx))
		}
		return err
	}
}

// endCluster ends an interrupted restore of the cluster. While etcd works, the restore has replaced either nothing or
// everything. An abandoned entry is removed before the workers start, because its undo point would lack what they
// write.
func (r *stoppedRestores) endCluster(entry restores.Entry) {
	remove := func(ctx context.Context) error {
		if old := entry.Rebuild; old != "" {
			r.session.Notice(advice.Sayf("that restore was a rebuild: stop the old estate's maintain and servers, "+
				"check the data here, and then run `%s`", advice.Bastide("destroy", advice.Env, "--retire", old)).Text)
		}
		return r.removeEntry(ctx, entry)
	}

	r.session.EndsRestore(r.survey.Survey)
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
		switch {
		case errors.Is(err, talos.ErrOtherData):
			r.session.Notice("the cluster no longer has the mark of that restore, so nothing shows which data it has")
		case err != nil:
			return err
		default:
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

// endDatabase finishes or abandons the restore of a database, if it can. It keeps the entry of a half-restored database
// even if the file does not list that database, because the file might be outdated.
func (r *stoppedRestores) endDatabase(ctx context.Context, part restores.Entry) {
	state, err := r.databases.State(ctx)
	if err != nil {
		r.keepEntry(part)
		return
	}

	postgres := r.survey.Estate.Services.Postgres
	inFile := postgres != nil && slices.Contains(postgres.Databases, part.Database.Name)
	exists := state.On.Databases[part.Database.Name] != nil
	loaded := part.Reached(restores.Replaced)
	unwanted := !inFile && part.Reached(restores.Emptied)
	deletedByHand := !exists && (unwanted || loaded)

	switch {
	case deletedByHand:
		r.giveUp(part)
	case state.HalfRestored(part.Database.Name), loaded && !inFile:
		r.keepEntry(part)
	case !loaded:
		r.giveUp(part)
	default:
		r.add("up finishes the interrupted restore of "+part.Name(), func(ctx context.Context) error {
			reading, err := r.databases.Finish(ctx, part)
			if err != nil {
				return err
			}

			r.session.Notice(strings.Join(reading.Lines(), "\n"))
			return nil
		})
	}
}

// endNamespace ends an entry if its namespace was deleted, or shows that no restore is in progress.
func (r *stoppedRestores) endNamespace(ctx context.Context, part restores.Entry) {
	if !r.survey.Etcd.Works() {
		return
	}

	api, err := r.survey.Cluster.Reach.Kubernetes()
	if err != nil {
		return
	}
	defer api.Close()

	progress, err := namespace.Unfinished(ctx, api, part.Namespace)
	// For a restore of claims, the answer of Swapping replaces both this result and its error.
	begun := progress.Snapshot != ""
	if part.Kind() != restores.Namespace {
		begun, err = namespace.Swapping(ctx, api, part.Namespace)
	}
	if err != nil || begun {
		r.keepEntry(part)
		return
	}
	if part.Kind() == restores.Namespace {
		r.giveUp(part)
		return
	}

	r.add("up ends the interrupted restore of "+part.Name()+", and keeps all volumes", func(ctx context.Context) error {
		api, err := r.survey.Cluster.Reach.Kubernetes()
		if err != nil {
			return err
		}
		defer api.Close()

		if err := namespace.AbandonSwap(ctx, api, part.Namespace, part.Claims); err != nil {
			return err
		}
		return r.removeEntry(ctx, part)
	})
}

// removeEntry removes the entry of a restore. It first takes an etcd snapshot if the restore might have given claims
// other volumes.
func (r *stoppedRestores) removeEntry(ctx context.Context, entry restores.Entry) error {
	mayHaveSwapped := entry.Kind() != restores.Database
	if entry.OfCluster() {
		mayHaveSwapped = entry.Reached(restores.Replacing) && r.survey.Etcd.Works()
	}

	if mayHaveSwapped {
		if err := backup.TakeForRescue(ctx, r.session); err != nil {
			return err
		}
	}
	return restores.Remove(ctx, r.bucket, entry)
}

// giveUp plans to remove the entry of a restore without finishing the restore.
func (r *stoppedRestores) giveUp(part restores.Entry) {
	r.add("up ends the interrupted restore of "+part.Name()+", which stays as it is",
		func(ctx context.Context) error { return r.removeEntry(ctx, part) })
}

// keepEntry leaves a restore unfinished, and names the command that continues it, unless the survey has done so.
func (r *stoppedRestores) keepEntry(part restores.Entry) {
	if !slices.Contains(r.survey.NamedRestores, part.Name()) {
		r.survey.NamedRestores = append(r.survey.NamedRestores, part.Name())
		live := &r.survey.Live
		live.Pending = append(live.Pending,
			advice.Sayf("the restore of %s is unfinished; continue it with `%s`", part.Name(), part.Resume()).Text)
	}
}
