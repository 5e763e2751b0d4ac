package api

import (
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
)

// imageName is the name of a repository. Its region is empty if the client calls the registry at loopback.
type imageName struct{ region, namespace, image string }

var registryHost = regexp.MustCompile(`^(rg\.([a-z-]+)\.scw\.[a-z]+)(?::443)?$`)

// parseImageName reads HOST/NAMESPACE/IMAGE.
func parseImageName(text string) imageName {
	var name imageName
	host, path, _ := strings.Cut(text, "/")
	name.namespace, name.image, _ = strings.Cut(path, "/")
	if m := registryHost.FindStringSubmatch(host); m != nil && m[1] == registryHostOf(m[2]) {
		name.region = m[2]
	}
	return name
}

func (n imageName) path() string { return n.namespace + "/" + n.image }

// namespaceOf finds a namespace that is ready. One port serves all regions, and a call to it names none. Then
// the newest of that name counts, as a rebuilt estate needs.
func (g *Registry) namespaceOf(name imageName) (found *registryNamespace) {
	for _, n := range g.region.world.Namespaces.all() {
		fits := n.Region == name.region || name.region == ""
		if fits && n.Name == name.namespace && n.Status == "ready" {
			found = n
		}
	}
	return found
}

func (g *Registry) tagsOf(name imageName) []registryTag {
	if i := g.region.world.imageIn(g.namespaceOf(name), name.image); i != nil {
		return i.Labels
	}
	return nil
}

// find looks up a tag or a digest in a namespace that exists.
func (g *Registry) find(name imageName, reference string) (digest string, content pushedContent, ok bool) {
	digest = reference
	for _, t := range g.tagsOf(name) {
		if t.Name == reference {
			digest = t.Digest
		}
	}
	content, ok = g.namespaceOf(name).Repositories[name.image][digest]
	return digest, content, ok
}

func (c *registryCall) pull() (err error) {
	digest, content, ok := c.find(c.name, c.reference)
	switch {
	case c.kind == "manifests" && content.MediaType == "":
		return &registryError{http.StatusNotFound, "MANIFEST_UNKNOWN", "manifest unknown"}
	case !ok:
		return &registryError{http.StatusNotFound, "BLOB_UNKNOWN", "blob unknown to registry"}
	case c.kind == "blobs":
		content.MediaType = "application/octet-stream"
	}
	c.answer.header.Set("Content-Type", content.MediaType)
	c.answer.header.Set("Docker-Content-Digest", digest)
	c.download, err = os.Open(c.file(digest))
	return err
}

func (c *registryCall) listTags() error {
	if c.region.world.imageIn(c.namespace, c.name.image) == nil {
		return &registryError{http.StatusNotFound, "NAME_UNKNOWN", "repository name not known to registry"}
	}
	names := []string{}
	for _, t := range c.tagsOf(c.name) {
		names = append(names, t.Name)
	}
	slices.Sort(names)
	return c.reply(http.StatusOK, doc{"name": c.name.path(), "tags": names})
}

// Received says whether anything was ever pushed to the namespace of HOST/NAMESPACE/IMAGE.
func (g *Registry) Received(repository string) bool {
	g.region.mu.Lock()
	defer g.region.mu.Unlock()
	name := parseImageName(repository)
	return g.received[name.region+"/"+name.namespace]
}

// Open gives a simulated node a manifest or a blob of HOST/NAMESPACE/IMAGE, if its key may pull that.
func (g *Registry) Open(repository, reference, secretKey string) (*os.File, error) {
	g.region.mu.Lock()
	defer g.region.mu.Unlock()
	name := parseImageName(repository)
	if !g.allows(secretKey, name, "pull") {
		return nil, registryDenied()
	}
	digest, _, ok := g.find(name, reference)
	if !ok {
		return nil, &registryError{http.StatusNotFound, "MANIFEST_UNKNOWN", reference + ": not found"}
	}
	return os.Open(g.file(digest))
}
