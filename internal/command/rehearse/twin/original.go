package twin

import (
	"cmp"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/talos/config"
	"bastide/internal/talos/snapshot"
)

// ReadOriginal reads the nodes and pods of the real cluster from its snapshot.
func ReadOriginal(f *os.File, keys snapshot.Keys) (*State, error) {
	nodes, nodesErr := snapshot.Typed[core.Node](f, keys, "minions/")
	pods, podsErr := snapshot.Typed[core.Pod](f, keys, "pods/")
	return newState(nodes, pods), errors.Join(nodesErr, podsErr)
}

var versionPattern = regexp.MustCompile(`v\d+\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?`)

// AsRunning returns the estate with which a twin of this cluster is restored. It has the oldest versions that the nodes
// run, because up also applies a file whose upgrade still waits. No node is frozen, or it would not be created.
func (s *State) AsRunning(e *estate.Estate) *estate.Estate {
	e = s.WithAutoscaled(e)
	var talos, kubernetes string
	keepOlder := func(oldest *string, text string) {
		if v := versionPattern.FindString(text); v != "" && (*oldest == "" || config.Earlier(v, *oldest)) {
			*oldest = v
		}
	}
	for _, n := range e.Nodes() {
		if !n.Frozen {
			info := s.nodes[n.Name].Object.Status.NodeInfo
			keepOlder(&talos, info.OSImage)
			keepOlder(&kubernetes, info.KubeletVersion)
		}
	}
	e.Talos.Version = cmp.Or(talos, e.Talos.Version)
	e.Kubernetes.Version = cmp.Or(strings.TrimPrefix(kubernetes, "v"), e.Kubernetes.Version)
	e.Frozen = nil
	return e
}

// AssumeUnconverted gives the twin's nodes the opposite of a node setting that the change writes for the first time.
// The snapshot does not say what the running nodes have, and the twin must not miss their reboots.
func AssumeUnconverted(before, after *estate.Estate) {
	opposite := func(was **bool, written *bool) {
		if *was == nil && written != nil {
			*was = new(!*written)
		}
	}
	if before.Talos.Documents() {
		opposite(&before.Talos.WorkloadIsolation, after.Talos.WorkloadIsolation)
	}
	opposite(&before.Network.PreferPrivateRoute, after.Network.PreferPrivateRoute)
}

// WithAutoscaled returns an estate whose counts include the nodes that the autoscaler has added to this cluster.
func (s *State) WithAutoscaled(e *estate.Estate) *estate.Estate {
	grown := new(*e)
	grown.Pools = slices.Clone(e.Pools)
	for _, n := range e.ExtraNodes() {
		if _, exists := s.nodes[n.Name]; exists {
			grown.Pools[slices.IndexFunc(e.Pools, func(p estate.Pool) bool { return p.Name == n.Pool })].Count = n.Index
		}
	}
	return grown
}

// NodesDown names the nodes of an estate that are not Ready here.
func (s *State) NodesDown(e *estate.Estate) (names []string) {
	for _, n := range e.Nodes() {
		if !s.nodes[n.Name].Ready {
			names = append(names, n.Name)
		}
	}
	return names
}
