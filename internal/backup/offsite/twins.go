package offsite

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"bastide/internal/backup/dumps"
	"bastide/internal/image/fetch"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/store"
)

// forTwinDeletion bounds how long the deletion of a twin delays the end of an interrupted run.
const forTwinDeletion = 30 * time.Second

// twins gives a copy its dumps, and sees to it that no link to a dump outlives its download.
type twins struct {
	session *session.Session
	backups scaleway.DatabaseTwins
}

func twinsOf(s *session.Session, cloud *scaleway.Cloud) twins {
	return twins{s, scaleway.DatabaseTwins{Cloud: cloud}}
}

func spent(twin scaleway.Twin) bool { return twin.Spent }

// list makes no call for a file without a database, whose API key has no right to that product.
func (t twins) list(ctx context.Context) ([]scaleway.Twin, error) {
	if t.session.Estate.Services.Postgres == nil {
		return nil, nil
	}
	return t.backups.List(ctx)
}

func (t twins) find(ctx context.Context, p store.Point, database string) (none scaleway.Twin, found bool, err error) {
	all, err := t.backups.List(ctx)
	for _, twin := range all {
		if !twin.Spent && twin.Point.Unix() == p.Taken.Unix() && twin.Database == database {
			return twin, true, err
		}
	}
	return none, false, err
}

// left says whether sweep has something to delete.
func (t twins) left(ctx context.Context) (bool, error) {
	all, err := t.list(ctx)
	return slices.ContainsFunc(all, spent), err
}

// sweep deletes the twins that a stopped run has exported.
func (t twins) sweep(ctx context.Context) error { return t.deleteEach(ctx, spent) }

// prune deletes the twins up to a copied point, because no schedule copies an older one.
func (t twins) prune(ctx context.Context, copied store.Point) {
	if err := t.deleteEach(ctx, func(twin scaleway.Twin) bool { return !twin.Point.After(copied.Taken) }); err != nil {
		t.session.Notice("older points keep the second backups of their databases for now: " + err.Error())
	}
}

func (t twins) deleteEach(ctx context.Context, chosen func(scaleway.Twin) bool) error {
	all, err := t.list(ctx)
	for _, twin := range all {
		if chosen(twin) {
			err = errors.Join(err, t.backups.Delete(ctx, twin))
		}
	}
	return err
}

// recreate is the only step of a copy that takes the estate's lock, because there is one scratch database.
func (t twins) recreate(ctx context.Context, p store.Point, lacking []store.PointDatabase) (err error) {
	s := t.session
	bucket, err := s.Store()
	if err != nil {
		return err
	}
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return err
	}
	databases := dumps.New(ctx, s, cloud, bucket)
	ctx, lock, err := s.Lock(ctx)
	if err != nil {
		return err
	}
	defer func() { lock.Release(ctx, err) }()
	for _, db := range lacking {
		if err := databases.RecreateTwin(ctx, p, db); err != nil {
			return err
		}
	}
	return nil
}

// spend writes the dump of a twin. It then deletes the twin, also after a failure or an interrupt.
func (t twins) spend(ctx context.Context, p store.Point, database string, to io.Writer) error {
	twin, found, err := t.find(ctx, p, database)
	if err != nil || !found {
		return cmp.Or[error](err, outcome.Fail(notCopied, "the second backup of "+database+" is gone", api.Again))
	}
	err = t.download(ctx, twin, to)
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(forTwinDeletion, cancel) })
	defer stop()
	if stays := t.backups.Delete(lasting, twin); stays != nil {
		return errors.Join(err, outcome.Fail("API keys that only read may still download the dump of "+database,
			stays.Error(), advice.Sayf("run `%s` again, which first deletes that backup", CopyOne)))
	}
	return err
}

func (t twins) download(ctx context.Context, twin scaleway.Twin, to io.Writer) error {
	link, err := t.backups.Link(ctx, twin)
	if err != nil {
		return err
	}
	if learn := t.session.Config().Learnt; learn != nil {
		learn(link)
	}
	failed := func(why error) error {
		return cmp.Or[error](ctx.Err(),
			outcome.Fail("could not download the dump of the database "+twin.Database, why.Error(), api.Again))
	}
	if !fetch.Remote(link) {
		return failed(errors.New("its download link is not a web address"))
	}
	dump, err := fetch.Open(ctx, link, &http.Client{}, fetch.Options{Notice: t.session.Notice})
	if err != nil {
		return failed(err)
	}
	defer func() { _ = dump.Close() }()
	from := &watched{Reader: dump}
	_, err = io.Copy(to, from)
	if from.failed != nil {
		return failed(from.failed)
	}
	return err
}
