package talos

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

const (
	// rejoining is an annotation of a Node that was registered again, until FinishRejoining is done with it.
	rejoining = "bastide/rejoining"
	// driverIDs is the annotation in which the kubelet notes what each storage driver calls the node.
	driverIDs = "csi.volume.kubernetes.io/nodeid"

	providerPrefix = "scaleway://"
)

var errNotRegistered = errors.New("could not be registered")

// registrar gives each node a Node with the provider ID of its present server. Kubernetes never changes that ID, and
// a new server from old disks boots with the old one. A kubelet registers only when it starts, and keeps a Node that
// exists. The cloud controller may delete a Node with the old ID at any time.
//
// A restore corrects the Nodes in its snapshot, and leaves the rest to forgetOldServers.
type registrar struct {
	c     *Cluster
	mu    sync.Mutex
	nodes map[string]*registration
}

// registration is what a run has left to do for one Node.
type registration struct {
	unmarked  bool       // it has to get the annotation rejoining
	successor *core.Node // takes the place of the Node that this run has deleted
	restartAt time.Time  // when the kubelet restarts, if the Node is still missing
}

func (r *registrar) of(node string) *registration {
	if r.nodes[node] == nil {
		r.nodes[node] = &registration{}
	}
	return r.nodes[node]
}

// wantedID is the provider ID of a node's server. It is empty if a patch gives the kubelet another one.
func (r *registrar) wantedID(node string) string {
	id := r.c.Reach.At().Instances[node]
	if rendered, known := r.c.renderer.Last(node); !known || rendered.ProviderID() != id {
		return ""
	}
	return id
}

// stale says that a Node names an earlier server, and that bastide may replace it. An imported cluster can have IDs in
// other forms, which say nothing of that.
func (r *registrar) stale(k kube.Node) bool {
	n, _ := r.c.Reach.Node(k.Name)
	have := k.Object.Spec.ProviderID
	want := r.wantedID(k.Name)
	return !n.Frozen && want != "" && strings.HasPrefix(have, providerPrefix) && path.Base(have) != path.Base(want)
}

// staleDriver says that the storage driver has registered an earlier server. That also shows after a run that was
// killed before it could annotate the Node.
func (r *registrar) staleDriver(k kube.Node) bool {
	var byDriver map[string]string
	if !r.c.estate.Addons.Storage.On() || json.Unmarshal([]byte(k.Object.Annotations[driverIDs]), &byDriver) != nil {
		return false
	}
	have := byDriver[reclaim.Driver]
	want := r.c.Reach.At().Instances[k.Name]
	return have != "" && want != "" && path.Base(have) != path.Base(want)
}

// unfinished names the nodes that have not finished joining again.
func (r *registrar) unfinished(nodes []kube.Node) (names []string) {
	for _, k := range nodes {
		n, ours := r.c.Reach.Node(k.Name)
		due := r.stale(k) || r.staleDriver(k) || k.Object.Annotations[rejoining] != ""
		if ours && !n.Frozen && r.c.recovery == nil && due {
			names = append(names, k.Name)
		}
	}
	return names
}

// observe adds them to the step that waits for the nodes.
func (r *registrar) observe(o *plan.Observed, nodes []kube.Node) {
	spec := o.Spec.(blueprint.KubernetesNodes)
	spec.Rejoining = r.unfinished(nodes)
	if len(spec.Rejoining) == 0 {
		return
	}
	o.Spec = spec
	o.Cost = cmp.Or(o.Cost, plan.Restart)
	o.Why = strings.TrimPrefix(o.Why+"; up has to register the new server of "+strings.Join(spec.Rejoining, ", "), "; ")
	o.Detail.Note("the kubelet, the network plug-in and the storage driver restart there")
}

// hasNewServer says that a node runs with the configuration of an earlier server.
func (r *registrar) hasNewServer(m *machineStep) bool {
	id := r.wantedID(m.node.Name)
	return r.c.recovery == nil && id != "" &&
		bytes.Contains(m.runs, []byte(providerPrefix)) && !bytes.Contains(m.runs, []byte(path.Base(id)))
}

// prepare comes before such a node gets its configuration. A control plane node changes only while the others are
// well, and those may have new servers too. A failure does not count, because the change may repair Kubernetes.
func (r *registrar) prepare(ctx context.Context, n estate.Node) {
	r.mu.Lock()
	r.of(n.Name).unmarked = true
	r.mu.Unlock()
	var others []string
	for _, other := range r.c.Reach.ControlPlaneNodes() {
		if n.Role == estate.RoleControlPlane && other.Name != n.Name {
			others = append(others, other.Name)
		}
	}
	_ = r.c.Reach.Until(ctx, r.c.Reach.Limits.Joining, func(ctx context.Context) (bool, error) {
		known, err := r.register(ctx, append(others, n.Name)...)
		if err == nil && len(notReady(others, known)) == 0 {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return nil })
}

// register takes the next step for each of some nodes, and returns all Nodes. A replaced one is not Ready.
func (r *registrar) register(ctx context.Context, names ...string) ([]kube.Node, error) {
	r.mu.Lock() // before the reading, or two steps could replace the same Node
	defer r.mu.Unlock()
	known, err := r.c.Reach.KubernetesNodes(ctx)
	if err != nil || r.c.recovery != nil {
		return known, err
	}
	for _, name := range names {
		if n, ours := r.c.Reach.Node(name); !ours || n.Frozen {
			continue
		}
		if i := slices.IndexFunc(known, func(k kube.Node) bool { return k.Name == name }); i < 0 {
			err = r.missing(ctx, name)
		} else {
			err = r.present(ctx, &known[i])
		}
		if err != nil {
			return known, fmt.Errorf("%s %w: %w", name, errNotRegistered, err)
		}
	}
	return known, nil
}

// present replaces a stale Node, or marks one that the kubelet has registered again.
func (r *registrar) present(ctx context.Context, k *kube.Node) error {
	state := r.of(k.Name)
	state.restartAt = time.Time{}
	stale := r.stale(*k)
	if !stale && !state.unmarked {
		return nil
	}
	api, err := r.c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	if !stale {
		err := annotateRejoining(ctx, api, k.Name, new("true"))
		state.unmarked = err != nil
		metav1.SetMetaDataAnnotation(&k.Object.ObjectMeta, rejoining, "true")
		return err
	}
	k.Ready = false
	k.Why = "its Node names an earlier server, and is replaced"
	r.c.Reach.Note(k.Name, k.Why)
	state.unmarked = true
	state.successor = successorOf(k.Object, r.wantedID(k.Name))
	ctx = context.WithoutCancel(ctx) // only this run has the successor
	// The garbage collector would take the CSINode later, possibly after a driver has registered there.
	for _, uri := range []string{kube.CSINodes.Named(k.Name), kube.Nodes.Named(k.Name)} {
		if err := api.Delete(ctx, uri); err != nil {
			return err
		}
	}
	return r.missing(ctx, k.Name)
}

// successorOf is a Node with another provider ID. It keeps the labels, the taints and the cordon, and the range from
// which running pods have their addresses. A server in another zone gets none, because the labels would be wrong.
func successorOf(old core.Node, id string) *core.Node {
	if path.Dir(old.Spec.ProviderID) != path.Dir(id) {
		return nil
	}
	n := old.DeepCopy()
	n.ObjectMeta = metav1.ObjectMeta{Name: n.Name, Labels: n.Labels, Annotations: n.Annotations,
		ManagedFields: n.ManagedFields}
	metav1.SetMetaDataAnnotation(&n.ObjectMeta, rejoining, "true")
	n.Spec.ProviderID = id
	return n
}

// missing creates the successor of a Node. Without one, it restarts a kubelet that has had the time to register.
func (r *registrar) missing(ctx context.Context, name string) error {
	state := r.of(name)
	if state.successor != nil {
		return r.create(ctx, *state.successor)
	}
	if _, fresh := r.c.fresh.Load(name); fresh && !state.unmarked {
		return nil
	}
	if state.restartAt.IsZero() {
		state.restartAt = time.Now().Add(r.c.Reach.Limits.Register)
	}
	if time.Now().Before(state.restartAt) {
		return nil
	}
	state.restartAt = time.Time{}
	// After an error, nothing is restarted, and the wait goes on.
	kubelet, _ := asked(ctx, r.c, name, func(ctx context.Context, s *reach.Session) (reach.Service, error) {
		return s.Service(ctx, "kubelet")
	})
	if !kubelet.Healthy { // it registers when it starts
		return nil
	}
	r.c.Reach.Note(name, "its kubelet restarts, because Kubernetes does not have the node")
	state.unmarked = true
	if _, err := asked(ctx, r.c, name, restartKubelet); err != nil {
		return err
	}
	state.restartAt = time.Now().Add(r.c.Reach.Limits.Silence)
	return nil
}

// create leaves a cordon to its manager, because up ends each one that is bastide's.
func (r *registrar) create(ctx context.Context, n core.Node) error {
	api, err := r.c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	manager := cmp.Or(kube.NodeOf(n).CordonedBy, "bastide-registrar")
	n.ManagedFields = nil
	return api.Post(ctx, kube.Nodes.Path()+"?fieldManager="+url.QueryEscape(manager), n)
}

// annotateRejoining sets the annotation, or removes it for nil.
func annotateRejoining(ctx context.Context, api *kube.Client, node string, value *string) error {
	return api.Patch(ctx, kube.Nodes.Named(node),
		map[string]map[string]map[string]*string{"metadata": {"annotations": {rejoining: value}}})
}

func restartKubelet(ctx context.Context, s *reach.Session) (*machine.ServiceRestartResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Limits.Send)
	defer cancel()
	answer, err := s.Machine.ServiceRestart(ctx, &machine.ServiceRestartRequest{Id: "kubelet"})
	return answer, s.Clean(err)
}
