package cli

import (
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// arrivals remembers what the plans of a run create, so that up can end with a way to try it.
type arrivals struct {
	cluster bool
	hosts   []string
	began   time.Time // when the first step started
}

// notePlan records the new cluster, and the hosts of a new edge.
func (n *arrivals) notePlan(e *estate.Estate, p plan.Plan) {
	for _, a := range p.Having(plan.Create) {
		n.cluster = n.cluster || a.Step.Kind == blueprint.KindEtcdBootstrap
		if a.Step.Kind == blueprint.KindAddOn && a.Step.Name == estate.EdgeName && e != nil {
			n.noteHosts(e.Edge.NamedHosts())
		}
	}
}

func (n *arrivals) noteHosts(hosts []estate.EdgeHost) {
	for _, h := range hosts {
		if url := "https://" + h.Name; !slices.Contains(n.hosts, url) {
			n.hosts = append(n.hosts, url)
		}
	}
}

func (n *arrivals) noteStart(now time.Time) {
	if n.began.IsZero() {
		n.began = now
	}
}

// mostHostsToTry keeps the last line short.
const mostHostsToTry = 3

// closing returns the last line of a run that created a cluster or an edge. It is empty after other runs.
func (n *arrivals) closing(now time.Time) string {
	var steps []string
	if n.cluster {
		steps = append(steps, "run `"+advice.Kubectl("get", "nodes").String()+"`")
	}
	if len(n.hosts) > 0 {
		steps = append(steps, "open "+strings.Join(n.hosts[:min(len(n.hosts), mostHostsToTry)], " or "))
	}

	if len(steps) == 0 || n.began.IsZero() {
		return ""
	}
	return "that took " + now.Sub(n.began).Round(time.Second).String() + "; next, " + strings.Join(steps, ", or ")
}
