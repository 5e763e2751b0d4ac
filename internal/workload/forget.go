package workload

import (
	"context"
	"fmt"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Forget deletes the Kubernetes node of a deleted machine. It waits until no kubelet reports for
// it: otherwise there is a machine somewhere.
func (dr *Drainer) Forget(ctx context.Context, node string, gone bool, say func(text string)) error {
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()

	err = dr.forget(ctx, api, node, gone, say)
	if _, late := dr.movesLate.Load(node); late && err == nil {
		return dr.awaitScheduler(ctx, api)
	}
	return err
}

func (dr *Drainer) forget(ctx context.Context, api *kube.Client, node string, gone bool, say func(text string)) error {
	var why string
	return dr.Limits.Until(ctx, dr.Limits.Silence, func(ctx context.Context) (bool, error) {
		k, there, err := kube.ReadNode(ctx, api, node)
		if there && k.Ready && !gone {
			why = "its kubelet may still be running, on a server without the estate's tags"
			say("waiting until Kubernetes notices that its server is gone")
			return false, nil
		}
		if err == nil {
			err = dr.RetainVolumes(ctx, api, node)
		}
		if there && err == nil {
			err = api.Delete(ctx, kube.Nodes.Named(node))
		}
		if err == nil {
			collect(ctx, api, node)
			return true, nil
		}
		if ctx.Err() == nil {
			why = err.Error()
			say(why)
		}
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("the Kubernetes node %s was not deleted within %s", node, after), why,
			advice.Sayf("look at it with `%s`, then %s", advice.Kubectl("describe", "node", node), dr.again()))
	})
}

// collect deletes the pods that a deleted node still has, so that their controllers start others. Kubernetes
// does the same a minute later, so a failure costs only time.
func collect(ctx context.Context, api *kube.Client, node string) {
	pods, _ := podsOn(ctx, api, node)
	for _, p := range pods {
		if !p.stays() || p.controller() == "DaemonSet" { // a DaemonSet counts the node until that pod is gone
			_ = api.DeletePodNow(ctx, p.Namespace, p.Name, p.UID)
		}
	}
}
