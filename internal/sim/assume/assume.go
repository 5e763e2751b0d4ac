// Package assume decides what the region may assume about programs that it does not run: that a webhook allows a call,
// and that a Job or an operator creates a Secret. Each assumption needs evidence in the cluster, and is noted for the
// verdict of a rehearsal.
package assume

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"
)

// Note is one thing that the region did not check.
type Note struct {
	What string `json:"what"`
	Why  string `json:"why"`
}

// Book has the assumptions of a region. The zero value is ready, and safe for concurrent use.
type Book struct {
	// Sealed says that the region answers for every webhook, whatever its address and its caBundle. See Injector.
	Sealed bool

	mu    sync.Mutex
	notes map[string]Note
	// The accounts of pods that ran once, by the UID of their namespace and by name. A chart deletes its
	// hooks, and their rights with them.
	ended map[types.UID]map[string]account
}

// note keeps the first reason for each thing.
func (b *Book) note(what, why string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.notes == nil {
		b.notes = map[string]Note{}
	}
	if _, has := b.notes[what]; !has {
		b.notes[what] = Note{what, why}
	}
}

// KubeletFlag notes that a kubelet started with a flag that the region does not know.
func (b *Book) KubeletFlag(name string) {
	b.note("the kubelet's flag --"+name,
		"simulated nodes do not know it, and a real kubelet does not start if its name or value is wrong")
}

// NotCalled notes a service of the real cluster that a sealed region has left alone.
func (b *Book) NotCalled(what string) {
	b.note(what, "it serves the real cluster, so it was not called")
}

// NotRun notes a program that a sealed region has not started.
func (b *Book) NotRun(what string) {
	b.note(what, "it did not run, because the snapshot has its real keys and receivers")
}

// Notes are all assumptions so far, in order.
func (b *Book) Notes() []Note {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := slices.AppendSeq([]Note{}, maps.Values(b.notes))
	slices.SortFunc(all, func(x, y Note) int { return cmp.Compare(x.What, y.What) })
	return all
}

// ServeHTTP answers with the notes.
func (b *Book) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(b.Notes())
}
