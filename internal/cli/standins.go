package cli

import (
	"context"
	"os"
	"strings"

	"bastide/internal/addons"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
	"bastide/internal/rehearsal"
	"bastide/internal/ui"
)

// offerCharts gives the region the charts of an estate. It returns what stand-ins will replace.
func (a *app) offerCharts(ctx context.Context, stage *rehearsal.Stage, e *estate.Estate, f rehearseFlags) ([]ui.NotRehearsed, error) {
	builtIn := addons.BuiltIn(e)
	if f.realCharts {
		builtIn = nil
	}
	var needs []rehearsal.Need
	for _, c := range addons.Remote(e) {
		needs = append(needs, rehearsal.Need{Chart: c, AddOn: builtIn[c]})
	}
	o := source.Options{LookupEnv: os.LookupEnv, UserAgent: "bastide/" + Version, Notice: a.ui.Notice, Offline: f.offline}
	standIns, err := stage.Offer(ctx, o, e, needs, a.getenv)
	if err != nil {
		return nil, err
	}
	var out []ui.NotRehearsed
	for _, s := range standIns {
		out = append(out, ui.NotRehearsed{AddOn: s.AddOn, What: s.String(), Why: s.Why,
			Do: "run `bastide render addons " + shell.Path(e.Dir) + "` where you can reach " + publisher(s.Chart) + " or a mirror in " + source.Variable +
				"; bring addons.lock and .charts here, then rehearse again"})
	}
	if len(out) > 0 {
		a.ui.Notice("going on with " + standInsFor(out) + "; a stand-in checks neither the version nor your values, and --real-charts would refuse it")
	}
	return out, nil
}

// publisher is the host that has a chart.
func publisher(c source.Chart) string {
	_, address, _ := strings.Cut(c.Repository, "://")
	host, _, _ := strings.Cut(address, "/")
	return host
}

func standInsFor(all []ui.NotRehearsed) string {
	var names []string
	for _, n := range all {
		names = append(names, n.AddOn)
	}
	if len(names) == 1 {
		return "a stand-in for " + names[0]
	}
	return "stand-ins for " + strings.Join(names, ", ")
}
