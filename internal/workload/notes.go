package workload

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
)

// Before its first eviction, a drain notes how many ready pods each workload of the node has. The note is in a
// ConfigMap until they are ready again. Without it, the run after a kill or a failure would take them for
// workloads that were broken before, and go on with the next node.
const (
	notesName = "bastide-moved"

	// noteLifetime is how long runs wait for a note. Later, a missing pod has other reasons than that drain.
	noteLifetime = 24 * time.Hour
)

// forgetNotes is the command after which no run waits for the workloads of earlier drains.
var forgetNotes = advice.Kubectl("delete", "configmap", "-n", "kube-system", notesName)

// drainNote is the note about one node.
type drainNote struct {
	At        time.Time       `json:"at"`
	Workloads []notedWorkload `json:"workloads"`
}

// aged returns the note as it counts today. After noteLifetime, it only says how many pods should have a node.
func (n drainNote) aged() drainNote {
	if time.Since(n.At) < noteLifetime {
		return n
	}

	old := drainNote{At: n.At}
	for _, m := range n.Workloads {
		old.Workloads = append(old.Workloads,
			notedWorkload{workload: m.workload, Placed: max(m.Ready, m.Placed), Planned: m.planned(), Forced: m.Forced})
	}
	return old
}

// notedWorkload is a workload that had a ready pod on the node, or lost another one in its drain.
type notedWorkload struct {
	workload
	Ready  int `json:"ready"`            // its ready pods on all nodes, before the drain
	Pinned int `json:"pinned,omitempty"` // those of them that only this node can run
	Placed int `json:"placed,omitempty"` // its pods with a node, ready or not; only a removal counts them

	Planned bool `json:"planned,omitempty"` // the plan has said that it stops when the node is deleted
	Forced  bool `json:"forced,omitempty"`  // the user has skipped PlacementCheck
	Agent   bool `json:"agent,omitempty"`   // it is one of Agents, and only its pod on this node counts
}

// planned also covers pinned pods, which the plan names by themselves.
func (m notedWorkload) planned() bool { return m.Planned || m.Pinned > 0 }

// noteStore has the notes that a run knows. The run goes on with them even if the cluster does not store them.
type noteStore struct {
	cordons sync.Mutex // keeps uncordonBeforeTurn from undoing a cordon that this run is about to set

	mu     sync.Mutex
	loaded bool
	notes  map[string]drainNote // by node
	gone   map[string]bool      // nodes that this run has taken away, and not given back yet
}

// away records that this run empties a node. Until back is called, other drains do not wait for its workloads.
func (m *noteStore) away(node string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.gone == nil {
		m.gone = map[string]bool{}
	}
	m.gone[node] = true
}

// back records that this run is done with a node.
func (m *noteStore) back(node string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.gone, node)
}

func (m *noteStore) isAway(node string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.gone[node]
}

// has says whether the note about a node names any workload.
func (m *noteStore) has(node string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.notes[node].Workloads) > 0
}

// read returns the notes of this run and of earlier ones.
func (m *noteStore) read(ctx context.Context, api *kube.Client) (map[string]drainNote, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.loaded {
		return maps.Clone(m.notes), nil
	}
	stored, err := storedNotes(ctx, api)
	if err != nil {
		return nil, err
	}
	m.loaded = true
	if m.notes == nil {
		m.notes = map[string]drainNote{}
	}
	for node, note := range stored {
		if _, newer := m.notes[node]; !newer {
			m.notes[node] = note.aged()
		}
	}
	return maps.Clone(m.notes), nil
}

var notesPath = kube.ConfigMaps.In("kube-system").Named(notesName)

// storedNotes reads the notes of the cluster, whatever their age.
func storedNotes(ctx context.Context, api *kube.Client) (map[string]drainNote, error) {
	var stored core.ConfigMap
	if err := api.Get(ctx, notesPath, &stored); err != nil && !apierrors.IsNotFound(err) {
		return nil, err
	}

	notes := map[string]drainNote{}
	for node, text := range stored.Data {
		var note drainNote
		if json.Unmarshal([]byte(text), &note) == nil {
			notes[node] = note
		}
	}
	return notes, nil
}

// write replaces the note about a node. One without workloads is deleted.
func (m *noteStore) write(ctx context.Context, api *kube.Client, node string, note drainNote) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.notes == nil {
		m.notes = map[string]drainNote{}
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
	err := api.Patch(ctx, notesPath, map[string]map[string]*string{"data": {node: value}})
	if !apierrors.IsNotFound(err) {
		return err
	}
	if value == nil {
		return nil
	}
	return api.Post(ctx, kube.ConfigMaps.In("kube-system").Path(),
		core.ConfigMap{Name: notesName, Data: map[string]string{node: *value}})
}

// noteWorkloads notes the workloads of the ready pods that are about to leave a node. It fails only if they cannot
// be counted: a webhook that refuses the ConfigMap must not keep a node from being replaced.
func (dr *Drainer) noteWorkloads(ctx context.Context, api *kube.Client, k kube.Node, pods []pod) error {
	pods = slices.DeleteFunc(slices.Clone(pods), func(p pod) bool {
		_, has := workloadOf(p)
		return !has || !reason.Ready(p.Pod)
	})
	notes, err := dr.notes.read(ctx, api)
	if err != nil || len(pods) == 0 {
		return err
	}
	counts := newCensus(api)
	volumes, err := localVolumes(ctx, api, k.Object, pods)
	if err == nil {
		err = counts.readNodes(ctx)
	}
	if err != nil {
		return err
	}
	found := map[workload]notedWorkload{}
	for _, p := range pods {
		w, _ := workloadOf(p)
		if p.isAgent() {
			found[w] = notedWorkload{workload: w, Agent: true}
			continue
		}

		all, err := counts.podsOf(ctx, w)
		if err != nil {
			return err
		}
		m := notedWorkload{workload: w, Ready: counts.ready(all, ""), Pinned: found[w].Pinned}
		if p.pinned(volumes) {
			m.Pinned++
		}
		found[w] = dr.consent.mark(k.Name, m)
	}
	for _, old := range notes[k.Name].Workloads { // an earlier drain of this node may have counted more ready pods
		m := cmp.Or(found[old.workload], old)
		m.Ready = max(m.Ready, old.Ready)
		m.Placed = old.Placed
		m.Pinned = max(m.Pinned, old.Pinned)
		found[old.workload] = m
	}
	note := drainNote{At: time.Now().UTC().Truncate(time.Second)}
	note.Workloads = slices.SortedFunc(maps.Values(found), func(a, b notedWorkload) int {
		return strings.Compare(a.String(), b.String())
	})
	if err := dr.notes.write(ctx, api, k.Name, note); err != nil {
		dr.Warn("a later run will not know which workloads moved from " + k.Name + ": " + err.Error())
	}
	return nil
}
