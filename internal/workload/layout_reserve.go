package workload

import (
	"cmp"
	"slices"

	core "k8s.io/api/core/v1"
	podresource "k8s.io/component-helpers/resource"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Load is an amount of the resources that pods request.
type Load struct {
	CPU    estate.CPU
	Memory estate.Size
}

func loadOf(list core.ResourceList) Load {
	return Load{estate.CPU(list.Cpu().MilliValue()), estate.Size(list.Memory().Value())}
}

func (l Load) plus(other Load) Load  { return Load{l.CPU + other.CPU, l.Memory + other.Memory} }
func (l Load) minus(other Load) Load { return Load{l.CPU - other.CPU, l.Memory - other.Memory} }

// within says that the load fits a node's room. What a pod does not request fits even an overbooked node.
func (l Load) within(room Load) bool {
	return l.CPU <= max(room.CPU, 0) && l.Memory <= max(room.Memory, 0)
}

// share is the larger of the fractions that the load takes of another.
func (l Load) share(of Load) float64 {
	return max(float64(l.CPU)/float64(max(of.CPU, 1)), float64(l.Memory)/float64(max(of.Memory, 1)))
}

// load is what the scheduler reserves for a pod, with its init containers, sidecars and overhead.
func (p pod) load() Load {
	return loadOf(podresource.PodRequests(&p.Pod, podresource.PodResourcesOptions{UseStatusResources: true}))
}

// yields says that any ordinary pod displaces this one, as it does the placeholders of an autoscaler.
func (p pod) yields() bool { return p.Spec.Priority != nil && *p.Spec.Priority < 0 }

// Shortage is what would find no room after the loss of a node.
type Shortage struct {
	Node   string
	Pods   []string // NAMESPACE/NAME
	Load   Load     // their requests
	Closed []string // the nodes that could take one of them, but are cordoned or unwell
}

// Shortages lists the nodes whose pods would not all fit on the others, the worst first.
func (l *Layout) Shortages() (all []Shortage) {
	for _, n := range l.nodes {
		if !n.Ready { // it is lost already, which status reports
			continue
		}
		if s := l.lose(n); len(s.Pods) > 0 {
			all = append(all, s)
		}
	}

	slices.SortStableFunc(all, func(a, b Shortage) int {
		return cmp.Or(len(b.Pods)-len(a.Pods), cmp.Compare(b.Load.Memory, a.Load.Memory), cmp.Compare(b.Load.CPU, a.Load.CPU))
	})
	return all
}

// lose moves the pods of a node, each to the node on which it takes the smallest share of the room that is left.
func (l *Layout) lose(lost kube.Node) Shortage {
	short := Shortage{Node: lost.Name}
	room := l.room()

	for _, m := range l.movers(lost) {
		roomy := slices.DeleteFunc(slices.Clone(m.open), func(node string) bool { return !m.load.within(room[node]) })
		if len(roomy) == 0 {
			short.Pods = append(short.Pods, m.name)
			short.Load = short.Load.plus(m.load)
			short.Closed = append(short.Closed, m.closed...)
			continue
		}

		best := slices.MinFunc(roomy, func(a, b string) int {
			return cmp.Compare(m.load.share(room[a]), m.load.share(room[b]))
		})
		room[best] = room[best].minus(m.load)
	}

	slices.Sort(short.Pods)
	slices.Sort(short.Closed)
	short.Closed = slices.Compact(short.Closed)
	return short
}

// room returns what is not requested yet of each node.
func (l *Layout) room() map[string]Load {
	room := map[string]Load{}
	for _, n := range l.nodes {
		room[n.Name] = loadOf(n.Object.Status.Allocatable)
	}

	for _, p := range l.pods {
		if !p.yields() {
			room[p.Spec.NodeName] = room[p.Spec.NodeName].minus(p.load())
		}
	}
	return room
}

// mover is a pod that needs another node.
type mover struct {
	name   string
	load   Load
	open   []string // the nodes that would take it now
	closed []string // those that would, if they were uncordoned and well
}

// movers lists the pods of a node that a controller would start elsewhere. Those with the fewest choices come first,
// and then the largest. A pod that no other node is meant for is left out, because it does not lack room.
func (l *Layout) movers(lost kube.Node) (all []mover) {
	for _, p := range l.pods {
		if p.Spec.NodeName != lost.Name || p.alone() || p.yields() {
			continue
		}

		m := mover{name: p.String(), load: p.load()}
		for _, n := range l.alternatives(p) {
			switch {
			case !l.reachesVolumes(p, n):
			case p.takenNowBy(n):
				m.open = append(m.open, n.Name)
			default:
				m.closed = append(m.closed, n.Name)
			}
		}
		if len(m.open)+len(m.closed) > 0 {
			all = append(all, m)
		}
	}

	size := loadOf(lost.Object.Status.Allocatable)
	slices.SortStableFunc(all, func(a, b mover) int {
		return cmp.Or(len(a.open)-len(b.open), cmp.Compare(b.load.share(size), a.load.share(size)))
	})
	return all
}
