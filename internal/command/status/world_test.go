package status

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
	"bastide/internal/ui"
)

// world is a reading of a private estate with five nodes, made by hand. It begins healthy.
type world struct {
	*Status
	t *testing.T
}

// spec stands for what a step wants, or has.
type spec struct {
	kind  blueprint.Kind
	value string
}

func (s spec) Kind() blueprint.Kind { return s.kind }

func (s spec) Attributes() []blueprint.Attribute {
	return []blueprint.Attribute{{Name: "content", Value: s.value, Mutable: blueprint.InPlace}}
}

func newWorld(t *testing.T, edits ...func(*estate.Estate)) world {
	e, err := estate.Load("../../../test/e2e/testdata/estates/private")
	if err != nil {
		t.Fatal(err)
	}
	for _, edit := range edits {
		edit(e)
	}
	g, err := session.Draft(e)
	if err != nil {
		t.Fatal(err)
	}
	v := &session.Survey{Estate: e, Graph: g,
		Inventory: &scaleway.Inventory{Items: []scaleway.Item{{Kind: blueprint.KindVPC, Name: e.Name, Settled: true}}},
		Live:      plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}}}
	for i, step := range g.Steps {
		if slices.ContainsFunc(step.Spec.Attributes(), func(a blueprint.Attribute) bool { return a.Unknown != "" }) {
			g.Steps[i].Spec = spec{kind: step.Kind}
		}
		v.Live.Steps[step.ID] = plan.Observed{Step: step.ID, Spec: g.Steps[i].Spec, Status: "running", Settled: true,
			CloudID: fmt.Sprintf("11111111-1111-4111-8111-%012d", i), Zone: "fr-par-1"}
	}
	w := world{&Status{Survey: v, Endpoint: "https://172.16.0.3:6443", Version: "v1.36.3", Backup: &Backup{}}, t}
	w.ControlPlane = diagnosis.State{Snapshots: diagnosis.Snapshots{Listed: true}}
	for i, n := range e.Nodes() {
		w.Nodes = append(w.Nodes, talos.NodeStatus{Name: n.Name, Role: n.Role, Address: netip.AddrFrom4([4]byte{172, 16, 0, byte(4 + i)}),
			State: reach.Ours, Stage: "running", Version: "v1.14.1"})
		w.Kubernetes = append(w.Kubernetes, kube.Node{Name: n.Name, Ready: true, Schedulable: true})
		if n.Role == estate.RoleControlPlane {
			w.Kubernetes[i].Object.Spec.Taints = []core.Taint{{Key: controlPlaneTaint, Effect: core.TaintEffectNoSchedule}}
			w.ControlPlane.Nodes = append(w.ControlPlane.Nodes, diagnosis.Node{Name: n.Name, Condition: diagnosis.Voting,
				Restart: advice.Command{"scw", "instance", "server", "reboot", v.Live.Steps[blueprint.ID(blueprint.KindServer, n.Name)].CloudID,
					"zone=fr-par-1"}})
		}
	}
	return w
}

// change edits what was observed of the chosen steps. Those for which edit returns false are gone.
func (w world) change(chosen func(blueprint.Step) bool, edit func(*plan.Observed) bool) {
	for _, step := range w.Survey.Graph.Steps {
		if o, there := w.Survey.Live.Steps[step.ID]; there && chosen(step) {
			delete(w.Survey.Live.Steps, step.ID)
			if edit(&o) {
				w.Survey.Live.Steps[step.ID] = o
			}
		}
	}
}

func kinds(node string, kinds ...blueprint.Kind) func(blueprint.Step) bool {
	return func(s blueprint.Step) bool { return s.Node == node && slices.Contains(kinds, s.Kind) }
}

func deleted(*plan.Observed) bool { return false }

func waits(status string) func(*plan.Observed) bool {
	return func(o *plan.Observed) bool {
		o.Settled, o.Status = false, status
		return true
	}
}

func edited(o *plan.Observed) bool {
	o.Spec = spec{o.Spec.Kind(), "old"}
	return true
}

// lose takes a node away, as the layers report it.
func (w world) lose(node string, how diagnosis.Condition) {
	switch how {
	case diagnosis.Gone:
		w.change(kinds(node, blueprint.KindVolume), deleted)
		w.change(kinds("", blueprint.KindSnapshot, blueprint.KindImageObject), deleted)
		fallthrough
	case diagnosis.DiskLeft:
		w.change(kinds(node, blueprint.KindServer, blueprint.KindPrivateNIC, blueprint.KindPower, blueprint.KindMachine), deleted)
	case diagnosis.Off:
		w.Off = append(w.Off, node)
		w.change(kinds(node, blueprint.KindPower), func(o *plan.Observed) bool {
			power := o.Spec.(blueprint.Power)
			power.State = "stopped"
			o.Spec, o.Status = power, power.State
			return true
		})
		w.change(kinds(node, blueprint.KindMachine), waits("off"))
	default:
		w.change(kinds(node, blueprint.KindMachine), deleted)
		w.Survey.Live.Unreachable[blueprint.ID(blueprint.KindMachine, node)] = "its Talos API does not answer"
	}
	i := slices.IndexFunc(w.Nodes, func(n talos.NodeStatus) bool { return n.Name == node })
	w.Nodes[i].State = reach.Unreachable
	w.Nodes[i].Stage = ""
	w.Nodes[i].Version = ""
	w.Nodes[i].Problem = "no route to host; a firewall may drop it"
	w.Kubernetes[i].Ready, w.Kubernetes[i].Why = false, "Kubelet stopped posting node status."
	if w.Nodes[i].Role == estate.RoleControlPlane {
		w.ControlPlane.Nodes[i].Condition = how
		w.Checks = append(w.Checks, talos.Check{Node: node, Name: "load balancer to port 6443", Have: "stopped", About: talos.BalancerPort, Port: 6443,
			Fix: advice.Say("check its firewall")})
		w.change(kinds("", blueprint.KindEtcdMembers), waits("not healthy"))
	}
	w.change(kinds("", blueprint.KindKubernetesNodes), func(o *plan.Observed) bool {
		ready := slices.DeleteFunc(slices.Clone(o.Spec.(blueprint.KubernetesNodes).Ready), func(name string) bool { return name == node })
		o.Spec = blueprint.KubernetesNodes{Ready: ready}
		return true
	})
	w.change(kinds("", blueprint.KindAddOn), waits("not ready: a DaemonSet lacks pods"))
	if how == diagnosis.Gone || how == diagnosis.DiskLeft { // it lists the servers
		w.change(func(s blueprint.Step) bool { return s.ID == "add-on/storage" }, edited)
	}
}

func (w world) missAPI() {
	w.change(kinds("", blueprint.KindKubernetesNodes, blueprint.KindAddOn), waits("unknown, because the Kubernetes API does not answer"))
}

func (w world) loseAPI() {
	w.missAPI()
	w.Kubernetes = nil
	w.APIErr = errors.New("EOF")
}

func (w world) loseQuorum(how diagnosis.Condition) {
	w.lose("staging-cp-2", how)
	w.lose("staging-cp-3", how)
	w.ControlPlane.Nodes[0].Condition = diagnosis.Leaderless
	w.Nodes[0].Problem = "running, not ready: etcd is not healthy"
	w.loseAPI()
}

func (w world) judge() ui.Status { return Judge("staging", w.Status) }

// wantCauses checks all causes, in their order.
func (w world) wantCauses(want ...string) ui.Status {
	w.t.Helper()
	got := w.judge()
	var causes []string
	for _, p := range got.Causes {
		causes = append(causes, p.Cause.String())
	}
	if !slices.Equal(causes, want) || got.Healthy != (len(want) == 0) {
		w.t.Fatalf("causes %q, want %q:\n%s", causes, want, printed(got, true))
	}
	return got
}

func printed(s ui.Status, verbose bool) string {
	var b bytes.Buffer
	s.Verbose = verbose
	ui.New(ui.Options{Out: &b, Err: &b, Environment: "envs/staging"}).Status(s)
	return b.String()
}

// height counts the lines on a terminal of 80 columns.
func height(text string) (n int) {
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		n += max(1, (utf8.RuneCountInString(line)+79)/80)
	}
	return n
}
