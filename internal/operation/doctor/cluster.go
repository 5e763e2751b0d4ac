package doctor

import (
	"context"
	"path"
	"slices"

	"bastide/internal/addons"
	"bastide/internal/operation"
	"bastide/internal/operation/status"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
)

// checkCluster returns the check of the control plane, the other checks of the cluster, and what it uses at Scaleway.
// Without the secrets bundle or a way to the nodes, it prints a notice and skips them.
func checkCluster(ctx context.Context, s *session.Session, v *session.Survey) (first, last []scaleway.Check, used scaleway.Used) {
	v.Reader, _ = s.Credentials() // to open the bundle gives the same error
	if !v.Inventory.HasServers() {
		return checkRemains(ctx, s, v), nil, used
	}
	if err := s.Connect(ctx, v); err != nil {
		s.Notice("could not check the cluster: " + err.Error())
		return nil, nil, scaleway.Used{Unasked: true}
	}
	state, others := readControlPlane(ctx, s, v)
	if v.Shut != nil { // then a silent node means nothing
		s.Notice("could not check the cluster: " + v.Shut.Error())
		return nil, nil, scaleway.Used{Unasked: true}
	}
	all, unlisted := operation.Env{Session: s}.Snapshots(ctx)
	state.Snapshots = status.Snapshots(ctx, s, all, unlisted)
	found := controlPlane(problem.Problem{})
	why := "it does not tell the state of the cluster"
	if len(state.Nodes) > 0 {
		found = controlPlane(diagnosis.Of(state))
		why = "etcd has no leader"
	}
	found.Findings = append(found.Findings, others...)
	first = []scaleway.Check{found}
	if !state.Has(diagnosis.Voting) { // each question would only time out
		s.Notice("could not check Kubernetes, because " + why)
		return first, nil, scaleway.Used{Unasked: true}
	}
	last = append(checkKubernetes(ctx, s, v), checkEdge(ctx, s, v)...)
	last = append(last, checkTenants(ctx, s, v))
	uses, err := status.Uses(ctx, v.Cluster)
	if err != nil {
		s.Notice("could not ask the cluster which load balancers and volumes it uses: " + err.Error())
		return first, last, scaleway.Used{Unasked: true}
	}
	for _, u := range uses {
		used.Names = slices.Concat(used.Names, []string{path.Base(u.Handle), u.Fixed}, u.Addresses, u.Reserved, u.Private)
	}
	return first, append(last, deletedResources(ctx, s, v, uses)), used
}

// readControlPlane asks etcd. A reader without Talos asks Kubernetes, and gets as findings what no diagnosis covers.
func readControlPlane(ctx context.Context, s *session.Session, v *session.Survey) (diagnosis.State, []scaleway.Finding) {
	if !v.WithoutTalos() {
		return v.Cluster.ControlPlane(v.Live, v.Cluster.EtcdHealth(ctx, v.Cluster.Off(v.Live)...)), nil
	}
	view := v.Cluster.LookInKubernetes(ctx, v.Live)
	finding := scaleway.Finding{What: "the control plane", Fix: status.AskAdmin.Text}
	if len(view.ControlPlane.Nodes) == 0 {
		finding.Why = status.APITrouble(view.Err)
		return view.ControlPlane, []scaleway.Finding{finding}
	}
	var found []scaleway.Finding
	for _, name := range view.ControlPlane.In(diagnosis.Voting) {
		if !slices.ContainsFunc(view.Kubernetes, func(k talos.KubernetesNode) bool { return k.Name == name && k.Ready }) {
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
			s.Notice("could not check the control plane: " + err.Error())
			return nil
		}
		state = v.Cluster.ControlPlane(v.Live, talos.EtcdHealth{})
	}
	all, err := operation.Env{Session: s}.Snapshots(ctx)
	state.Snapshots = status.Snapshots(ctx, s, all, err)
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

func controlPlane(d problem.Problem) scaleway.Check {
	c := scaleway.Check{Name: "control-plane"}
	if d.Cause != problem.None {
		c.Findings = []scaleway.Finding{{What: "the control plane", Why: d.What, Fix: d.Advice.Text}}
	}
	return c
}

func deletedResources(ctx context.Context, s *session.Session, v *session.Survey, uses []addons.Use) scaleway.Check {
	c := scaleway.Check{Name: "deleted-resources"}
	found, err := status.Deleted(ctx, v, uses)
	if err != nil {
		c.Unread = err.Error()
		return c
	}
	for _, p := range found {
		c.Findings = append(c.Findings, scaleway.Finding{What: p.Subject, Why: p.Text(), Fix: p.Advice.Text})
	}
	return c
}
