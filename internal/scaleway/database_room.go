package scaleway

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ScratchDatabase begins the names of the databases in which bastide tries dumps.
const ScratchDatabase = "bastide_trial"

// IsScratch says that a database has that name, alone or with a number.
func IsScratch(name string) bool {
	number, numbered := strings.CutPrefix(name, ScratchDatabase+"_")
	return name == ScratchDatabase || (numbered && number != "" && strings.Trim(number, "0123456789") == "")
}

// Used is how many bytes of an instance's volume are taken. The metrics also count logs, and the list of databases is
// more recent, so the larger figure counts. known is false if neither is complete.
func (b DatabaseBackups) Used(ctx context.Context, on DatabaseInstance) (used int64, known bool) {
	known = true
	for _, size := range on.Sizes {
		used += size
		known = known && size > 0
	}
	metrics, err := b.Cloud.databases.GetInstanceMetrics(&rdb.GetInstanceMetricsRequest{Region: b.Cloud.Region,
		InstanceID: on.ID, MetricName: new("disk_usage_percent"), StartDate: new(time.Now().Add(-time.Hour))},
		scw.WithContext(ctx))
	if err != nil {
		return used, known
	}
	for _, node := range metrics.Timeseries {
		points := slices.DeleteFunc(node.Points, func(p *scw.TimeSeriesPoint) bool { return p == nil })
		if len(points) > 0 {
			last := slices.MaxFunc(points, func(a, b *scw.TimeSeriesPoint) int { return a.Timestamp.Compare(b.Timestamp) })
			used = max(used, int64(float64(last.Value)/100*float64(on.Size)))
			known = true
		}
	}
	return used, known
}
