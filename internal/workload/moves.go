package workload

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
)

// Before its first eviction, a drain notes how many ready pods each workload of the node has. The note is in a
// ConfigMap until they are ready again. Without it, the run after a kill or a failure would take them for
// workloads that were broken before, and go on with the next node.
const (
	movesName = "bastide-moved"
	movesURI  = "/api/v1/namespaces/kube-system/configmaps"

	// movesLast is how long a note counts. Later, a missing pod has other reasons than that drain.
	movesLast = 24 * time.Hour
)

// forgetMoves is the command after which no run waits for the workloads of earlier drains.
const forgetMoves = "`kubectl delete configmap -n kube-system " + movesName + "`"

// move is the note about one node.
type move struct {
	At        time.Time `json:"at"`
	Workloads []moved   `json:"workloads"`
}

type moved struct {
	workload
	Ready  int `json:"ready"`            // its ready pods on all nodes, before the drain
	Pinned int `json:"pinned,omitempty"` // those of them that only this node can run
}

// moves are the notes that a run knows. It goes on with them if the cluster does not store them.
type moves struct {
	cordons sync.Mutex // keeps a new cordon apart from the removal of old ones

	mu     sync.Mutex
	loaded bool
	notes  map[string]move // by node
	gone   map[string]bool // nodes that this run has taken away, and not given back yet
}

func (m *moves) away(node string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.gone == nil {
		m.gone = map[string]bool{}
	}
	m.gone[node] = true
}

func (m *moves) back(node string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.gone, node)
}

func (m *moves) isAway(node string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.gone[node]
}

func (m *moves) has(node string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.notes[node].Workloads) > 0
}

// read returns the notes of this run and of earlier ones.
func (m *moves) read(ctx context.Context, api *kube.Client) (map[string]move, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.loaded {
		return maps.Clone(m.notes), nil
	}
	var stored core.ConfigMap
	if err := api.Get(ctx, movesURI+"/"+movesName, &stored); err != nil && !apierrors.IsNotFound(err) {
		return nil, err
	}
	m.loaded = true
	if m.notes == nil {
		m.notes = map[string]move{}
	}
	for node, text := range stored.Data {
		var note move
		if _, newer := m.notes[node]; !newer && json.Unmarshal([]byte(text), &note) == nil && time.Since(note.At) < movesLast {
			m.notes[node] = note
		}
	}
	return maps.Clone(m.notes), nil
}

// write replaces the note about a node. One without workloads is deleted.
func (m *moves) write(ctx context.Context, api *kube.Client, node string, note move) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.notes == nil {
		m.notes = map[string]move{}
	}
	m.notes[node] = note
	var value *string
	if len(note.Workloads) > 0 {
		text, err := json.Marshal(note)
		if err != nil {
			return err
		}
		value = new(string(text))
	}
	err := api.Patch(ctx, movesURI+"/"+movesName, map[string]map[string]*string{"data": {node: value}})
	if !apierrors.IsNotFound(err) {
		return err
	}
	if value == nil {
		return nil
	}
	return api.Post(ctx, movesURI, core.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: movesName}, Data: map[string]string{node: *value}})
}

// noteMove notes the workloads of the ready pods that are about to leave a node. It fails only if they cannot
// be counted: a webhook that refuses the ConfigMap must not keep a node from being replaced.
func (dr *Drainer) noteMove(ctx context.Context, api *kube.Client, k kube.Node, pods []pod, say func(text string)) error {
	pods = slices.DeleteFunc(slices.Clone(pods), func(p pod) bool { _, has := workloadOf(p); return !has || !reason.Ready(p.Pod) })
	notes, err := dr.moves.read(ctx, api)
	if err != nil || len(pods) == 0 {
		return err
	}
	now := newCensus(api)
	volumes, err := localVolumes(ctx, api, k.Object, pods)
	if err == nil {
		err = now.readNodes(ctx)
	}
	if err != nil {
		return err
	}
	found := map[workload]moved{}
	for _, p := range pods {
		w, _ := workloadOf(p)
		all, err := now.podsOf(ctx, w)
		if err != nil {
			return err
		}
		m := moved{w, now.ready(all, ""), found[w].Pinned}
		if p.pinned(volumes) {
			m.Pinned++
		}
		found[w] = m
	}
	for _, old := range notes[k.Name].Workloads { // an earlier drain of this node knew better times
		found[old.workload] = moved{old.workload, max(old.Ready, found[old.workload].Ready), max(old.Pinned, found[old.workload].Pinned)}
	}
	note := move{At: time.Now().UTC().Truncate(time.Second)}
	note.Workloads = slices.SortedFunc(maps.Values(found), func(a, b moved) int { return strings.Compare(a.String(), b.String()) })
	if err := dr.moves.write(ctx, api, k.Name, note); err != nil {
		say("a later run will not know which workloads moved: " + err.Error())
	}
	return nil
}
