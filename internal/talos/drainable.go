package talos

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
	"bastide/internal/outcome/shell"
)

// Drainable refuses a run that will reboot these nodes in later plans, with all that would stop their drains. It
// only reads. what says what does not happen then.
func (c *Cluster) Drainable(ctx context.Context, nodes []estate.Node, what string) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	return c.drainable(ctx, api, nodes, what)
}

func (c *Cluster) drainable(ctx context.Context, api *kube.Client, nodes []estate.Node, what string) error {
	var found []string
	var unread error
	err := c.until(ctx, c.limits.Patience, func(ctx context.Context) error {
		found, unread = c.drainObstacles(ctx, api, nodes)
		if unread == nil {
			return errStop
		}
		return nil
	}, func(time.Duration) error {
		return outcome.CannotTell(what+": the pods and budgets could not be read", "", c.again()).Because(unread)
	})
	if err != nil || len(found) == 0 {
		return err
	}
	return outcome.Refuse(what+": a node that has to reboot could not be drained", strings.Join(found, "\n"), "correct this, then "+c.again())
}

// drainObstacles lists what would stop the drain of one of the nodes, each with its remedy.
func (c *Cluster) drainObstacles(ctx context.Context, api *kube.Client, nodes []estate.Node) ([]string, error) {
	var lines []string
	hosts := map[string]int{}
	for _, n := range nodes {
		k, _, err := readNode(ctx, api, n.Name)
		if err != nil {
			return nil, err
		}
		if !k.Ready || len(c.nodes) == 1 { // it reboots without a drain
			continue
		}
		hosts[n.Name] = c.hostsFor(n.Name)
		if n.Role == estate.RoleControlPlane && !k.Schedulable && !k.cordonedHere() {
			lines = append(lines, fmt.Sprintf("%s would not be rebooted, because %s cordoned it; run `bastide node uncordon %s %s`",
				n.Name, k.Cordoner(), c.path, shell.Word(n.Name)))
		}
	}
	if len(hosts) > 0 {
		state, err := c.readBudgets(ctx, api)
		if err != nil {
			return nil, err
		}
		for _, node := range slices.Sorted(maps.Keys(hosts)) {
			pods, err := podsOn(ctx, api, node)
			if err != nil {
				return nil, err
			}
			if alone, remedy := abandoned(pods, state.tenants); alone != "" {
				lines = append(lines, node+": "+alone+"; "+remedy)
			}
		}
		lines = append(lines, c.holdUps(state, hosts)...)
	}
	earlier := returning{c: c, api: api, say: func(string) {}, chosen: func(string) bool { return true }, reads: true}
	short, _, err := earlier.look(ctx)
	if err != nil {
		return nil, err
	}
	for _, why := range short {
		lines = append(lines, "since an earlier drain, "+why+"; repair it, or go on without it after "+forgetMoves)
	}
	for _, failed := range c.failedChecks(ctx, api) {
		lines = append(lines, "a health check fails: "+failed.String()+"; repair that, or remove it from healthChecks in the file")
	}
	return lines, nil
}
