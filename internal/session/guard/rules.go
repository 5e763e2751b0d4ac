package guard

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// compareRules finds what lets the bucket lose backups by itself: lifecycle rules, and suspended versioning.
func (c *Changes) compareRules(ctx context.Context) error {
	bucket, err := c.session.Store()
	if err != nil {
		return err
	}
	awaitVersions := once.Start(func() (bool, error) { return store.Versioning{Store: bucket}.KeepsVersions(ctx) })
	rules, rulesErr := store.Lifecycle{Store: bucket}.Rules(ctx)
	versions, versionsErr := awaitVersions()

	unread := cmp.Or(rulesErr, versionsErr)
	suspended := versionsErr == nil && !versions
	switch {
	case objects.Is(unread, "NoSuchBucket"):
		return nil
	case rules.Sound() && !suspended:
		return unread
	}

	// The lock finishes a half-made bucket, and refuses somebody else's.
	switch there, err := bucket.Exists(ctx); {
	case outcome.CodeOf(err) == outcome.Refused:
		return nil
	case !there:
		return err
	}

	if suspended {
		c.Lapses = append(c.Lapses, Lapse{OfVersions,
			"versioning of the estate's bucket is suspended, so what is overwritten or deleted there is lost at once"})
		// It has no key, because each run that takes the lock does it.
		c.add(plan.Extra{Question: "Turn on versioning?", Text: "up turns on versioning of the estate's bucket again"},
			store.Versioning{Store: bucket}.KeepVersions)
	}
	if !rules.Sound() {
		c.repairRules(bucket, rules)
	}
	return unread
}

func (c *Changes) repairRules(bucket *store.Store, rules store.Rules) {
	var faults, repairs []string
	for _, harm := range rules.Harmful {
		rule := fmt.Sprintf("the lifecycle rule %q, which %s", harm.ID, harm.Does)
		faults = append(faults, "has "+rule)
		repairs = append(repairs, "removes "+rule)
	}
	if len(rules.Changed) > 0 {
		faults = append(faults, "has a changed form of "+ownRules(rules.Changed))
		repairs = append(repairs, "resets "+ownRules(rules.Changed))
	}
	if len(rules.Missing) > 0 {
		faults = append(faults, "lacks "+ownRules(rules.Missing))
		repairs = append(repairs, "restores "+ownRules(rules.Missing))
	}

	c.Lapses = append(c.Lapses, Lapse{OfRules, "the estate's bucket " + strings.Join(faults, "; it ")})
	text := "in the estate's bucket, up " + strings.Join(repairs, "; it ")
	c.add(plan.Extra{Key: text, Text: text, Question: "Repair the lifecycle rules of the estate's bucket?"},
		store.Lifecycle{Store: bucket}.RepairRules)
}

func ownRules(ids []string) string {
	var quoted []string
	for _, id := range ids {
		quoted = append(quoted, strconv.Quote(id))
	}
	if len(ids) == 1 {
		return "bastide's lifecycle rule " + quoted[0]
	}
	return "bastide's lifecycle rules " + strings.Join(quoted, ", ")
}
