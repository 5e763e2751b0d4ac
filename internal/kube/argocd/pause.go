package argocd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/kube"
)

const (
	// refreshRequest is the annotation that makes Argo CD read git. It removes that when it writes the new status.
	refreshRequest = "argocd.argoproj.io/refresh"
	// pauser is not the field manager of up, so up leaves the pause of root alone.
	pauser    = "bastide-restore"
	pollEvery = 200 * time.Millisecond
)

// Switch pauses and resumes the Applications of a running cluster.
type Switch struct {
	API  *kube.Client
	Wait time.Duration // for each answer of Argo CD

	NoRefresh bool // Look takes the last comparison with git, because a new one can start a sync
}

func (s Switch) patch(ctx context.Context, a Application, change patch) error {
	if err := s.API.PatchAs(ctx, pauser, a.uri(), change); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("changing %s: %w", a.Title(), err)
	}
	return nil
}

// await returns the tree when it is ready, or as it is at the end of the wait.
func (s Switch) await(ctx context.Context, ready func(Tree) bool) (t Tree, err error) {
	end := time.Now().Add(s.Wait)
	err = wait.PollUntilContextCancel(ctx, pollEvery, true, func(ctx context.Context) (done bool, err error) {
		t, err = ReadTree(ctx, s.API)
		return ready(t) || time.Now().After(end), err
	})
	return t, err
}

func (a Application) refreshing() bool { return a.Annotations[refreshRequest] != "" }

// watched says that a controller of Argo CD has looked at it once. In a rehearsal, none runs.
func (a Application) watched() bool { return a.Status.Sync.Status != "" }

// refresh lets Argo CD compare some Applications with the newest commit. Those without an answer are still refreshing.
func (s Switch) refresh(ctx context.Context, some Tree) (Tree, error) {
	if s.NoRefresh {
		return ReadTree(ctx, s.API)
	}

	for _, a := range some {
		if err := s.patch(ctx, a, patch{"metadata": annotation(refreshRequest, new("normal"))}); err != nil {
			return nil, err
		}
	}
	return s.await(ctx, func(t Tree) bool { return !slices.ContainsFunc(t.Only(some.Has), Application.refreshing) })
}

// Pause returns when none of these Applications can change anything. It also works while Argo CD is down.
func (s Switch) Pause(ctx context.Context, some Tree, claims []string) error {
	const tries = 3 // a sync of a parent that was under way may have ended the pause of its child
	todo := some
	for range tries {
		for _, a := range todo {
			if err := s.switchOff(ctx, a, claims); err != nil {
				return err
			}
		}
		now, err := s.endSyncs(ctx, todo)
		if err != nil {
			return err
		}
		if todo = now.Only(some.Has).Only(Application.Automated); len(todo) == 0 {
			return nil
		}
	}
	return errors.New("something switches the automatic sync on again: " + strings.Join(todo.Names(), ", "))
}

func (s Switch) switchOff(ctx context.Context, a Application, claims []string) error {
	var try Application // an older definition drops the switch
	if err := s.API.TryPatch(ctx, a.uri(), a.pause(claims, true), &try); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("changing %s: %w", a.Title(), err)
	}
	return s.patch(ctx, a, a.pause(claims, !try.Automated()))
}

// endSyncs gives a sync some time, and then terminates it as Argo CD's own command does. One that waits for its next
// try gets no time. The refresh comes first, because a comparison from before the pause can still begin a sync.
func (s Switch) endSyncs(ctx context.Context, some Tree) (Tree, error) {
	if _, err := s.refresh(ctx, some.Only(Application.watched)); err != nil {
		return nil, err
	}
	syncing := func(t Tree) Tree { return t.Only(some.Has).Only(Application.Syncing) }
	now, err := s.await(ctx, func(t Tree) bool {
		return !slices.ContainsFunc(syncing(t), func(a Application) bool { return a.Status.OperationState.RetryCount == 0 })
	})
	if err != nil || len(syncing(now)) == 0 {
		return now, err
	}
	var failure error
	now, err = s.await(ctx, func(t Tree) bool {
		failure = s.terminate(ctx, syncing(t))
		return len(syncing(t)) == 0
	})
	return now, errors.Join(err, failure)
}

func (s Switch) terminate(ctx context.Context, syncing Tree) (err error) {
	for _, a := range syncing {
		change := patch{"metadata": patch{"resourceVersion": a.ResourceVersion}}
		switch a.Status.OperationState.Phase {
		case "Terminating":
			continue
		case "Running":
			change["status"] = patch{"operationState": patch{"phase": "Terminating"}}
		default: // it has not begun
			change["operation"] = nil
		}
		err = errors.Join(err, s.patch(ctx, a, change))
	}
	return err
}
