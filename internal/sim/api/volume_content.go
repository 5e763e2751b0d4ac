package api

import (
	"fmt"
	"io"
	"net/http"
)

// largestContent bounds the bytes that stand for the data of a volume, because the region keeps them in memory.
const largestContent = 1 << 20

// contentPage reads the content of a volume, or replaces it. Copies share the bytes, so nothing changes them in place.
func (r *Region) contentPage(w http.ResponseWriter, req *http.Request) {
	sent, err := io.ReadAll(http.MaxBytesReader(w, req.Body, largestContent))
	if err != nil {
		http.Error(w, fmt.Sprintf("the content is cut short, or larger than %d bytes", largestContent),
			http.StatusBadRequest)
		return
	}
	status, body := r.useContent(req, sent)
	w.Header().Set("Content-Type", "application/octet-stream")
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

func (r *Region) useContent(req *http.Request, sent []byte) (status int, body []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v, ok := r.world.Volumes.get(req.PathValue("id"))
	switch {
	case !ok:
		return http.StatusNotFound, []byte("Block Storage has no volume with this ID\n")
	case v.Status == "creating":
		return http.StatusConflict, []byte("the volume is still being created\n")
	case v.FolderAt != "":
		return http.StatusConflict, []byte("a real node has the volume: use its files in the region's folder attached\n")
	case req.Method == http.MethodPut:
		v.Content = sent
		return http.StatusNoContent, nil
	}
	return http.StatusOK, v.Content
}

// storedData is a volume, snapshot or dump with the beginning of its content.
type storedData struct {
	Kind  string `json:"kind"`
	ID    string `json:"id"`
	Start []byte `json:"start"`
}

// dataPage lists everything that has content, whether or not a cluster or a restore point knows of it.
func (r *Region) dataPage(w http.ResponseWriter, _ *http.Request) {
	const shown = 64
	all := []storedData{}
	add := func(kind, id, status string, content []byte) {
		if len(content) > 0 && status != "deleting" {
			all = append(all, storedData{kind, id, content[:min(len(content), shown)]})
		}
	}

	r.mu.Lock()
	for _, v := range r.world.Volumes.all() {
		add("volume", v.ID, v.Status, v.Content)
	}
	for _, s := range r.world.Snapshots.all() {
		add("snapshot", s.ID, s.Status, s.Content)
	}
	for _, b := range r.world.RDBBackups.all() {
		add("dump", b.ID, b.Status, b.Dump)
	}
	r.mu.Unlock()

	writeJSON(w, all)
}
