package workload

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/poll"
)

// Drainable refuses a run that will reboot these nodes in later plans, with all that would stop their drains. It
// only reads. what says what does not happen then.
func (dr *Drainer) Drainable(ctx context.Context, nodes []estate.Node, what string) error {
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	return dr.drainable(ctx, api, nodes, what)
}

func (dr *Drainer) drainable(ctx context.Context, api *kube.Client, nodes []estate.Node, what string) error {
	var found []string
	var unread error
	err := dr.Limits.Until(ctx, dr.Limits.Patience, func(ctx context.Context) error {
		found, unread = dr.drainObstacles(ctx, api, nodes)
		if unread == nil {
			return poll.ErrStop
		}
		return nil
	}, func(time.Duration) error {
		return outcome.CannotTell(what+": the pods and budgets could not be read", "", dr.again()).Because(unread)
	})
	if err != nil || len(found) == 0 {
		return err
	}
	return outcome.Refuse(what+": a node that has to reboot could not be drained", strings.Join(found, "\n"), "correct this, then "+dr.again())
}

// drainObstacles lists what would stop the drain of one of the nodes, each with its remedy.
func (dr *Drainer) drainObstacles(ctx context.Context, api *kube.Client, nodes []estate.Node) ([]string, error) {
	var lines []string
	hosts := map[string]int{}
	for _, n := range nodes {
		k, _, err := kube.ReadNode(ctx, api, n.Name)
		if err != nil {
			return nil, err
		}
		if !k.Ready || len(dr.Nodes) == 1 { // it reboots without a drain
			continue
		}
		hosts[n.Name] = dr.hostsFor(n.Name)
		if n.Role == estate.RoleControlPlane && !k.Schedulable && !k.CordonedHere() {
			lines = append(lines, fmt.Sprintf("%s would not be rebooted, because %s cordoned it; run `%s`",
				n.Name, Cordoner(k), uncordonCommand(n.Name)))
		}
	}
	if len(hosts) > 0 {
		state, err := dr.readBudgets(ctx, api)
		if err != nil {
			return nil, err
		}
		for _, node := range slices.Sorted(maps.Keys(hosts)) {
			pods, err := podsOn(ctx, api, node)
			if err != nil {
				return nil, err
			}
			if alone, remedy := abandoned(pods, state.tenants); alone != "" {
				lines = append(lines, node+": "+alone+"; "+remedy.Text)
			}
		}
		lines = append(lines, dr.holdUps(state, hosts)...)
	}
	earlier := returning{drainer: dr, api: api, say: func(string) {}, chosen: func(string) bool { return true }, reads: true}
	short, _, err := earlier.look(ctx)
	if err != nil {
		return nil, err
	}
	for _, why := range short {
		lines = append(lines, "since an earlier drain, "+why+"; repair it, or go on without it after "+forgetMoves)
	}
	for _, failed := range dr.failedChecks(ctx, api) {
		lines = append(lines, "a health check fails: "+failed.String()+"; repair that, or remove it from healthChecks in the file")
	}
	return lines, nil
}
