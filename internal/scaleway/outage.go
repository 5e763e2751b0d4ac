package scaleway

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"
)

// Outage is a part of Scaleway that does not answer, while another one does.
type Outage struct {
	Zones  []string
	Region bool // all its zones
}

// FindOutage asks two products in each zone of the region, and in one zone of each other region. A zone is out if both
// fail for the whole time, while another zone answers in a fifth of it. So a slow line is no outage.
func FindOutage(ctx context.Context, c *Cloud, limit time.Duration) (o Outage) {
	own := c.all()
	zones := slices.Clone(own)
	for _, region := range scw.AllRegions {
		if first := string(region) + "-1"; region != c.Region && estate.KnownZone(first) {
			zones = append(zones, scw.Zone(first))
		}
	}
	took := make([]time.Duration, len(zones))
	var all sync.WaitGroup
	for i, zone := range zones {
		all.Go(func() { took[i] = firstAnswer(ctx, c.in(zone), limit) })
	}
	all.Wait()
	if ctx.Err() != nil || slices.Min(took) > limit/5 {
		return o
	}
	for i, zone := range own {
		if took[i] >= limit {
			o.Zones = append(o.Zones, string(zone))
		}
	}
	o.Region = len(o.Zones) == len(own)
	return o
}

// firstAnswer is how long a zone takes to list its servers or its volumes, at most limit. A refusal is an answer.
func firstAnswer(ctx context.Context, c *Cloud, limit time.Duration) time.Duration {
	begun := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	results := make(chan error, 2)
	go func() { results <- errOf(c.resources().ListServers(ctx, c.markTags())) }()
	go func() { results <- errOf(c.resources().ListVolumes(ctx, c.markTags())) }()
	for range cap(results) {
		err := <-results
		status := api.StatusOf(err)
		refused := (status > 0 && status < http.StatusInternalServerError) || status == http.StatusNotImplemented
		if err == nil || refused || api.Forbidden(err) || api.NotFound(err) {
			return time.Since(begun)
		}
	}
	return limit
}

// Skipping is a view that leaves some zones out of its listings. Nothing may be planned from it if they have nodes.
func (c Cloud) Skipping(zones []string) *Cloud {
	c.skipped = zones
	return &c
}

func (c *Cloud) leavesOut(zone scw.Zone) bool {
	return c.estate.Lost(string(zone)) || slices.Contains(c.skipped, string(zone))
}
