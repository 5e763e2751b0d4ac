package e2e

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/test/e2e/observer"
)

// observers has that of each region, by its folder.
var observers sync.Map

// observed runs a program. If that is an up for a running cluster, the script fails for each effect that its plan has
// not announced. A script that changes the cluster meanwhile sets UNOBSERVED to the reason.
func observed(ts *testscript.TestScript, args []string) error {
	dir := ts.Getenv("REGION_DIR")
	isUp := len(args) > 1 && args[0] == "bastide" && args[1] == "up"
	// Other formats have no summary to read.
	isText := !slices.ContainsFunc(args, func(arg string) bool { return arg == "--output" || arg == "-o" || arg == "--quiet" })
	if !isUp || !isText || dir == "" || ts.Getenv("UNOBSERVED") != "" || nodes() == "real" {
		return ts.Exec(args[0], args[1:]...)
	}

	stored, _ := observers.LoadOrStore(dir, &observer.Observer{Region: dir})
	o, _ := stored.(*observer.Observer)
	o.URL = ts.Getenv("SCW_API_URL")
	ctx := context.Background()
	unread := o.Begin(ctx)
	failure := ts.Exec(args[0], args[1:]...)

	effects, unannounced, err := o.End(ctx, ts.ReadFile("stdout")+ts.ReadFile("stderr"))
	switch err = errors.Join(unread, err); {
	case errors.Is(err, observer.ErrNoCluster), errors.Is(err, observer.ErrDisturbed):
		ts.Logf("observer: not judged: %v", err)
	case err != nil:
		ts.Fatalf("observer: %v", err)
	case len(unannounced) > 0:
		ts.Fatalf("observer: the plan has not announced that %q", unannounced)
	default:
		ts.Logf("observer: judged, with the effects %q", effects)
	}
	return failure
}
