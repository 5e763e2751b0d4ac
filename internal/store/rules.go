package store

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/objects"

	"github.com/minio/minio-go/v7/pkg/lifecycle"
)

// tidy removes what a killed run leaves behind: half uploads, which are billed,
// and old versions of what is written over and over. Earlier builds take a new or changed rule
// for a fault and undo it, so raise team.SafeguardLevel with it.
func tidy() *lifecycle.Configuration {
	rule := func(id, prefix string) lifecycle.Rule {
		return lifecycle.Rule{ID: id, Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: prefix}}
	}
	uploads := rule("abort half uploads", "")
	uploads.AbortIncompleteMultipartUpload.DaysAfterInitiation = 1
	rules := []lifecycle.Rule{uploads, rule("old locks", lockKey), rule("old states of journals", journalPrefix),
		rule("old images", blueprint.ImagePrefix)}
	for i := range rules[1:] {
		rules[1+i].NoncurrentVersionExpiration.NoncurrentDays = 1
	}
	snapshots := rule("deleted snapshots of etcd", SnapshotPrefix)
	snapshots.NoncurrentVersionExpiration.NoncurrentDays = 7 // time to notice a mistake
	staged := rule("staged volumes", StagingPrefix)          // they are not encrypted, and no later run may come
	staged.Expiration.Days = 3
	staged.NoncurrentVersionExpiration.NoncurrentDays = 1
	return &lifecycle.Configuration{Rules: append(rules, snapshots, staged)}
}

// Rules says what is wrong with the lifecycle rules of the estate's bucket.
type Rules struct {
	Harmful []Harm
	Missing []string // the IDs of bastide's rules that are gone
	Changed []string // and of those that do something else

	repaired []objects.Rule // bastide's, and the harmless ones of others
}

// Harm is a rule of somebody else that deletes or archives objects of bastide.
type Harm struct{ ID, Does string }

// Sound reports whether nothing is wrong.
func (r Rules) Sound() bool { return len(r.Harmful)+len(r.Missing)+len(r.Changed) == 0 }

// Lifecycle reads and repairs the rules by which a bucket's objects expire.
type Lifecycle struct{ *Store }

// Rules compares the bucket's rules with bastide's. It does not ask whose the bucket is.
func (s Lifecycle) Rules(ctx context.Context) (Rules, error) {
	have, err := s.readRules(ctx)
	if err != nil {
		return Rules{}, err
	}
	return compareRules(have)
}

// RepairRules restores bastide's rules and removes the harmful ones. A bucket's rules can only be written all at
// once, so it reads them again to keep a harmless one that is newer than the plan.
func (s Lifecycle) RepairRules(ctx context.Context) error {
	rules, err := s.Rules(ctx)
	if err != nil || rules.Sound() {
		return err
	}
	if err := s.objects.SetRules(ctx, s.Name, rules.repaired); err != nil {
		return s.objects.Failed("could not repair the lifecycle rules of the bucket "+s.Name, err)
	}
	return nil
}

// readableClasses are the storage classes from which an object can be downloaded at once.
var readableClasses = []string{"STANDARD", "STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR"}

// HarmsToCopies returns the rules of the replica that delete or archive the estate's off-site copies. That bucket is
// the user's, who decides how long it keeps what was deleted, and which readable class it pays for.
func (s Lifecycle) HarmsToCopies(ctx context.Context) (harms []Harm, _ error) {
	have, err := s.readRules(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range have {
		r.Actions = slices.DeleteFunc(r.Actions, func(a objects.Action) bool {
			return strings.HasPrefix(a.XMLName.Local, "Noncurrent") || slices.Contains(readableClasses, a.StorageClass)
		})
		if does := harmOf(r, []string{s.o.Prefix + "*"}); does != "" {
			harms = append(harms, Harm{r.ID, does})
		}
	}
	return harms, nil
}

func (s Lifecycle) readRules(ctx context.Context) ([]objects.Rule, error) {
	rules, err := s.objects.Rules(ctx, s.Name)
	if err != nil {
		return nil, s.objects.CannotTell("could not read the lifecycle rules of the bucket "+s.Name, err)
	}
	return rules, nil
}

func compareRules(have []objects.Rule) (found Rules, _ error) {
	text, err := xml.Marshal(tidy())
	if err != nil {
		return found, err
	}
	own, err := objects.ParseRules(text)
	if err != nil {
		return found, err
	}

	for _, want := range own {
		switch i := slices.IndexFunc(have, withID(want.ID)); {
		case i < 0:
			found.Missing = append(found.Missing, want.ID)
		case !sameEffect(have[i], want):
			found.Changed = append(found.Changed, want.ID)
		}
	}

	found.repaired = own
	for _, r := range have {
		if slices.ContainsFunc(own, withID(r.ID)) {
			continue
		}
		if does := harmOf(r, append(Readable(), StagingPrefix+"*")); does != "" {
			found.Harmful = append(found.Harmful, Harm{r.ID, does})
		} else {
			found.repaired = append(found.repaired, r)
		}
	}
	return found, nil
}

func withID(id string) func(objects.Rule) bool {
	return func(r objects.Rule) bool { return r.ID == id }
}

// sameEffect does not compare texts, because a store or a console may write a rule in another form.
func sameEffect(have, want objects.Rule) bool {
	return !have.Disabled() && !have.Narrowed() && have.Prefix() == want.Prefix() &&
		slices.Equal(effects(have), effects(want))
}

// harmOf says what a rule does to objects whose keys match the patterns; it is empty if it leaves them alone. A
// condition on tags or sizes excuses no rule, because anybody can tag a backup.
func harmOf(r objects.Rule, patterns []string) string {
	reaches := slices.ContainsFunc(patterns, func(pattern string) bool {
		key, isFolder := strings.CutSuffix(pattern, "*")
		return strings.HasPrefix(key, r.Prefix()) || (isFolder && strings.HasPrefix(r.Prefix(), key))
	})
	r.Actions = slices.DeleteFunc(slices.Clone(r.Actions), func(a objects.Action) bool {
		return a.XMLName.Local == "AbortIncompleteMultipartUpload"
	})

	does := strings.Join(effects(r), " and ")
	switch {
	case r.Disabled() || !reaches || does == "":
		return ""
	case r.Prefix() == "":
		return does
	}
	return fmt.Sprintf("%s under %q", does, r.Prefix())
}

// effects describes the actions of a rule, sorted. Removing a delete marker that hides nothing is no effect.
func effects(r objects.Rule) (all []string) {
	for _, a := range r.Actions {
		var when string
		switch days := cmp.Or(a.Days, a.NoncurrentDays, a.DaysAfterInitiation); {
		case a.Date != "":
			when = " from " + a.Date
		case days == "1":
			when = " after 1 day"
		case days != "":
			when = " after " + days + " days"
		}
		old := "old versions"
		if a.NewerNoncurrentVersions > 0 {
			old = fmt.Sprintf("all but %d old versions", a.NewerNoncurrentVersions)
		}

		switch a.XMLName.Local {
		case "Expiration":
			if when != "" {
				all = append(all, "deletes objects"+when)
			}
		case "NoncurrentVersionExpiration":
			all = append(all, "deletes "+old+when)
		case "Transition":
			all = append(all, "moves objects to "+a.StorageClass+when)
		case "NoncurrentVersionTransition":
			all = append(all, "moves "+old+" to "+a.StorageClass+when)
		case "AbortIncompleteMultipartUpload":
			all = append(all, "aborts uploads"+when)
		default:
			all = append(all, "has the unknown action "+a.XMLName.Local)
		}
	}
	slices.Sort(all)
	return all
}
