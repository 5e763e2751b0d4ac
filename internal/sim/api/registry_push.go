package api

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// upload is a blob that is still arriving.
type upload struct {
	id, file string
	name     imageName
	size     int64
	hash     hash.Hash
}

func (u *upload) append(body io.Reader) error {
	f, err := os.OpenFile(u.file, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	n, err := io.Copy(io.MultiWriter(f, u.hash), body)
	u.size += n
	return errors.Join(err, f.Close())
}

func wrongDigest() error {
	return &registryError{http.StatusBadRequest, "DIGEST_INVALID", "provided digest did not match uploaded content"}
}

// receive reads a body without the region's lock. The namespace or the key can be gone afterwards.
func (c *registryCall) receive(read func() error) error {
	c.region.mu.Unlock()
	err := read()
	c.region.mu.Lock()
	if err != nil {
		return err
	}
	return c.authorize()
}

// pushBlob begins, continues, ends or cancels an upload. A request to mount a blob begins an upload.
func (c *registryCall) pushBlob() error {
	u := c.uploads[c.reference]
	if c.req.Method == http.MethodPost {
		id := newID()
		u = &upload{id: id, file: filepath.Join(c.dir, "uploads", id), name: c.name, hash: sha256.New()}
	}
	if u == nil || u.name != c.name {
		return &registryError{http.StatusNotFound, "BLOB_UPLOAD_UNKNOWN", "blob upload unknown to registry"}
	}
	if part := c.req.Header.Get("Content-Range"); part != "" && !strings.HasPrefix(part, fmt.Sprint(u.size, "-")) {
		return &registryError{http.StatusRequestedRangeNotSatisfiable, "RANGE_INVALID", "invalid content range"}
	}
	delete(c.uploads, u.id) // no other call may write to it meanwhile
	defer func() {
		if c.uploads[u.id] == nil {
			_ = os.Remove(u.file)
		}
	}()
	c.answer.status = http.StatusNoContent
	switch c.req.Method {
	case http.MethodDelete:
		return nil
	case http.MethodPost, http.MethodPatch, http.MethodPut:
		if err := c.receive(func() error { return u.append(c.req.Body) }); err != nil {
			return err
		}
		if digest := c.req.URL.Query().Get("digest"); digest != "" || c.req.Method == http.MethodPut {
			return c.finishBlob(u, digest)
		}
		c.answer.status = http.StatusAccepted
	}
	c.uploads[u.id] = u
	c.answer.header.Set("Location", "/v2/"+c.name.path()+"/blobs/uploads/"+u.id)
	c.answer.header.Set("Range", fmt.Sprint("0-", max(0, u.size-1)))
	return nil
}

func (c *registryCall) finishBlob(u *upload, digest string) error {
	if digest != fmt.Sprintf("sha256:%x", u.hash.Sum(nil)) {
		return wrongDigest()
	}
	return c.store(u.file, "blobs", digest, pushedContent{Size: u.size})
}

// store moves a verified file into the repository.
func (c *registryCall) store(file, kind, digest string, content pushedContent) error {
	if err := os.Rename(file, c.file(digest)); err != nil {
		return err
	}
	c.region.remember()
	c.namespace.keep(c.name.image, digest, content)
	c.received[c.namespace.Region+"/"+c.namespace.Name] = true
	c.answer.status = http.StatusCreated
	c.answer.header.Set("Location", "/v2/"+c.name.path()+"/"+kind+"/"+digest)
	c.answer.header.Set("Docker-Content-Digest", digest)
	return nil
}

func (c *registryCall) pushManifest() error {
	var body []byte
	if err := c.receive(func() (err error) {
		body, err = io.ReadAll(io.LimitReader(c.req.Body, largestBody))
		return err
	}); err != nil {
		return err
	}
	digest := fmt.Sprintf("sha256:%x", sha256.Sum256(body))
	if strings.Contains(c.reference, ":") && c.reference != digest {
		return wrongDigest()
	}
	content, err := c.namespace.Repositories[c.name.image].checkManifest(body, c.req.Header.Get("Content-Type"))
	if err != nil {
		return err
	}
	file := filepath.Join(c.dir, "uploads", newID())
	if err := os.WriteFile(file, body, 0o600); err != nil {
		return err
	}
	if err := c.store(file, "manifests", digest, content); err != nil {
		return err
	}
	w := c.region.world
	w.touched = nil
	if i := w.imageIn(c.namespace, c.name.image); i != nil {
		change(w, w.RegistryImages, i)
	} else {
		w.pushed(c.namespace, c.name.image, 0, nil)
	}
	c.answer.effects = w.touched
	w.touched = nil
	i := w.imageIn(c.namespace, c.name.image)
	i.Size = w.repositoryOf(i).size()
	if c.reference != digest {
		i.tag(c.reference, digest)
	}
	return nil
}

// checkManifest accepts a manifest or an index if the repository has all its parts.
func (r repository) checkManifest(body []byte, mediaType string) (pushedContent, error) {
	type descriptor struct {
		Digest string
		Size   int64
	}
	var m struct {
		SchemaVersion     int
		Config            descriptor
		Layers, Manifests []descriptor
	}
	content := pushedContent{Size: int64(len(body)), MediaType: mediaType}
	if json.Unmarshal(body, &m) != nil || m.SchemaVersion != 2 || mediaType == "" {
		return content, &registryError{http.StatusBadRequest, "MANIFEST_INVALID", "manifest invalid"}
	}
	parts := slices.Concat(m.Layers, m.Manifests)
	if len(m.Manifests) == 0 {
		parts = append(parts, m.Config)
	}
	for _, part := range parts {
		if have, ok := r[part.Digest]; !ok || have.Size != part.Size {
			return content, &registryError{http.StatusBadRequest, "MANIFEST_BLOB_UNKNOWN", "blob unknown to registry"}
		}
		content.Parts = append(content.Parts, part.Digest)
	}
	return content, nil
}
