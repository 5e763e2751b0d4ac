package api

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// repository lists what was pushed under the name of one image, by digest. The bytes are files of the Registry.
type repository map[string]pushedContent

// pushedContent is a blob or a manifest.
type pushedContent struct {
	Size      int64
	MediaType string   // empty for a blob
	Parts     []string // the digests that a manifest names
}

// keep notes content of an image.
func (n *registryNamespace) keep(image, digest string, content pushedContent) {
	if n.Repositories == nil {
		n.Repositories = map[string]repository{}
	}
	if n.Repositories[image] == nil {
		n.Repositories[image] = repository{}
	}
	n.Repositories[image][digest] = content
}

func (r repository) size() (bytes int64) {
	for _, content := range r {
		bytes += content.Size
	}
	return bytes
}

// release deletes content and its parts, unless a tag or a manifest still names them.
func (r repository) release(digest string, tags []registryTag) {
	if slices.ContainsFunc(tags, func(t registryTag) bool { return t.Digest == digest }) {
		return
	}
	for _, other := range r {
		if slices.Contains(other.Parts, digest) {
			return
		}
	}
	parts := r[digest].Parts
	delete(r, digest)
	for _, part := range parts {
		r.release(part, tags)
	}
}

// repositoryOf is nil for an image of a seed.
func (w *world) repositoryOf(i *registryImage) repository {
	if n, ok := w.Namespaces.get(i.Namespace); ok {
		return n.Repositories[i.Name]
	}
	return nil
}

// imageIn is nil until a manifest was pushed.
func (w *world) imageIn(n *registryNamespace, name string) *registryImage {
	for _, i := range w.RegistryImages.all() {
		if i.Namespace == n.ID && i.Name == name {
			return i
		}
	}
	return nil
}

// tag creates or moves a tag.
func (i *registryImage) tag(name, digest string) {
	at := slices.IndexFunc(i.Labels, func(t registryTag) bool { return t.Name == name })
	if at < 0 {
		at = len(i.Labels)
		i.Labels = append(i.Labels, registryTag{ID: newID(), Name: name, Status: "ready", Created: now()})
	}
	i.Labels[at].Digest = digest
	i.Labels[at].Updated = now()
}

func (g *Registry) file(digest string) string {
	return filepath.Join(g.dir, "blobs", strings.TrimPrefix(digest, "sha256:"))
}

// sweep deletes the files that no repository has. The caller holds the region's lock.
func (g *Registry) sweep() {
	if g == nil {
		return
	}
	used := map[string]bool{}
	for _, n := range g.region.world.Namespaces.all() {
		for _, r := range n.Repositories {
			for digest := range r {
				used[g.file(digest)] = true
			}
		}
	}
	files, _ := os.ReadDir(filepath.Join(g.dir, "blobs")) // a file that stays is never served
	for _, f := range files {
		if name := g.file(f.Name()); !used[name] {
			_ = os.Remove(name)
		}
	}
}
