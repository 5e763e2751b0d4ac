// Package ownership keeps a command from changing an estate that was created with other secrets than those in its
// environment. Tags identify an estate only by its name and project, and two environments can share both: after a
// second init, or if one is a copy.
//
// The estate's bucket is asked first, because it also answers while the nodes are off, and to a user who has lost the
// age key. If it contradicts the environment, the control plane nodes have the last word.
package ownership

import (
	"context"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// Flag lets a command delete what belongs to an estate with other secrets.
const Flag = "other-secrets"

// Use is what a command does to an estate.
type Use int

// The uses.
const (
	// Changes is for commands that ask the nodes themselves, and so stop at a running one of another cluster.
	Changes Use = iota
	// Creates is like Changes, but may begin a new cluster where an earlier one has left no server and no disk.
	Creates
	// Deletes is for commands that work without the nodes.
	Deletes
)

type answer int

const (
	unknown answer = iota
	own
	foreign
)

// evidence says whose estate it is.
type evidence struct {
	answer    answer
	current   bool   // the environment has the very file that was applied last
	unsure    bool   // a foreign bundle might only have been encrypted again
	opensCopy bool   // the user's age key opens the estate's copy of its bundle
	why       string // for unknown and foreign
	unread    error  // why the bucket gave no answer

	bundle *vault.Bundle // the environment's, if it had to be decrypted
}

// Check refuses an estate that has other secrets than the session's environment. Without evidence, it refuses nothing.
func Check(ctx context.Context, s *session.Session, use Use) error {
	if s.Pod() != nil || s.Estate.Complete() != nil { // up gave the pod its secrets, and placeholders name no estate
		return nil
	}

	bucket, err := s.Store()
	if err != nil { // without a usable API key, the command cannot change anything, and says so itself
		return nil //nolint:nilerr // see above
	}

	found := askBucket(ctx, s, bucket, use)
	if found.current || (found.answer != foreign && use != Deletes) {
		return nil
	}

	quiet := quietSession(s, found.bundle)
	defer func() { _ = quiet.Close() }()
	inv, err := inventory(ctx, quiet)
	if err != nil {
		return err
	}
	if use == Creates && !hasMachines(inv) {
		return nil
	}

	if found.answer == unknown {
		found = askOtherBuckets(ctx, quiet, inv, found)
	}
	if found.answer == unknown && isNewerThanServers(quiet, inv) {
		found = evidence{answer: foreign, unsure: true, why: "this bundle was created later than all of the estate's servers"}
	}
	if ofNodes := askNodes(ctx, quiet, inv); ofNodes.answer != unknown {
		ofNodes.opensCopy = found.opensCopy
		found = ofNodes
	}

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case found.answer == foreign:
		return found.refusal(s, use)
	case found.answer == own || len(inv.Items) == 0:
		return nil
	case found.unread != nil:
		why, _ := outcome.Explain(found.unread)
		return outcome.CannotTell("cannot check that "+s.Estate.Name+" was created from this environment", why,
			"run the command again when its bucket can be read; to delete without this check, add --"+Flag)
	}

	s.Notice("cannot check that " + s.Estate.Name + " was created from this environment: " + found.why)
	return nil
}

// CheckBucket is like Check, but asks no node. It is for the moment before a command opens the way to the nodes.
func CheckBucket(ctx context.Context, s *session.Session) error {
	bucket, err := s.Store()
	if err != nil {
		return nil //nolint:nilerr // without a bucket there is no evidence, and a rescue must not depend on it
	}

	if found := askBucket(ctx, s, bucket, Changes); found.answer == foreign {
		return found.refusal(s, Changes)
	}
	return nil
}

// RefuseDeletion returns the error for a deletion that has met a node of another cluster.
func RefuseDeletion(s *session.Session, why string) error {
	return evidence{why: why}.refusal(s, Deletes)
}

func (e evidence) refusal(s *session.Session, use Use) error {
	otherwise := "if you mean to delete from that estate, add --" + Flag
	if use != Deletes && e.opensCopy {
		otherwise = advice.Sayf("if its bundle is lost, get the copy with `%s`",
			advice.Bastide("secrets", "restore", advice.Env, "--replace")).Text
	} else if use != Deletes {
		otherwise = advice.Sayf("if its secrets are lost, you can only delete it, with `%s`",
			advice.Bastide("destroy", advice.Env, "--other-secrets", "--no-last-snapshot")).Text
	}

	has := " has"
	if e.unsure {
		has = " may have"
	}

	// The advice has no command to run first, because the usual cause is the wrong folder.
	return outcome.Refuse(s.Estate.Name+has+" other secrets than "+s.Vault().Path+", so nothing was changed", e.why,
		"check that you named the right environment, and run `git pull` for its newest secrets bundle; "+otherwise)
}

// quietSession opens the estate again, without prompts, notices or the right to write. It uses the whole file if that
// is valid, because the nodes cannot be found without it.
func quietSession(s *session.Session, bundle *vault.Bundle) *session.Session {
	c := s.Config()
	c.Writes = false
	c.Ask = nil
	c.Notice = func(string) {}
	c.Note = func(_, _ string) {}

	e, _, err := estate.LoadFor(c.Path, estate.Layout)
	if err != nil {
		return session.New(s.Estate, c)
	}
	c.Need = estate.Layout

	// No node is configured, so a missing patch must not be in the way.
	e.Talos.Patches = estate.Patches{}
	e.Kubernetes.Admission = nil
	e.Kubernetes.APIServer = estate.APIServer{}

	quiet := session.New(e, c)
	if bundle != nil {
		quiet.Use(bundle)
	}
	return quiet
}

func inventory(ctx context.Context, s *session.Session) (*scaleway.Inventory, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, err
	}
	return cloud.Inventory(ctx)
}

// clockTolerance is how far the clock that dated a bundle may have been ahead of Scaleway's.
const clockTolerance = time.Hour

// isNewerThanServers reports whether the bundle was created after all of the estate's servers, as by a second init. For
// a stopped estate whose bucket an older release wrote, there may be no other evidence.
func isNewerThanServers(s *session.Session, inv *scaleway.Inventory) bool {
	bundle, err := s.Bundle()
	if err != nil {
		return false
	}

	created, known := bundle.Created()
	mayHaveBundle := func(it scaleway.Item) bool {
		isNewEnough := it.Created.IsZero() || created.Sub(it.Created) < clockTolerance
		return slices.Contains(blueprint.Servers, it.Kind) && isNewEnough
	}
	return known && inv.HasServers() && !slices.ContainsFunc(inv.Items, mayHaveBundle)
}

// hasMachines reports whether a cluster could run: up starts new servers from the disks that are left.
func hasMachines(inv *scaleway.Inventory) bool {
	isDisk := func(it scaleway.Item) bool { return it.Kind == blueprint.KindVolume }
	return inv.HasServers() || slices.ContainsFunc(inv.Items, isDisk)
}
