package preflight

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// elsewherePatience is short, because a rebuild has to expect zones that never answer.
const elsewherePatience = 5 * time.Second

// site is a zone of a project, with what counts for quotas there.
type site struct {
	project, zone string
	existing      []scaleway.Counted
	unread        bool
	used          bool // the lost estate was there, so the zone is open to the account
}

// otherSites are the zones of the file's project that the file does not use.
func otherSites(e *estate.Estate) (all []site) {
	for _, z := range scw.AllZones {
		zone := string(z)
		exists := estate.KnownZone(zone) || zone == estate.RegionOf(zone)+"-1"
		if exists && !slices.Contains(e.NodeZones(), zone) {
			all = append(all, site{project: e.Scaleway.Project, zone: zone})
		}
	}
	return all
}

// readSites fills in all sites at the same time.
func (in Input) readSites(ctx context.Context, sites []site) {
	ctx, cancel := context.WithTimeout(ctx, elsewherePatience)
	defer cancel()
	var wg sync.WaitGroup
	for i := range sites {
		wg.Go(func() { sites[i].read(ctx, in) })
	}
	wg.Wait()
}

// read asks only for the products of the file, because the API key may have no others.
func (s *site) read(ctx context.Context, in Input) {
	type listing = func(context.Context) ([]scaleway.Counted, error)
	holder := scaleway.HolderAt(in.Cloud, s.project, s.zone)
	lists := []listing{holder.CountedServers, holder.CountedVolumes, holder.CountedSnapshots}
	if in.Estate.HasMetal() {
		lists = append(lists, holder.CountedMetal)
	}
	if in.Estate.Public() {
		lists = append(lists, holder.CountedAddresses)
	}
	held, err := api.Each(ctx, lists, func(ctx context.Context, list listing) ([]scaleway.Counted, error) {
		found, err := list(ctx)
		if api.Forbidden(err) && s.project == in.Cloud.Project && !s.used { // the zone is closed to the account
			return nil, nil
		}
		return found, err
	})
	s.unread = err != nil
	if err == nil {
		s.existing = slices.Concat(held...)
	}
}
