package sim

import (
	"net/http"
	"path/filepath"

	"bastide/internal/sim/api"
	"bastide/internal/sim/charts"
	"bastide/internal/sim/fault"
)

// ChartsVariable names the environment variable that sends all downloads of charts here.
const ChartsVariable = "BASTIDE_CHARTS_URL"

// serveCharts starts all repositories of Helm charts on one port.
func (r *Region) serveCharts(o Options, region *api.Region) (err error) {
	folders := []string{filepath.Join(o.Dir, "charts")}
	if o.Charts != "" {
		folders = append(folders, o.Charts)
	}
	r.Access.Charts, err = r.serveBeside(o,
		&charts.Server{Folders: folders, Watch: chartCalls{region}, Region: r.Access.URL})
	return err
}

// chartCalls connects the repositories with the region's fault script and request log.
type chartCalls struct{ *api.Region }

func (c chartCalls) Begin(r *http.Request) func(int, *fault.HTTP) {
	end := c.Outside("charts", r.URL.Path, "", r)
	return func(status int, f *fault.HTTP) { end(status, nil, f, "", "") }
}
