// Package guard writes what guards the estate into its bucket: the lifecycle rules, versioning, the tag for
// protected, and the bucket policy.
//
// A file that does not decide the tag or the policy changes neither. So an old checkout cannot end a protection.
//
// A policy at Scaleway cannot deny: it shuts out all whom it does not name. So the policy names each user and
// application that IAM lets use object storage in the project, except the excluded ones. It names nobody else,
// because a policy also admits keys of other projects. IAM still decides what each of them may do, with two
// exceptions. An application that may only write, as that for backups, gets no more than uploads to the snapshots'
// folder. And if the file has backup.copies, those who may only read do not get the folder of staged volumes.
package guard

import (
	"context"

	"bastide/internal/plan"
	"bastide/internal/poll/once"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Changes are what up has to change of the bucket.
type Changes struct {
	Extras []plan.Extra
	Notes  []string // what could not be compared
	Lapses []Lapse  // the protections that the bucket lacks until then

	// RulesUnread is why the lifecycle rules or the versioning are unknown. It stops nothing, because a plan needs no
	// access to the bucket.
	RulesUnread error

	session *session.Session
	steps   []func(context.Context) error
}

// Lapse is a protection that the bucket should have, and lacks.
type Lapse struct{ Subject, What string }

// The subjects of lapses.
const (
	OfTag      = "the protection of the estate"
	OfPolicy   = "the policy of the estate's bucket"
	OfRules    = "the lifecycle rules of the estate's bucket"
	OfVersions = "the versioning of the estate's bucket"
)

// Due says that there is something to apply.
func (c Changes) Due() bool { return len(c.steps) > 0 }

// Apply needs the lock, which creates the bucket.
func (c Changes) Apply(ctx context.Context) error {
	for _, step := range c.steps {
		if err := c.session.BeforeChange(ctx); err != nil {
			return err
		}
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Ask compares the bucket with the file while the caller reads the estate. The function waits for the answer.
func Ask(ctx context.Context, s *session.Session) func() (Changes, error) {
	return once.Start(func() (c Changes, err error) {
		c.session = s
		if s == nil {
			return c, nil
		}
		if s.Estate.Complete() == nil {
			c.RulesUnread = c.compareRules(ctx)
		}
		if s.Estate.Protected != nil || s.Estate.Store.Policy != nil {
			err = c.read(ctx)
		}
		return c, err
	})
}

func (c *Changes) read(ctx context.Context) error {
	bucket, err := c.session.Store()
	if err != nil {
		return err
	}
	there, err := bucket.Exists(ctx)
	if err == nil && c.session.Estate.Protected != nil {
		err = c.compareTag(ctx, bucket)
	}
	if err == nil && c.session.Estate.Store.Policy != nil {
		err = c.comparePolicy(ctx, bucket, there)
	}
	return err
}

func (c *Changes) add(extra plan.Extra, step func(context.Context) error) {
	c.Extras = append(c.Extras, extra)
	c.steps = append(c.steps, step)
}

func (c *Changes) compareTag(ctx context.Context, bucket *store.Store) error {
	have, err := bucket.Protected(ctx)
	want := c.session.Estate.IsProtected()
	onlyInheritsFalse := !want && !c.session.Estate.LiftsProtection()
	if err != nil || have == want || onlyInheritsFalse {
		return err
	}

	extra := plan.Extra{Key: "protected false", Question: "End the estate's protection?",
		Text: "up ends the protection of " + c.session.Estate.Name}
	if want {
		c.Lapses = append(c.Lapses, Lapse{OfTag,
			"the estate's bucket is not marked as protected, so destroy would accept a file without that field"})
		extra = plan.Extra{Key: "protected true", Question: "Protect the estate?",
			Text: "up marks the estate's bucket as protected, so that destroy also refuses a file without that field"}
	}
	c.add(extra, func(ctx context.Context) error { return bucket.Protect(ctx, want) })
	return nil
}
