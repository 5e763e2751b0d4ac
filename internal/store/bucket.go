package store

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/tags"
)

// Exists says whether the estate's bucket is there. A bucket of that name that
// is not the estate's is refused. It writes nothing.
func (s *Store) Exists(ctx context.Context) (bool, error) {
	state, err := s.look(ctx)
	return state == whole, err
}

// state is what there is under the bucket's name.
type state int

const (
	absent state = iota
	begun        // made, and the making not ended: no tag, nothing in it
	whole        // the estate's
)

// look reads whose a bucket is by its tags: one call that tells a bucket that
// does not exist from one that may not be read, each in object storage's words.
func (s *Store) look(ctx context.Context) (state, error) {
	what := fmt.Sprintf("could not read the estate's bucket %s", s.Name)
	have, err := s.objects.Client.GetBucketTagging(ctx, s.Name)
	switch {
	case objects.Is(err, "NoSuchBucket"):
		return absent, nil
	case objects.Is(err, "AccessDenied"):
		return absent, s.unreadable(ctx, what, err)
	case objects.Is(err, "NoSuchTagSet"):
		return s.unmarked(ctx, what)
	case err != nil:
		return absent, s.objects.CannotTell(what, err)
	}
	switch owner, marked := have.ToMap()[markKey]; {
	case !marked && len(have.ToMap()) == 0:
		return s.unmarked(ctx, what)
	case !marked:
		return absent, s.foreign("it exists in this account without the tag "+markKey+", so it may belong to something else", s.otherName())
	case owner != s.o.Estate:
		return absent, s.anothers(owner)
	}
	return whole, nil
}

// unreadable says why a bucket's tags are refused: it is another account's, or the
// key lacks the right. The project's listing tells the one from the other, if the
// key may read that; else nothing is known.
func (s *Store) unreadable(ctx context.Context, what string, refused error) error {
	all, err := s.objects.Client.ListBuckets(ctx)
	if err != nil {
		return s.objects.CannotTell(what, err)
	}
	if slices.ContainsFunc(all, func(b minio.BucketInfo) bool { return b.Name == s.Name }) {
		return s.shutOut(what, refused)
	}
	return s.foreign("the key may not read it, and it is not in the project's list of buckets, so it belongs to another account or project",
		"set store.bucket to another name; if the bucket is in this project, "+
			"give the key's application the permission set ObjectStorageFullAccess").Because(refused)
}

// unmarked is a bucket without tags: one that a run made and was killed before it
// was done, if nothing is in it; somebody's, if there is. The tags are read once
// more, as another run may be just making it.
func (s *Store) unmarked(ctx context.Context, what string) (state, error) {
	empty, err := s.objects.Empty(ctx, s.Name)
	if err != nil {
		return absent, s.objects.CannotTell(what, err)
	}
	if empty {
		return begun, nil
	}
	have, err := s.objects.Client.GetBucketTagging(ctx, s.Name)
	if err == nil && have.ToMap()[markKey] == s.o.Estate {
		return whole, nil
	}
	if err != nil && !objects.Is(err, "NoSuchTagSet") {
		return absent, s.objects.CannotTell(what, err)
	}
	return absent, s.foreign("it exists in this account, holds objects and has no tag "+markKey+"="+s.o.Estate+
		", so it may belong to something else", s.otherName())
}

func (s *Store) otherName() string {
	return "set store.bucket to another name, or add the tag yourself if you are sure that the bucket is this estate's"
}

func (s *Store) foreign(why, do string) *outcome.Error {
	return outcome.Refuse(fmt.Sprintf("the bucket %s is not %s's", s.Name, s.o.Estate), why, do)
}

// anothers refuses the bucket of another estate. The usual cause is a wrong name in
// the file, and nobody must read this as advice to delete the bucket.
func (s *Store) anothers(owner string) *outcome.Error {
	return outcome.Refuse(fmt.Sprintf("the bucket %s belongs to the estate %s, and the file's name is %s", s.Name, owner, s.o.Estate),
		"its tag "+markKey+" says so",
		fmt.Sprintf("if this file is for %[1]s, write name: %[1]s again; for a new estate, set store.bucket to another name. "+
			"Delete the bucket only if you are sure that %[1]s is gone: it holds its images and the copies of its secrets", owner))
}

// Ensure makes the bucket what it has to be: private, versioned, marked, and rid
// of uploads that were never ended. The mark comes last, so that a bucket that
// carries it is whole; a run that is killed before is continued by the next.
func (s *Store) Ensure(ctx context.Context) error {
	have, err := s.look(ctx)
	if err != nil {
		return err
	}
	return ensure(ctx, s, have)
}

// ensure is Ensure for a caller who has just looked at the bucket.
func ensure(ctx context.Context, s *Store, have state) (err error) {
	if have == absent {
		if have, err = s.create(ctx); err != nil {
			return err
		}
	}
	keepsVersions := once.Values(func() (bool, error) { return Versioning{s}.KeepsVersions(ctx) })
	if have == whole {
		go func() { _, _ = keepsVersions() }()
	}
	if err := s.shut(ctx); err != nil {
		return err
	}
	if have == begun {
		if err := s.complete(ctx); err != nil || s.o.Created == nil {
			return err
		}
		return s.o.Created(ctx, s)
	}
	if on, err := keepsVersions(); on || err != nil {
		return err
	}
	return Versioning{s}.KeepVersions(ctx)
}

// Versioning reads and repairs whether a bucket keeps the old versions of its objects.
type Versioning struct{ *Store }

// KeepsVersions reports whether versioning is on.
func (s Versioning) KeepsVersions(ctx context.Context) (bool, error) {
	v, err := s.objects.Client.GetBucketVersioning(ctx, s.Name)
	if err != nil {
		return false,
			s.objects.CannotTell(fmt.Sprintf("could not read whether the estate's bucket %s keeps versions", s.Name), err)
	}
	return v.Enabled(), nil
}

// KeepVersions turns versioning on again. It leaves the bucket's tags and rules as they are.
func (s Versioning) KeepVersions(ctx context.Context) error {
	what := fmt.Sprintf("could not turn on versions for the estate's bucket %s again", s.Name)
	switch err := s.objects.Client.EnableVersioning(ctx, s.Name); {
	case objects.Is(err, "AccessDenied"): // as for the maintenance pod, which should not get that right
		return outcome.Fail(what, "versioning is suspended, and this API key may not change the bucket",
			advice.Sayf("run `%s` with an admin's API key", advice.Up()))
	case err != nil:
		return s.objects.Failed(what, err)
	}
	s.o.Notice(fmt.Sprintf("turned on versions for the estate's bucket %s again", s.Name))
	return nil
}

// shut makes the bucket private again where it was opened to everybody. One that
// was just made may not be known everywhere yet; it is private.
func (s *Store) shut(ctx context.Context) error {
	access, err := s.objects.AccessTo(ctx, s.Name)
	switch {
	case objects.Is(err, "NoSuchBucket"):
		return nil
	case err != nil:
		return s.objects.CannotTell(fmt.Sprintf("could not read whether the estate's bucket %s is private", s.Name), err)
	case access.Unread:
		s.o.Notice(objects.PolicyUnread(s.Name))
	}
	if access.Private() {
		return nil
	}
	if err := s.objects.Close(ctx, s.Name); err != nil {
		return s.objects.Failed(fmt.Sprintf("could not make the estate's bucket %s private: it is %s", s.Name, access), err)
	}
	s.o.Notice(fmt.Sprintf("made the estate's bucket %s private again: it was %s", s.Name, access))
	return nil
}

// create makes the bucket. That it is taken is found out only now where it is in
// another region, and if another run was faster it may be this estate's.
func (s *Store) create(ctx context.Context) (state, error) {
	err := s.objects.Client.MakeBucket(ctx, s.Name, minio.MakeBucketOptions{Region: s.objects.Region})
	switch {
	case err == nil:
		return begun, nil
	case !objects.Is(err, "BucketAlreadyOwnedByYou", "BucketAlreadyExists"):
		return absent, s.objects.Failed(fmt.Sprintf("could not create the estate's bucket %s", s.Name), err)
	}
	have, looked := s.look(ctx)
	if looked == nil && have == absent {
		return absent, s.foreign("the name is taken by a bucket outside of "+s.objects.Region+", which may belong to another customer",
			s.otherName()).Because(err)
	}
	return have, looked
}

// forVisible is how long a bucket that was just made may not be known everywhere.
const forVisible = 20 * time.Second

func (s *Store) complete(ctx context.Context) error {
	mark, err := tags.NewTags(map[string]string{markKey: s.o.Estate}, false)
	if err != nil {
		return err
	}
	begun := time.Now()
	for _, set := range []func() error{
		func() error { return s.objects.Client.EnableVersioning(ctx, s.Name) },
		func() error { return s.objects.Client.SetBucketLifecycle(ctx, s.Name, tidy()) },
		func() error { return s.objects.Client.SetBucketTagging(ctx, s.Name, mark) },
	} {
		err := set()
		for objects.Is(err, "NoSuchBucket") && time.Since(begun) < forVisible && api.Sleep(ctx, 500*time.Millisecond) == nil {
			err = set()
		}
		if err != nil {
			return s.objects.Failed(fmt.Sprintf("could not set up the estate's bucket %s", s.Name), err)
		}
	}
	return nil
}
