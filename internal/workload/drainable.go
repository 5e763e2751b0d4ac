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
	"bastide/internal/outcome/advice"
)

// Drainable is for a run that will reboot these nodes in later plans. It refuses if anything would stop one of their
// drains, and lists all of that. It only reads. what begins the refusal, and says what does not happen.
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
	err := dr.Limits.Until(ctx, dr.Limits.Patience, func(ctx context.Context) (bool, error) {
		found, unread = dr.drainObstacles(ctx, api, nodes)
		if unread == nil {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error {
		return outcome.CannotTell(what+": the pods and budgets could not be read", "", dr.again()).Because(unread)
	})
	if err != nil || len(found) == 0 {
		return err
	}
	return outcome.Refuse(what+": a node that has to reboot could not be drained", strings.Join(found, "\n"),
		advice.Sayf("correct this, then %s", dr.again()))
}

// drainObstacles lists what would stop the drain of one of the nodes, each with its remedy.
func (dr *Drainer) drainObstacles(ctx context.Context, api *kube.Client, nodes []estate.Node) ([]string, error) {
	var lines []string
	candidates := map[string]int{} // for each node that is drained, how many nodes could have its pods
	for _, n := range nodes {
		k, _, err := kube.ReadNode(ctx, api, n.Name)
		if err != nil {
			return nil, err
		}
		if !k.Ready || len(dr.Nodes) == 1 { // it reboots without a drain
			continue
		}
		candidates[n.Name] = dr.candidatesFor(n.Name)
		if n.Role == estate.RoleControlPlane && !k.Schedulable && !k.CordonedHere() {
			lines = append(lines, fmt.Sprintf("%s would not be rebooted, because %s cordoned it; run `%s`",
				n.Name, Cordoner(k), uncordonCommand(n.Name)))
		}
	}
	if len(candidates) > 0 {
		state, err := dr.readBudgets(ctx, api)
		if err != nil {
			return nil, err
		}
		for _, node := range slices.Sorted(maps.Keys(candidates)) {
			pods, err := podsOn(ctx, api, node)
			if err != nil {
				return nil, err
			}
			if alone, remedy := abandoned(pods, state.tenants); alone != "" {
				lines = append(lines, node+": "+alone+"; "+remedy.Text)
			}
		}
		lines = append(lines, dr.blockingBudgets(state, candidates)...)
	}
	earlier := workloadWait{drainer: dr, api: api, say: func(string) {}, awaited: func(string) bool {
		return true
	}, readOnly: true}
	missing, err := earlier.look(ctx)
	if err != nil {
		return nil, err
	}
	for _, why := range missing.own {
		lines = append(lines,
			fmt.Sprintf("since an earlier drain, %s; repair it, or go on without it after `%s`", why, forgetNotes))
	}
	for _, failed := range dr.failedChecks(ctx, api) {
		lines = append(lines,
			"a health check fails: "+failed.String()+"; repair that, or remove it from healthChecks in the file")
	}
	return lines, nil
}
