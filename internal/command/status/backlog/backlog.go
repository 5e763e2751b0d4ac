// Package backlog finds the work at which a built-in controller keeps failing, although its pods may be ready. The
// controllers' events say what has failed and why, and the objects say whether that work is still undone.
package backlog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
)

const (
	// grace lets a controller retry. A new load balancer, for example, is not ready at first.
	grace = 5 * time.Minute
	// forgotten is when a failure that was not repeated stops counting. Controllers retry at least every five minutes,
	// and kubelets every 15. Kubernetes may drop the event of a success if an object has had many.
	forgotten = 20 * time.Minute
)

// Read returns a problem for each object that one of the file's controllers has failed at for some minutes.
func Read(ctx context.Context, connect func() (*kube.Client, error), e *estate.Estate) ([]problem.Problem, error) {
	api, err := connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	readers := map[string][]reader{
		estate.CloudControllerName:     {balancers.read},
		estate.StorageName:             {newVolumes.read, largerVolumes.read, oldVolumes.read},
		estate.KubeletCertificatesName: {readCertificateRequests},
	}
	var chosen []reader
	for _, p := range e.Profiles() {
		chosen = append(chosen, readers[p.Name]...)
	}

	found := make([][]problem.Problem, len(chosen))
	var calls errgroup.Group
	for i, read := range chosen {
		calls.Go(func() (err error) {
			found[i], err = read(ctx, api)
			return err
		})
	}

	err = calls.Wait() // if one reader fails, the problems that the others found still count
	return slices.Concat(found...), err
}

type reader func(context.Context, *kube.Client) ([]problem.Problem, error)

// attempts records a controller's failures and its last success for one object.
type attempts struct {
	failures  []failure
	succeeded time.Time
}

// failure is one error, which may have been repeated.
type failure struct {
	first, last time.Time
	reason      string
}

// lastingReason returns the newest error if the controller has kept failing for some time, and otherwise "".
func (a attempts) lastingReason(now time.Time) string {
	var newest failure
	since := now
	for _, f := range a.failures {
		if f.last.After(a.succeeded) && f.first.Before(since) {
			since = f.first
		}
		if f.last.After(newest.last) {
			newest = f
		}
	}

	failingFor := min(now.Sub(since), now.Sub(a.succeeded))
	if failingFor < grace || now.Sub(newest.last) > forgotten {
		return ""
	}
	return fmt.Sprintf("%.400s", strings.Join(strings.Fields(newest.reason), " "))
}
