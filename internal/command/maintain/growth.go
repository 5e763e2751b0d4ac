package maintain

import (
	"context"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/command/maintain/round"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// forNewNode is how long an autoscaler that runs may take to add a node.
const forNewNode = 20 * time.Minute

// growth reports pods that wait for room while a pool could grow. The pod in the cluster runs no autoscaler, and cannot
// know whether another machine does.
func growth(ctx context.Context, r *round.Round) error {
	v := r.Status.Survey
	if !r.May.InCluster || len(v.Estate.Extras) >= len(r.Estate.ExtraNodes()) {
		return nil
	}
	if len(r.Status.Kubernetes) == 0 { // status says why
		r.Unsure()
		return nil
	}
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	pods, err := api.List[core.Pod](ctx, kube.WithFields("spec.nodeName="))
	if i := slices.IndexFunc(pods, func(p core.Pod) bool { return lacksRoom(p, r.Now) }); i >= 0 {
		r.Report(problem.Problem{Cause: problem.GrowthDue, Subject: "the pools",
			What:   "the pod " + pods[i].Namespace + "/" + pods[i].Name + " waits for room, and no autoscaler has added a node",
			Advice: advice.Sayf("run `%s` on an admin's machine", advice.Bastide("autoscale", advice.Env))})
	}
	return err
}

func lacksRoom(p core.Pod, now time.Time) bool {
	return slices.ContainsFunc(p.Status.Conditions, func(c core.PodCondition) bool {
		return c.Reason == core.PodReasonUnschedulable && now.Sub(c.LastTransitionTime.Time) > forNewNode &&
			(strings.Contains(c.Message, "Insufficient") || strings.Contains(c.Message, "Too many pods"))
	})
}
