package repair

import (
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// A server flaps from its third reboot in a week, until it has needed none for a week.
const (
	flapReboots = 3
	flapPeriod  = 7 * 24 * time.Hour
)

// Reboots count how often maintain has rebooted one server.
type Reboots struct {
	Server   string      `json:"server"`
	Last     []time.Time `json:"last"` // at most flapReboots, the newest last
	Flapping bool        `json:"flapping,omitempty"`
}

// reboots also counts the one reboot in a record of a version that did not count them.
func (r Record) reboots() Reboots {
	if len(r.Reboots.Last) == 0 && r.Reboot.Done {
		return Reboots{}.add(r.Reboot.Server, r.Reboot.At)
	}
	return r.Reboots
}

func (r Reboots) add(server string, at time.Time) Reboots {
	next := Reboots{Server: server}
	if r.Server == server {
		next.Last = slices.DeleteFunc(slices.Clone(r.Last), func(t time.Time) bool { return at.Sub(t) >= flapPeriod })
	}
	next.Last = append(next.Last, at)
	next.Last = next.Last[max(len(next.Last)-flapReboots, 0):]
	next.Flapping = len(next.Last) == flapReboots || r.flaps(server, at)
	return next
}

func (r Reboots) flaps(server string, now time.Time) bool {
	return r.Flapping && r.Server == server && len(r.Last) > 0 && now.Sub(r.Last[len(r.Last)-1]) < flapPeriod
}

// Review reads the records, also in a healthy estate. It notes which missing workers are back, and reports those that
// die again and again. Each reboot helps, so their other alerts end.
func Review(ctx context.Context, r *round.Round) error {
	v := r.Status.Survey
	if r.May.Repair == nil || !v.Inventory.HasServers() {
		return nil
	}
	if k := r.Seen.Kubernetes; k == nil || !k.Reachable { // status says why
		r.Unsure()
		return nil
	}
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	records, err := readRecords(ctx, api)
	if err != nil && r.Excuse.Any() { // the other run may be restarting the API server
		r.Unsure()
		return ctx.Err()
	}
	for _, n := range v.Estate.Nodes() {
		if reboots := records[n.Name].Reboots; reboots.flaps(serverOf(v, n.Name).CloudID, r.Now) {
			r.Report(flapping(n.Name, reboots))
		}
	}
	return errors.Join(err, noteReturns(ctx, r, records))
}

// flapping has a subject of its own. With the node's, it would keep the node's other alerts from ending.
func flapping(node string, r Reboots) problem.Problem {
	last := outcome.Time(r.Last[len(r.Last)-1])
	return problem.Problem{Cause: problem.RepairFlapping, Subject: "the reboots of " + node, Nodes: []string{node},
		What: node + " keeps dying: maintain has rebooted it three times within a week, last on " + last,
		Advice: advice.Sayf("find the cause, or give it another server with `%s`; "+
			"this problem also ends after a week without a reboot", replaceCommand(node))}
}
