package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/kube"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
	"bastide/internal/ui"
)

// What Kubernetes says of a node.
const (
	kubeReady    = "Ready"
	kubeNotReady = "NotReady"
	kubeAbsent   = "absent"
	kubeUnknown  = "unknown" // the API does not answer
)

// rowsOf returns all that was read, without a verdict.
func rowsOf(name string, st *Status) ui.Status {
	out := ui.Status{Estate: name}
	for _, it := range st.Survey.Inventory.Items {
		out.Cloud = append(out.Cloud, ui.CloudItem{Kind: string(it.Kind), Name: it.Name, ID: it.CloudID, Zone: it.Zone,
			State: it.Status, OK: it.Settled && it.Broken == "", Note: it.Broken})
	}

	if len(out.Cloud) > 0 {
		out.AddOns = addOnsOf(st)
		out.Nodes = nodesOf(st)
		out.Etcd = etcdOf(st.Etcd)
		out.Kubernetes = kubernetesOf(st)
		out.Restorable = restorableOf(st)
	}
	return out
}

// addOnsOf lists the add-ons that were read, with what up would do to them.
func addOnsOf(st *Status) []ui.AddOn {
	var out []ui.AddOn
	for _, action := range st.Survey.Plan().Actions {
		live, read := st.Survey.Live.Steps[action.Step.ID]
		if action.Step.Kind != blueprint.KindAddOn || !read {
			continue
		}

		a := ui.AddOn{Name: action.Step.Name, State: live.Status, Owner: cmp.Or(live.Owner, "bastide"),
			OK: action.Op == plan.Keep}
		switch {
		case a.OK && len(action.Uncompared) > 0:
			a.State += "; not compared: " + words.Count(len(action.Uncompared), "part")
		case a.OK:
		case missedAPI(st.Survey):
			a.State = "it could not be read"
		default:
			a.State = action.Reason
		}
		out = append(out, a)
	}
	return out
}

// unseen lists what a reader could not compare.
func unseen(v *session.Survey) []string {
	if v.Reader == nil {
		return nil
	}

	out := v.Plan().Uncompared()
	if v.WithoutTalos() {
		out = withUnseenTalos(out)
	}
	if len(v.Estate.KeySecrets()) > 0 && !v.Reader.OfPod() {
		out = append(out, "when the API keys of add-ons expire")
	}
	return out
}

// missedAPI reports whether the survey, which is the first of two readings, got no node from Kubernetes.
func missedAPI(v *session.Survey) bool {
	o, exists := v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name)]
	return exists && !o.Settled
}

func nodesOf(st *Status) (out []ui.NodeItem) {
	known := map[string]kube.Node{}
	for _, n := range st.Kubernetes {
		known[n.Name] = n
	}

	for _, n := range st.Nodes {
		item := ui.NodeItem{Name: n.Name, Role: string(n.Role), Power: power(st, n.Name),
			Stage: cmp.Or(n.Stage, string(n.State)), Talos: n.Version, Kube: kubeAbsent, Note: n.Problem}
		if n.Address.IsValid() { // Scaleway assigns that of Elastic Metal
			item.Address = n.Address.String()
		}
		if st.APIErr != nil {
			item.Kube = kubeUnknown
		}

		if k, ok := known[n.Name]; ok {
			item.Kube = kubeReady
			item.Kubelet = k.KubeletVersion
			switch {
			case !k.Ready:
				item.Kube = kubeNotReady
				if n.Failing == "" {
					item.Note = strings.TrimSpace(item.Note + " " + k.Why)
				}
			case k.Pressure != "":
				item.Kube = kubeReady + "," + k.Pressure
				item.Note = strings.TrimSpace(item.Note + " it takes no new pods")
			}
		}

		running := n.State == reach.Ours || n.State == reach.Unasked
		item.OK = running && n.Problem == "" && item.Kube == kubeReady
		if n.Staged {
			item.OK = false
			item.Note = "a change is waiting for a reboot"
		}
		out = append(out, item)
	}
	return out
}

func power(st *Status, node string) string {
	for _, k := range []blueprint.Kind{blueprint.KindPower, blueprint.KindMetalServer} {
		if o, ok := st.Survey.Live.Steps[blueprint.ID(k, node)]; ok {
			return o.Status
		}
	}
	return "absent"
}

func memberWorks(n etcd.Node) bool {
	return n.Problem == "" && len(n.Errors) == 0 && n.MemberID != 0
}

func etcdOf(h *etcd.Health) *ui.Etcd {
	if h == nil {
		return nil
	}

	e := &ui.Etcd{Picture: h.Members.Bar()}
	if h.Divided != "" {
		e.Picture = ""
	}

	missing := "no member"
	if h.Bootstrapped() && len(h.Members) == 0 {
		missing = "unknown"
		e.Picture = "could not list the members; these are in the file:\n" + h.Assumed().Bar()
	}

	for _, n := range h.Nodes {
		m := ui.EtcdMember{Name: n.Node, ID: fmt.Sprintf("%016x", n.MemberID), Role: "voter", Leader: n.Leader,
			Healthy: memberWorks(n), Size: n.DBSize}
		if n.MemberID == 0 {
			m.ID, m.Role = memberOf(h, n.Node, missing)
		} else if n.Learner {
			m.Role = "learner"
		}
		if !m.Healthy {
			m.Note = n.State()
		}

		e.Alarms = append(e.Alarms, n.Alarms...)
		e.Members = append(e.Members, m)
	}

	for _, m := range h.Members.Strangers() {
		e.Members = append(e.Members,
			ui.EtcdMember{Name: m.Name, ID: fmt.Sprintf("%016x", m.ID), Role: m.Kind(), Note: m.Note})
	}

	allVote := h.Members.Has() && len(h.Voters()) >= len(h.Nodes)
	e.OK = allVote && h.Split == "" && len(e.Alarms) == 0
	return e
}

// memberOf looks up a node that does not answer in etcd's member list.
func memberOf(h *etcd.Health, node, otherwise string) (id, role string) {
	if m, known := h.Members.On(node); known {
		return fmt.Sprintf("%016x", m.ID), m.Kind()
	}
	return "", otherwise
}

func kubernetesOf(st *Status) *ui.Kubernetes {
	if st.Endpoint == "" {
		return nil
	}

	k := &ui.Kubernetes{Endpoint: st.Endpoint, Version: st.Version, Reachable: st.APIErr == nil, Nodes: len(st.Nodes)}
	var others []string
	for _, n := range st.Kubernetes {
		inFile := slices.ContainsFunc(st.Nodes, func(node talos.NodeStatus) bool { return node.Name == n.Name })
		switch {
		case !inFile:
			others = append(others, n.Name)
		case n.Ready:
			k.Ready++
		}
	}

	if len(others) > 0 {
		k.Note = "not in the file: " + strings.Join(others, ", ")
	}
	if st.APIErr != nil {
		k.Note = st.APIErr.Error()
	}
	return k
}
