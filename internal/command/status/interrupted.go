package status

import (
	"context"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/api"
)

// bucketPatience is how long all readings together wait for a bucket or a registry that does not answer.
const bucketPatience = 20 * time.Second

// mostReadings is how often the estate is read while the way to the nodes keeps failing.
const mostReadings = 3

// Read reads the cloud and, if there are nodes and a secrets bundle, the cluster. If it runs out of time or keeps
// losing its way to the nodes, it returns an error, so that a node that was not asked is not shown as broken.
func Read(ctx context.Context, s operation.Env) (*Status, error) {
	ctx = api.SharePatience(ctx, bucketPatience)
	return readUninterrupted(s.Interruptions.Load, func() (*Status, error) { return readOnce(ctx, s) })
}

// readUninterrupted repeats a reading that found problems while the way to the nodes was interrupted.
func readUninterrupted(interruptions func() int64, read func() (*Status, error)) (*Status, error) {
	for range mostReadings {
		before := interruptions()
		st, err := read()
		if err != nil || interruptions() == before {
			return st, err
		}

		neverOpened := st.Survey.Shut != nil || st.Survey.NoAccess != nil // the status reports that itself
		if neverOpened || Judge(st.Survey.Estate.Name, st).Healthy {
			return st, nil
		}
	}

	return nil, outcome.CannotTell("the state of the nodes is not known",
		"the connection to them was interrupted during each reading",
		advice.Sayf("check your network and the gateway, and run `%s` again", advice.Bastide("status", advice.Env)))
}
