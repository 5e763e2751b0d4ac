package store

import (
	"context"
	"errors"
	"fmt"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/bugs"
	"bastide/internal/scaleway/objects"
)

// protectedKey is the tag of a bucket whose estate was last brought up with protected: true.
const protectedKey = "bastide:protected"

// Protected reads the tag. A bucket that does not exist has none.
func (s *Store) Protected(ctx context.Context) (bool, error) {
	have, err := s.objects.Client.GetBucketTagging(ctx, s.Name)
	switch {
	case objects.Is(err, "NoSuchBucket", "NoSuchTagSet"):
		return false, nil
	case err != nil:
		return false, s.objects.CannotTell("could not read whether the bucket "+s.Name+" protects its estate", err)
	}
	_, protected := have.ToMap()[protectedKey]
	return protected, nil
}

// Protect sets or removes the tag, and keeps all others.
func (s *Store) Protect(ctx context.Context, on bool) error {
	have, err := s.objects.Client.GetBucketTagging(ctx, s.Name)
	if err == nil {
		have.Remove(protectedKey)
		if on {
			err = have.Set(protectedKey, "true")
		}
	}
	if err == nil {
		err = s.objects.Client.SetBucketTagging(ctx, s.Name, have)
	}
	if err != nil {
		return s.objects.Failed("could not change the tag "+protectedKey+" of the bucket "+s.Name, err)
	}
	return nil
}

// ErrPolicyUnread means that the API key may not read the bucket's policy.
var ErrPolicyUnread = fmt.Errorf("%w ObjectStorageBucketPolicyFullAccess", objects.ErrMissingRight)

// Policy reads the bucket's policy; it is empty without one.
func (s *Store) Policy(ctx context.Context) (string, error) {
	text, err := s.objects.Client.Client.GetBucketPolicy(ctx, s.Name) // "" without one
	switch {
	case objects.Is(err, "AccessDenied"):
		return "", ErrPolicyUnread
	case err != nil:
		return "", s.objects.CannotTell("could not read the policy of the bucket "+s.Name, err)
	}
	return text, nil
}

// SetPolicy replaces the policy before with another; an empty one is none. If this key cannot read the
// bucket afterwards, it puts the earlier policy back.
func (s *Store) SetPolicy(ctx context.Context, before, text string) error {
	what := "could not change the policy of the bucket " + s.Name
	if err := s.objects.Client.SetBucketPolicy(ctx, s.Name, text); err != nil {
		return s.objects.Failed(what, err)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forRelease)
	defer cancel()
	_, err := s.objects.Client.GetBucketTagging(ctx, s.Name)
	if !objects.Is(err, "AccessDenied") {
		return nil
	}
	const why = "it shut out this API key, although it names its bearer"
	if err := s.objects.Client.SetBucketPolicy(ctx, s.Name, before); err != nil {
		return outcome.Fail(what, why+", and could not be undone",
			ownerDeletes+"; then write `store: {policy: false, exclude: []}`, and "+bugs.Report()).Because(err)
	}
	return outcome.Fail(what, why+", so the earlier one is back",
		"write `store: {policy: false, exclude: []}`, and "+bugs.Report())
}

// ownerDeletes is advice that always works: no policy can take the right to delete it from the organization's owner.
const ownerDeletes = "let the organization's owner delete the policy, " +
	"in the console or with `aws s3api delete-bucket-policy`"

// shutOut explains why a key that lists the project's buckets may not read this one. IAM gives both rights together.
func (s *Store) shutOut(what string, refused error) error {
	err := s.objects.CannotTell(what, refused)
	if told, is := errors.AsType[*outcome.Error](err); is {
		told.Do = told.Do.And(advice.Sayf("the bucket policy lacks all who got their rights after the last up, "+
			"so let an admin with access run `%s`, or %s and run up yourself", advice.Up(), ownerDeletes))
	}
	return err
}
