package operation

import (
	"context"
	"errors"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/preflight"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/talos/diagnosis"
)

// risks says, by the size of the control plane, what is at risk while one of its nodes waits for stock.
var risks = map[int]string{
	1: "until then, the Kubernetes API is down",
	3: "until then, etcd survives the loss of no other control plane node",
}

// explainingShortages adds what the cloud's layer does not know: the risk of a wait for stock, and the types that
// could end it.
func explainingShortages(v *session.Survey, cloud run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		pool, _, _ := v.Estate.ParseName(a.Step.Node)
		if risk := risks[v.Estate.ControlPlane.Count]; risk != "" && pool == estate.ControlPlanePool && v.Etcd.Works() {
			ctx = api.AtRisk(ctx, risk)
		}

		seen, err := cloud.Apply(ctx, a, known)
		failure, explained := errors.AsType[*outcome.Error](err)
		if short, is := errors.AsType[*api.ShortageError](err); is && explained {
			failure.Do = failure.Do.And(preflight.Substitutes(ctx, v.Cloud, short.Type, short.Zone))
		}
		return seen, err
	}
}

// brokenNodes are those that were seen not to work. A node that could not be asked is not one of them.
func brokenNodes(v *session.Survey) (names []string) {
	if v.Cluster == nil || v.NoAccess != nil || v.Shut != nil || v.WithoutTalos() {
		return nil
	}

	members := slices.Concat(v.Etcd.In(diagnosis.Stopped, diagnosis.Empty), v.Etcd.Corrupt())
	for _, n := range v.Estate.Nodes() {
		vitals := v.Cluster.Vitals(n.Name)
		works := vitals.Answers && (vitals.Node == nil || kube.NodeOf(*vitals.Node).Ready)
		works = works || slices.Contains(v.Etcd.In(diagnosis.Voting), n.Name) // its vote is lost with its server
		if !works || (v.Etcd.Unread == "" && slices.Contains(members, n.Name)) {
			names = append(names, n.Name)
		}
	}
	return names
}
