package doctor

import (
	"context"
	"slices"

	"bastide/internal/command/status"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/etcd"
	"bastide/internal/ui"
)

const theControlPlane = "the control plane"

// clusterReport is what doctor has learnt of the cluster.
type clusterReport struct {
	first    []scaleway.Check // that of the control plane
	last     []scaleway.Check // the others
	warnings []ui.Examined
	used     scaleway.Used // what the cluster uses at Scaleway
}

// checkCluster runs the checks of the cluster. Without the secrets bundle or a way to the nodes, it returns them as not
// known.
func checkCluster(ctx context.Context, s *session.Session, v *session.Survey) clusterReport {
	v.Reader, _ = s.Credentials() // Connect and Attach report this error
	if !v.Inventory.HasServers() {
		return clusterReport{first: checkRemains(ctx, s, v)}
	}
	if err := s.Connect(ctx, v); err != nil {
		return unreached(v, err)
	}
	state, others := readControlPlane(ctx, v)
	if v.Shut != nil { // the door is closed, so a silent node may well be healthy
		return unreached(v, v.Shut)
	}
	all, unlisted := operation.Env{Session: s}.Snapshots(ctx)
	state.Snapshots = status.Snapshots(ctx, s, all, unlisted)
	state.Snapshots.File = v.LeftByDestroy()
	found := controlPlane(problem.Problem{})
	why := "Kubernetes does not tell the state of the cluster"
	if len(state.Nodes) > 0 {
		found = controlPlane(diagnosis.Of(state))
		why = "etcd has no leader"
	}
	found.Findings = append(found.Findings, others...)
	if !state.Has(diagnosis.Voting) && state.Unread == "" { // each question would only time out
		return unasked(v, found, why)
	}

	last, used := checkKubernetes(ctx, s, v)
	return clusterReport{first: []scaleway.Check{found}, last: last, used: used,
		warnings: nodeLoss(ctx, v.Cluster.Reach.Kubernetes, v.Estate)}
}

// unreached is the result of checkCluster for a cluster that could not be asked. Only the first check has the error.
func unreached(v *session.Survey, err error) clusterReport {
	return unasked(v, checkOf(controlPlaneName, nil, err), "the cluster could not be asked; see "+controlPlaneName)
}

// unasked is the result of checkCluster if only the check of the control plane has run.
func unasked(v *session.Survey, first scaleway.Check, why string) clusterReport {
	return clusterReport{first: []scaleway.Check{first}, last: notRun(v, why), used: scaleway.Used{Unasked: true},
		warnings: nodeLossNotRun(v.Estate, why)}
}

// readControlPlane asks etcd for its state. For a reader without access to Talos it asks Kubernetes instead, and also
// returns the problems that the state cannot express.
func readControlPlane(ctx context.Context, v *session.Survey) (diagnosis.State, []problem.Problem) {
	if !v.WithoutTalos() {
		health := v.Cluster.Etcd().Health(ctx, v.Cluster.Off(v.Live)...)
		return v.Cluster.ControlPlane(v.Live, v.Cluster.Etcd().CrossCheck(ctx, health)), nil
	}
	view := v.Cluster.LookInKubernetes(ctx, v.Live)
	finding := problem.Problem{Subject: theControlPlane, What: theControlPlane, Advice: status.AskAdmin}
	if len(view.ControlPlane.Nodes) == 0 {
		finding.Cause = problem.APIDown
		finding.Advice = status.AdviceWithoutAPI(v)
		finding.Why = status.APITrouble(view.Err)
		return view.ControlPlane, []problem.Problem{finding}
	}
	var found []problem.Problem
	for _, name := range view.ControlPlane.In(diagnosis.Voting) {
		if !slices.ContainsFunc(view.Kubernetes, func(k kube.Node) bool { return k.Name == name && k.Ready }) {
			finding.Cause = problem.NodeNotReady
			finding.Nodes = []string{name}
			finding.Why = name + " is not Ready in Kubernetes, although its server runs"
			found = append(found, finding)
		}
	}
	return view.ControlPlane, found
}

// checkRemains checks the control plane of an estate without servers. One that has no data anywhere is not
// created yet, or was destroyed: that is no finding.
func checkRemains(ctx context.Context, s *session.Session, v *session.Survey) []scaleway.Check {
	var state diagnosis.State
	if slices.ContainsFunc(v.Inventory.Items, func(it scaleway.Item) bool { return it.Kind == blueprint.KindVolume }) {
		if err := s.Attach(ctx, v); err != nil {
			return []scaleway.Check{{Name: controlPlaneName, Unread: err.Error()}}
		}
		state = v.Cluster.ControlPlane(v.Live, etcd.Health{})
	}
	all, err := operation.Env{Session: s}.Snapshots(ctx)
	state.Snapshots = status.Snapshots(ctx, s, all, err)
	state.Snapshots.File = v.LeftByDestroy()
	d := diagnosis.Of(state)
	if d.Cause != problem.NoClusterYet {
		return []scaleway.Check{controlPlane(d)}
	}
	c := controlPlane(problem.Problem{})
	if err != nil {
		c.Unread = err.Error()
	}
	return []scaleway.Check{c}
}

// controlPlane is the check for a diagnosis, which has no cause if all is well.
func controlPlane(d problem.Problem) scaleway.Check {
	c := scaleway.Check{Name: controlPlaneName}
	if d.Cause == problem.ReadingFailed {
		c.Unread = d.Why
	} else if d.Cause != problem.None {
		c.Findings = []problem.Problem{asFinding(theControlPlane, d)}
	}
	return c
}
