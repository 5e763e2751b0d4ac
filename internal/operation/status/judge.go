package status

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/ui"
	"bastide/internal/vault"
)

// Judge turns what was read into the output. An estate of which nothing exists counts as
// healthy.
func Judge(name string, st *Status) ui.Status {
	out := ui.Status{Estate: name}
	for _, it := range st.Survey.Inventory.Items {
		out.Cloud = append(out.Cloud, ui.CloudItem{Kind: string(it.Kind), Name: it.Name, ID: it.CloudID, Zone: it.Zone,
			State: it.Status, OK: it.Settled && it.Broken == "", Note: it.Broken})
		if it.Broken != "" {
			out.Problems = append(out.Problems, fmt.Sprintf("%s %s: %s", it.Kind, it.Name, it.Broken))
		}
	}
	if len(out.Cloud) == 0 {
		out.Healthy = true
		return out
	}
	var off []string
	if st.Survey.Cluster != nil {
		off = st.Survey.Cluster.Off(st.Survey.Live)
	}
	for _, action := range st.Survey.Plan().Actions {
		if action.Op == plan.Unknown && st.Survey.NoAccess != nil {
			continue // there is one line for all of them below
		}
		// The state of a stopped machine is unknown, and power shows that it is stopped.
		if action.Op != plan.Keep && !(action.Step.Kind.Cluster() && slices.Contains(off, action.Step.Node)) {
			text := action.Reason
			if action.Remedy != "" {
				text += "; " + action.Remedy
			}
			if action.Step.Kind == blueprint.KindEtcdMembers && (action.Op == plan.Refuse || st.Etcd != nil && st.Etcd.Leaderless()) {
				out.Alert = text
			}
			out.Problems = append(out.Problems, action.Step.ID+": "+text)
		}
	}
	out.AddOns = addOnsOf(st.Survey)
	for _, stray := range st.Survey.Live.Strays {
		group := stray.Kind == blueprint.KindPlacementGroup || stray.Kind == blueprint.KindSecurityGroup || stray.Kind == blueprint.KindSecurityRules
		if _, wanted := st.Survey.Graph.Step(stray.Step); group && stray.Step != "" && !wanted {
			continue // of a deleted pool: it is free, and stays until destroy
		}
		out.Problems = append(out.Problems, fmt.Sprintf("%s %s (%s): %s", stray.Kind, stray.Name, stray.CloudID, stray.Why))
	}
	var shut *outcome.Error
	if errors.As(st.Survey.NoAccess, &shut) {
		out.Problems = append(out.Problems, fmt.Sprintf("could not ask the nodes, etcd and Kubernetes: %s: %s", shut.What, shut.Why))
	}
	out.Pending = st.Survey.Live.Pending
	if st.Survey.Stage != vault.Settled {
		out.Pending = append(out.Pending, "the certificate authorities are being replaced; to finish that, run `bastide secrets rotate-ca ENV`")
	}
	expiriesOf(st, time.Now(), &out)
	nodesOf(st, &out)
	etcdOf(st.Etcd, &out)
	kubernetesOf(st, &out)
	backupOf(st.Backup, time.Now(), &out)
	checksOf(st, &out)
	for i, p := range out.Problems {
		out.Problems[i] = strings.ReplaceAll(strings.TrimSpace(p), "\n", "; ") // one line each
	}
	out.Healthy = len(out.Problems) == 0
	return out
}

// addOnsOf lists the add-ons that were read, with what up would do to them.
func addOnsOf(v *session.Survey) []ui.AddOn {
	var out []ui.AddOn
	for _, action := range v.Plan().Actions {
		live, read := v.Live.Steps[action.Step.ID]
		if action.Step.Kind != blueprint.KindAddOn || !read {
			continue
		}
		a := ui.AddOn{Name: action.Step.Name, State: live.Status, Owner: cmp.Or(live.Owner, "bastide"), OK: action.Op == plan.Keep}
		if !a.OK {
			a.State = action.Reason
		}
		out = append(out, a)
	}
	return out
}

// checksOf adds the failed checks of up. It leaves out what is already reported, unless nothing
// else is wrong.
func checksOf(st *Status, out *ui.Status) {
	failed := talos.Failed(st.Checks)
	if len(out.Problems) > 0 {
		failed = slices.DeleteFunc(failed, func(c talos.Check) bool { return !c.Own() })
	}
	for _, c := range failed {
		out.Problems = append(out.Problems, fmt.Sprintf("%s: %s: have %s, want %s; %s", c.Node, c.Name, c.Have, c.Want, c.Fix))
	}
}

// expiriesOf adds the credentials that expire. One that has expired is a problem.
func expiriesOf(st *Status, now time.Time, out *ui.Status) {
	for _, e := range st.Expiries {
		out.Expiries = append(out.Expiries, ui.Expiry{What: e.What, At: e.At.UTC(), OK: !e.Soon(now)})
		switch {
		case now.After(e.At):
			out.Problems = append(out.Problems, fmt.Sprintf("%s expired on %s; %s", e.What, e.At.Format(time.DateOnly), e.Renew))
		case e.Soon(now):
			out.Pending = append(out.Pending, fmt.Sprintf("%s expires on %s; %s", e.What, e.At.Format(time.DateOnly), e.Renew))
		}
	}
}

func nodesOf(st *Status, out *ui.Status) {
	kube := map[string]talos.KubernetesNode{}
	for _, n := range st.Kubernetes {
		kube[n.Name] = n
	}
	for _, n := range st.Nodes {
		item := ui.NodeItem{Name: n.Name, Role: string(n.Role), Power: power(st, n.Name),
			Stage: cmp.Or(n.Stage, string(n.State)), Talos: n.Version, Kube: "absent", Note: n.Problem}
		if n.Address.IsValid() { // Scaleway assigns that of Elastic Metal
			item.Address = n.Address.String()
		}
		if st.APIErr != nil {
			item.Kube = "unknown"
		}
		if k, ok := kube[n.Name]; ok {
			item.Kube = "Ready"
			switch {
			case !k.Ready:
				item.Kube, item.Note = "NotReady", strings.TrimSpace(item.Note+" "+k.Why)
			case k.Pressure != "":
				item.Kube, item.Note = "Ready,"+k.Pressure,
					strings.TrimSpace(item.Note+" it takes no new pods; `kubectl describe node "+shell.Word(n.Name)+"` shows its events")
			}
		}
		item.OK = n.State == talos.Ours && n.Problem == "" && item.Kube == "Ready"
		if n.Staged {
			item.OK, item.Note = false, "a change waits for a reboot"
		}
		if !item.OK {
			out.Problems = append(out.Problems, fmt.Sprintf("%s is %s, Kubernetes says %s: %s", n.Name, item.Stage, item.Kube,
				cmp.Or(item.Note, "no reason was given")))
		}
		out.Nodes = append(out.Nodes, item)
	}
}

func power(st *Status, node string) string {
	for _, k := range []blueprint.Kind{blueprint.KindPower, blueprint.KindMetalServer} {
		if o, ok := st.Survey.Live.Steps[blueprint.ID(k, node)]; ok {
			return o.Status
		}
	}
	return "absent"
}

func etcdOf(h *talos.EtcdHealth, out *ui.Status) {
	if h == nil {
		return
	}
	e := &ui.Etcd{Picture: h.Members.Bar(), OK: h.Members.Has() && h.Split == ""}
	if h.Divided != "" {
		e.Picture = ""
	}
	missing := "no member"
	if h.Bootstrapped() && len(h.Members) == 0 {
		missing = "unknown"
		e.Picture = "could not list the members; these are in the file:\n" + h.Assumed().Bar()
		if !h.Leaderless() { // etcd-members says why
			out.Problems = append(out.Problems, "could not list etcd's members; it may have lost its quorum")
		}
	}
	for _, n := range h.Nodes {
		m := ui.EtcdMember{Name: n.Node, ID: fmt.Sprintf("%016x", n.MemberID), Role: "voter", Leader: n.Leader,
			Healthy: n.Problem == "" && len(n.Errors) == 0 && n.MemberID != 0, Size: n.DBSize, Note: n.Problem}
		if n.MemberID == 0 {
			m.ID, m.Role = memberOf(h, n.Node, missing)
		} else if n.Learner {
			m.Role = "learner"
		}
		if !m.Healthy {
			m.Note = n.State()
			out.Problems = append(out.Problems, strings.TrimSuffix(fmt.Sprintf("etcd on %s: %s; %s", n.Node, m.Note, n.Rejoin), "; "))
		}
		e.Alarms = append(e.Alarms, n.Alarms...)
		e.Members = append(e.Members, m)
	}
	for _, m := range h.Members.Strangers() {
		e.Members = append(e.Members, ui.EtcdMember{Name: m.Name, ID: fmt.Sprintf("%016x", m.ID), Role: m.Kind(), Note: m.Note})
	}
	if voters := len(h.Voters()); h.Bootstrapped() && len(h.Members) > 0 && voters < len(h.Nodes) {
		out.Problems, e.OK = append(out.Problems, fmt.Sprintf("etcd has %d of %d voters", voters, len(h.Nodes))), false
	}
	for _, alarm := range e.Alarms {
		out.Problems, e.OK = append(out.Problems, "etcd alarm: "+alarm), false
	}
	if h.Split != "" && h.Divided == "" {
		out.Problems = append(out.Problems, "etcd's members are changing: "+h.Split)
	}
	out.Etcd = e
}

// memberOf looks up a node that does not answer in etcd's member list.
func memberOf(h *talos.EtcdHealth, node, otherwise string) (id, role string) {
	if m, known := h.Members.On(node); known {
		return fmt.Sprintf("%016x", m.ID), m.Kind()
	}
	return "", otherwise
}

func kubernetesOf(st *Status, out *ui.Status) {
	if st.Endpoint == "" {
		return
	}
	k := &ui.Kubernetes{Endpoint: st.Endpoint, Version: st.Version, Reachable: st.APIErr == nil, Nodes: len(st.Nodes)}
	var others []string
	for _, n := range st.Kubernetes {
		switch asked := slices.ContainsFunc(st.Nodes, func(of talos.NodeStatus) bool { return of.Name == n.Name }); {
		case !asked:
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
		out.Problems = append(out.Problems, "the Kubernetes API does not answer: "+k.Note)
	}
	out.Kubernetes = k
}
