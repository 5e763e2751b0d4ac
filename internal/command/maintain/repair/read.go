package repair

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/vault"
	"bastide/internal/workload"
)

// read adds the Leases and the records to a survey. It fails if Kubernetes cannot tell which nodes are Ready.
func read(ctx context.Context, e operation.Env, v *session.Survey) (World, error) {
	w := World{May: *e.Estate.Maintenance.Repair}
	if err := cmp.Or(v.WrongCluster, v.Shut, e.Reachable(v)); err != nil {
		return w, errors.New("bastide cannot reach the nodes")
	}
	if _, sure := v.Cluster.Joined(""); !sure {
		return w, errors.New("the Kubernetes API does not answer")
	}
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return w, err
	}
	defer api.Close()
	heard, err := leases(ctx, api)
	if err != nil {
		return w, err
	}
	records, err := readRecords(ctx, api)
	if err != nil {
		return w, err
	}
	p := v.Plan()
	for _, of := range v.Estate.PossibleNodes() {
		record := records[of.Name]
		_, parts := v.Inventory.Node(of.Name)
		begun := !record.Replacement.At.IsZero() && !record.Replacement.Done
		if of.Extra && !slices.Contains(v.Estate.Extras, of.Name) && (!begun || !parts) {
			continue
		}
		n := nodeOf(v, p, of)
		n.Heard, n.Record = heard[n.Name], record
		if n.ControlPlane && n.Kubelet == Ready && !n.Heard.IsZero() && (w.Now.IsZero() || n.Heard.Before(w.Now)) {
			w.Now = n.Heard // the slowest of the clocks that may have timed an outage
		}
		w.Nodes = append(w.Nodes, n)
	}
	if w.Now.IsZero() {
		return w, errors.New("no control plane node is Ready")
	}
	if !slices.ContainsFunc(w.Nodes, func(n Node) bool { return (!n.ControlPlane && !n.works()) || w.unfinished(n) }) {
		return w, nil
	}
	if w.OtherFault = otherFault(v, p); w.OtherFault == "" {
		for _, c := range talos.Failed(e.Served(ctx, v)) {
			if c.Name != operation.PublicAPICheck {
				w.OtherFault = c.Node + ": " + c.Name + ": " + c.Have
			}
		}
	}
	err = errors.Join(w.addData(ctx, v.Cluster.LocalData), w.addStranded(ctx, api))
	return w, err
}

// addStranded reads the volumes of the worker that could be released.
func (w *World) addStranded(ctx context.Context, api *kube.Client) (err error) {
	if i := w.firstSick(); i >= 0 && w.releases() {
		w.Nodes[i].Stranded, err = workload.ReadStranded(ctx, api, w.Nodes[i].Name)
	}
	return err
}

// firstSick is the index of the first worker that does not work, and was not given up. With a second one, none is
// repaired.
func (w *World) firstSick() int {
	return slices.IndexFunc(w.Nodes, func(n Node) bool { return !n.ControlPlane && !n.works() && !n.givenUp() })
}

// addData reads the local data of the workers that could be replaced.
func (w *World) addData(ctx context.Context, localData func(context.Context, string) ([]string, error)) (err error) {
	sick := w.firstSick()
	for i, n := range w.Nodes {
		if (i == sick || n.offByRelease()) && w.May.Replace() > 0 && len(n.Parts) > 0 {
			if w.Nodes[i].Data, err = localData(ctx, n.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

// leases says when each kubelet was last heard.
func leases(ctx context.Context, api *kube.Client) (map[string]time.Time, error) {
	all, err := api.List[coordination.Lease](ctx, kube.In(core.NamespaceNodeLease))
	heard := map[string]time.Time{}
	for _, l := range all {
		if l.Spec.RenewTime != nil {
			heard[l.Name] = l.Spec.RenewTime.Time
		}
	}
	return heard, err
}

// networkKinds are the resources between the nodes, and between them and this machine.
var networkKinds = []blueprint.Kind{blueprint.KindVPC, blueprint.KindPrivateNetwork, blueprint.KindGatewayIP,
	blueprint.KindGateway, blueprint.KindGatewayNetwork,
	blueprint.KindSecurityGroup, blueprint.KindSecurityRules,
	blueprint.KindLoadBalancer, blueprint.KindLBAttachment, blueprint.KindLBBackend, blueprint.KindLBFrontend}

// otherFault names what else could silence a node, or keep Kubernetes from noting that it is back.
func otherFault(v *session.Survey, p plan.Plan) string {
	if d := diagnosis.Of(v.Etcd); d.Cause != problem.None {
		return d.What
	}
	if v.Stage != vault.Settled {
		return "the secrets of the cluster are being replaced"
	}
	return firstDifference(p, func(a plan.Action) bool {
		return slices.Contains(networkKinds, a.Step.Kind) && !v.OfPublicAPI(a.Step)
	})
}

// firstDifference describes the first of some steps that is not as the file says.
func firstDifference(p plan.Plan, chosen func(plan.Action) bool) string {
	for _, a := range p.Actions {
		if a.Op != plan.Keep && chosen(a) {
			return a.Step.ID + ": " + a.Reason
		}
	}
	return ""
}

func nodeOf(v *session.Survey, p plan.Plan, of estate.Node) Node {
	seen := v.Cluster.Vitals(of.Name)
	n := Node{Name: of.Name, Zone: of.Zone, ControlPlane: of.Role == estate.RoleControlPlane, Metal: of.Metal != nil,
		Frozen:  of.Frozen,
		Answers: seen.Answers, Emptied: seen.Emptied}
	for _, part := range v.Inventory.Whole(n.Name).Parts {
		n.Parts = append(n.Parts, part.CloudID)
	}
	server := serverOf(v, n.Name)
	product := "instance"
	if n.Metal {
		product = "baremetal"
	}
	handling := v.Inventory.Handling(server.CloudID)
	n.Server = server.CloudID
	n.Power = powerOf(v, n, server)
	n.Changed = handling.Changed
	n.Scratch = handling.Scratch
	n.Restart = advice.Command{"scw", product, "server", "reboot", server.CloudID, "zone=" + server.Zone}
	n.Group = v.Inventory.NICGroup(n.Name)
	n.Unplugged = firstDifference(p, func(a plan.Action) bool {
		return a.Step.Node == n.Name && slices.Contains([]blueprint.Kind{blueprint.KindPrivateNIC, blueprint.KindAddress,
			blueprint.KindPublicIP}, a.Step.Kind)
	})
	if seen.Node != nil {
		n.UID = string(seen.Node.UID)
		n.Kubelet, n.Since = kubeletOf(seen.Node)
		n.OutOfService = kube.OutOfService(seen.Node)
		n.Released = kube.Released(seen.Node)
	}
	switch {
	case seen.Unwanted:
		n.Handled = "the cluster autoscaler removes it"
	case seen.Cordoner != "" && !seen.Emptied:
		n.Handled = seen.Cordoner + " cordoned it"
	case n.OutOfService && !n.Released:
		n.Handled = "it has the taint " + core.TaintNodeOutOfService
	case handling.Rescue:
		n.Handled = "its server boots a rescue system"
	case handling.Protected && !n.Metal: // Elastic Metal is only rebooted, and its protection is against deletion
		n.Handled = "its server is protected at Scaleway"
	}
	if !n.ControlPlane {
		n.Differs = differs(v, p, of, n.works())
	}
	return n
}

// serverOf is empty for a node without a server.
func serverOf(v *session.Survey, node string) plan.Observed {
	step, _ := v.Graph.ServerOf(node)
	return v.Live.Steps[step.ID]
}

func powerOf(v *session.Survey, n Node, server plan.Observed) Power {
	power := v.Live.Steps[blueprint.ID(blueprint.KindPower, n.Name)]
	state, _ := power.Spec.(blueprint.Power)
	switch {
	case server.CloudID == "":
		return Gone
	case n.Metal && server.Settled, !n.Metal && power.Settled && state.State == "running":
		return Running
	case n.Metal && server.Status == "stopped", !n.Metal && power.Settled:
		return Off
	}
	return Changing
}

// neverReported is the reason that the controller manager gives if a kubelet registered its node, and nothing more.
const neverReported = "NodeStatusNeverUpdated"

func kubeletOf(node *core.Node) (Kubelet, time.Time) {
	for _, c := range node.Status.Conditions {
		if c.Type == core.NodeReady && c.Reason != neverReported && !c.LastTransitionTime.IsZero() {
			states := map[core.ConditionStatus]Kubelet{core.ConditionTrue: Ready, core.ConditionFalse: NotReady,
				core.ConditionUnknown: Silent}
			return states[c.Status], c.LastTransitionTime.Time
		}
	}
	return Absent, time.Time{}
}

// settings are the kinds of steps that a new node gets from the file.
var settings = []blueprint.Kind{blueprint.KindServer, blueprint.KindVolume, blueprint.KindMachine}

// differs names something of the file that a new node would get, and that nobody has applied yet. The configuration of
// a dead node cannot be read, so its pool and the control plane stand for it.
func differs(v *session.Survey, p plan.Plan, of estate.Node, works bool) string {
	if of.MovesTo != "" || of.NextType != "" {
		return "the file gives it " + strings.TrimSpace(of.MovesTo+" "+of.NextType)
	}
	alike := map[string]bool{}
	for _, n := range v.Estate.Nodes() {
		if n.Frozen || (n.Pool != of.Pool && n.Role != estate.RoleControlPlane) {
			continue
		}
		alike[n.Name] = true
		if v.Cluster.Vitals(n.Name).Outdated {
			return n.Name + " does not run the file's Talos"
		}
	}
	return firstDifference(p, func(a plan.Action) bool {
		// A replacement takes the node's address out of the records of the edge, and puts it back.
		if slices.Contains(a.Step.EdgeNodes(), of.Name) && !works && v.Cluster.Edge.Listed(of.Name) {
			return a.Op == plan.Update
		}
		if v.Live.Steps[a.Step.ID].SparesWorkers {
			return false
		}
		return (a.Op == plan.Update || a.Op == plan.Refuse) && alike[a.Step.Node] && slices.Contains(settings, a.Step.Kind)
	})
}
