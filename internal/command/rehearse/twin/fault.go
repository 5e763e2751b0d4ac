package twin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// LoseNode is the fault that only a twin plays.
const LoseNode = "lose-node"

// Fault is the loss of one node or zone out of some candidates.
type Fault struct {
	places []Place
}

// Place is a node or a zone.
type Place struct {
	Name  string
	Nodes []string
	votes int // in etcd
}

// ParseFault reads a value of --fault, such as lose-node or lose-zone=fr-par-2.
func ParseFault(text string, e *estate.Estate) (*Fault, error) {
	kind, name, named := strings.Cut(text, "=")
	if !slices.Contains([]string{LoseNode, "lose-control-plane", "lose-zone"}, kind) {
		return nil, outcome.Refuse("a twin cannot play the fault "+text,
			"it plays lose-node, lose-control-plane and lose-zone", "choose one of those, or remove --twin")
	}
	var names []string
	f := &Fault{}
	for _, p := range placesOf(kind, e) {
		names = append(names, p.Name)
		if (!named || p.Name == name) && 2*p.votes < e.ControlPlane.Count {
			f.places = append(f.places, p)
		}
	}
	switch {
	case named && !slices.Contains(names, name):
		return nil, outcome.Refuse("a twin cannot play the fault "+text, fmt.Sprintf("%q is not in the file", name),
			"name one of "+strings.Join(names, ", "))
	case len(f.places) == 0:
		return nil, outcome.Refuse(e.Name+" would not survive "+text, "etcd would lose its quorum, so no pod could move",
			"to rehearse the recovery, use --restore-drill instead of --twin and --fault")
	}
	return f, nil
}

func placesOf(kind string, e *estate.Estate) (places []Place) {
	for _, n := range e.Nodes() {
		name := n.Name
		if kind == "lose-zone" {
			name = n.Zone
		} else if kind != LoseNode && n.Role != estate.RoleControlPlane {
			continue
		}
		i := slices.IndexFunc(places, func(p Place) bool { return p.Name == name })
		if i < 0 {
			i = len(places)
			places = append(places, Place{Name: name})
		}
		places[i].Nodes = append(places[i].Nodes, n.Name)
		if n.Role == estate.RoleControlPlane {
			places[i].votes++
		}
	}
	return places
}

// Busiest is the candidate with the most pods outside kube-system.
func (f *Fault) Busiest(s *State) Place {
	pods := func(place Place) (n int) {
		for k, w := range s.workloads {
			for _, p := range w.pods {
				if k.namespace != "kube-system" && slices.Contains(place.Nodes, p.Spec.NodeName) {
					n++
				}
			}
		}
		return n
	}
	return slices.MaxFunc(f.places, func(a, b Place) int { return cmp.Or(pods(a)-pods(b), b.votes-a.votes) })
}

// Script is the fault script that cuts the power of the place's nodes.
func (p Place) Script() string {
	var events []string
	for _, node := range p.Nodes {
		events = append(events, fmt.Sprintf("{node: %q, event: power-loss}", node))
	}
	return "events: [" + strings.Join(events, ", ") + "]"
}

// AwaitLoss waits until Kubernetes has noticed that the nodes are silent. Then it deletes their pods at once, as
// Kubernetes does when their tolerations end, by default after five minutes.
func (c *Cluster) AwaitLoss(ctx context.Context, place Place) error {
	return until(ctx, func() (bool, error) {
		s, err := c.read(ctx)
		if err != nil || slices.ContainsFunc(place.Nodes, s.looksReachable) {
			return false, err
		}
		for _, w := range s.workloads {
			for _, p := range w.pods {
				if slices.Contains(place.Nodes, p.Spec.NodeName) && !staysOnSilentNode(p) {
					failure := c.api.Delete(ctx, kube.Pods.In(p.Namespace).Named(p.Name))
					err = cmp.Or(err, failure)
				}
			}
		}
		return true, err
	})
}

// looksReachable says that the scheduler may still choose a node.
func (s *State) looksReachable(name string) bool {
	n, exists := s.nodes[name]
	return exists && !slices.ContainsFunc(n.Object.Spec.Taints,
		func(t core.Taint) bool { return t.Key == core.TaintNodeUnreachable })
}

// staysOnSilentNode goes by the first toleration that fits, as Kubernetes does.
func staysOnSilentNode(p core.Pod) bool {
	i := slices.IndexFunc(p.Spec.Tolerations, func(t core.Toleration) bool {
		return (t.Key == "" || t.Key == core.TaintNodeUnreachable) &&
			(t.Effect == "" || t.Effect == core.TaintEffectNoExecute)
	})
	return i >= 0 && p.Spec.Tolerations[i].TolerationSeconds == nil
}
