package lossreport

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

// terminatingClaim was deleted, and exists only until its pod ends.
type terminatingClaim struct {
	reclaim.Binding
	pod   string
	waits bool // addons.storage.keepDeleted will keep its volume
}

// findTerminating lists the pods only of namespaces with a deleted claim. A claim that goes together with its pods is
// no problem, and neither is one that a restore is replacing.
func findTerminating(ctx context.Context, v *session.Survey, f Facts) (all []terminatingClaim, _ error) {
	deleted := slices.DeleteFunc(reclaim.Bind(f.Cluster.Claims, f.Cluster.Volumes), func(b reclaim.Binding) bool {
		return !b.Terminating() || f.Restores.ReplacesClaim(b.Claim.Namespace, b.Claim.Name)
	})
	if len(deleted) == 0 {
		return nil, nil
	}

	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	applied, _ := reclaim.ReadSettings(ctx, api) // in doubt, the user saves the volume
	podsIn := map[string][]core.Pod{}
	for _, b := range deleted {
		pods, listed := podsIn[b.Claim.Namespace]
		if !listed {
			if pods, err = api.List[core.Pod](ctx, kube.In(b.Claim.Namespace)); err != nil {
				return all, err
			}
			podsIn[b.Claim.Namespace] = pods
		}

		if i := slices.IndexFunc(pods, func(p core.Pod) bool { return b.MountedBy(p) && usesClaim(p) }); i >= 0 {
			all = append(all, terminatingClaim{b, pods[i].Name, applied.KeepsWaiting(b)})
		}
	}
	return all, nil
}

// usesClaim reports whether a pod runs, or ends only because its node is dead or drained.
func usesClaim(p core.Pod) bool {
	disrupted := slices.ContainsFunc(p.Status.Conditions, func(c core.PodCondition) bool {
		return c.Type == core.DisruptionTarget && c.Status == core.ConditionTrue
	})
	return p.Spec.NodeName != "" && (disrupted || (p.DeletionTimestamp == nil && !kube.Finished(p)))
}

func (c terminatingClaim) problem() problem.Problem {
	subject := loss.Subject{Namespace: c.Claim.Namespace, Name: c.Claim.Name}.String()
	p := problem.Problem{Cause: problem.ClaimTerminating, Subject: subject, What: subject + " is being deleted",
		Why:    "it will disappear when the pod " + c.pod + " ends; its volume is retained",
		Advice: advice.Run(c.RestoreCommand(), "creates the claim again with the same volume, and restarts its pods")}

	if c.waits {
		p.Why = "it will disappear when the pod " + c.pod + " ends; addons.storage.keepDeleted then keeps its volume"
		if c.Volume.DeletionTimestamp != nil {
			p.Advice = advice.Sayf("end the pod with `%s`, and then run `%s`",
				advice.Kubectl("delete", "pod", "--namespace", c.Claim.Namespace, c.pod), c.RestoreCommand())
		}
		return p
	}

	if c.Volume.DeletionTimestamp != nil { // nothing can take that back
		p.What += " together with its PersistentVolume"
		p.Advice = advice.Sayf("keep that object with `%s`, because you have to create it and the claim again after the "+
			"pod has ended; or stop the writes, run `%s`, delete the pod, and restore that point",
			advice.Kubectl("get", "persistentvolume", c.Volume.Name, "--output", "yaml"),
			advice.Bastide("backup", "create", advice.Env))
	}
	if !reclaim.Retains(&c.Volume) {
		p.Why = "its volume is deleted as soon as the pod " + c.pod + " ends"
		p.Advice = advice.Sayf("save the volume now with `%s`; then %s", c.RetainCommand(), p.Advice)
	}
	return p
}
