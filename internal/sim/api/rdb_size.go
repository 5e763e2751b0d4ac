package api

import (
	"cmp"
	"slices"
)

// rdbSizer gives the bytes of a logical database.
type rdbSizer func(rdbDatabase) int64

// emptySize is the recorded size of a database without tables.
func (d rdbDatabase) emptySize() int64 {
	if d.Used {
		return 7763635
	}
	return 7739059
}

// withRDBSizes answers a call after it has asked the engine of an instance. Without an engine, all databases are empty.
func (c *call) withRDBSizes(id string, finish func(*call, rdbSizer) (any, error)) {
	var sizes map[string]int64
	engines := c.region.effects.databases
	c.unlocked = func() { sizes = engines.Sizes(id) }
	c.finish = func(c *call) (any, error) {
		return finish(c, func(d rdbDatabase) int64 { return cmp.Or(sizes[d.Name], d.emptySize()) })
	}
}

// getRDBMetrics knows only the present use of the disk. No recording has it; the form is what public exporters read.
func getRDBMetrics(c *call) (any, error) {
	const metric = "disk_usage_percent"
	i, err := c.runningRDB()
	if err != nil || !oneOf(metric, c.values("metric_name")) {
		return doc{"timeseries": []doc{}}, err
	}
	databases := slices.Clone(i.Databases)
	volume := float64(i.Volume.Size)
	c.withRDBSizes(i.ID, func(_ *call, size rdbSizer) (any, error) {
		var used int64
		for _, d := range databases {
			used += size(d)
		}
		points := [][]any{{stamp(now()), min(100, 100*float64(used)/volume)}}
		return doc{"timeseries": []doc{{"name": metric, "points": points, "metadata": doc{"node": "main"}}}}, nil
	})
	return nil, nil
}
