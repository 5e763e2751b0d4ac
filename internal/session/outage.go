package session

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
)

// outageAfter is how long a reading can take before bastide checks which zones answer. It also limits that check.
const outageAfter = 10 * time.Second

// inventory reads the estate. If a zone does not answer, it continues without that zone where this is safe, and
// otherwise says what the user can do. A run that holds the lock waits as long as for any other failure.
func (s *Session) inventory(ctx context.Context, cloud *scaleway.Cloud, r Request) (*scaleway.Inventory, error) {
	cloud = scaleway.Within(cloud, r.scope(s.Estate))
	read := (*scaleway.Cloud).Inventory
	if r.Created {
		read = (*scaleway.Cloud).WholeInventory
	}
	if s.Held() != nil {
		return read(cloud, ctx)
	}

	reading, stop := context.WithCancel(ctx)
	defer stop()

	found := make(chan scaleway.Outage, 1)
	timer := time.AfterFunc(outageAfter, func() {
		if o := scaleway.FindOutage(reading, cloud, outageAfter); len(o.Zones) > 0 {
			found <- o
			stop()
		}
	})
	defer timer.Stop()

	inv, err := read(cloud, reading)
	if err == nil || len(found) == 0 {
		return inv, err
	}

	o := <-found
	if slices.Contains(o.Zones, s.Estate.Home()) {
		return nil, outageError(s.Estate, o)
	}
	if former, _ := s.Memory.Home(); slices.Contains(o.Zones, former) {
		if err := scaleway.RefuseSecondHome(ctx, cloud, former); err != nil {
			return nil, err
		}
		return nil, outageError(s.Estate, o)
	}

	hasNodes := slices.ContainsFunc(s.Estate.NodeZones(), func(zone string) bool { return slices.Contains(o.Zones, zone) })
	isStatus := r.Created && r.Checks
	canSkip := r.Purpose == ForAddresses || (isStatus && !hasNodes)
	if !canSkip {
		return nil, outageError(s.Estate, o)
	}

	s.Warn([]string{"warning: " + strings.Join(o.Zones, ", ") + " does not answer, so what it has is left out"})
	return read(cloud.Skipping(o.Zones), ctx)
}

func outageError(e *estate.Estate, o scaleway.Outage) error {
	const why = "other parts of Scaleway answer; its servers may still run, so only you can declare it lost"
	zones := strings.Join(o.Zones, ", ")
	what := "the zone " + zones + " does not answer"
	if o.Region {
		what = "the region " + e.Scaleway.Region + " does not answer"
	}

	var do advice.Advice
	switch {
	case !slices.Contains(o.Zones, e.Home()):
		lost := strings.Join(slices.Concat(e.Scaleway.LostZones, o.Zones), ", ")
		do = advice.Sayf("wait for it, or leave it: take it out of the zones of controlPlane and the pools, write "+
			"lostZones: [%s] under scaleway, and run `%s`", lost, advice.Up())
	case e.Store.Replica == nil:
		do = advice.Say(fmt.Sprintf("wait for it: the estate cannot leave %s, and a rebuild needs store.replica", e.Home()))
	default:
		do = advice.Sayf("wait for it, or rebuild the estate: write another region, its zones and a new store.bucket into "+
			"the file, create API keys there with the script of `%s`, and run `%s`", advice.Bastide("iam", advice.Env),
			advice.Bastide("restore", advice.Env, "--rebuild", e.BucketName()))
	}

	return outcome.CannotTell(what, why, do)
}
