// Package registry asks public container registries whether an image exists, without a login and without pulling it.
package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	oras "oras.land/oras-go/v2/registry"
	"oras.land/oras-go/v2/registry/remote/auth"

	"bastide/internal/estate"
	"bastide/internal/outcome/trace"
)

// MirrorVariable names a mirror of Kubernetes's releases. If it is set, the mirror is asked in place of all registries.
const MirrorVariable = "BASTIDE_KUBERNETES_RELEASES_URL"

// ErrMissing says that the registry has the repository, but not the tag that was asked for.
var ErrMissing = errors.New("has no such tag")

// FindKubelet returns nil if Talos's kubelet image exists for a release of Kubernetes. It is published some time after
// the release, and no node starts without it. An error other than ErrMissing leaves the question open.
func FindKubelet(ctx context.Context, lookupEnv func(string) (string, bool), version string) error {
	old := estate.TalosMinors[0].Latest + ".0"
	return newRepository(lookupEnv, "ghcr.io", "siderolabs/kubelet").
		find(ctx, "v"+strings.TrimPrefix(version, "v"), http.MethodHead, "/manifests/v"+old)
}

// Find returns nil if an image exists. An error other than ErrMissing leaves the question open.
func Find(ctx context.Context, lookupEnv func(string) (string, bool), image string) error {
	ref, err := oras.ParseReference(withRegistry(image))
	if err != nil {
		return err
	}

	return newRepository(lookupEnv, ref.Host(), ref.Repository).
		find(ctx, ref.ReferenceOrDefault(), http.MethodGet, "/tags/list?n=1")
}

// Of returns the registry of an image, such as docker.io.
func Of(image string) string {
	host, _, _ := strings.Cut(withRegistry(image), "/")
	return host
}

// withRegistry completes the short name of an image at Docker Hub, as a container runtime does.
func withRegistry(image string) string {
	const hub = "docker.io/"
	if host, _, has := strings.Cut(image, "/"); !has || !strings.ContainsAny(host, ".:") {
		image = hub + image
	}

	if name, atHub := strings.CutPrefix(image, hub); atHub && !strings.Contains(name, "/") {
		return hub + "library/" + name
	}
	return image
}

// repository has the images of one name.
type repository struct {
	client     *auth.Client
	base, name string
}

func newRepository(lookupEnv func(string) (string, bool), host, name string) repository {
	mirror, _ := lookupEnv(MirrorVariable)
	return repository{
		client: &auth.Client{Client: &http.Client{Transport: trace.HTTP("releases", nil)}, Cache: auth.NewCache()},
		base:   strings.TrimRight(cmp.Or(mirror, "https://"+host), "/"),
		name:   name,
	}
}

// find asks for a tag. A mirror or a proxy may have no images at all, so a tag counts as missing only if a second
// request, given by its method and path, succeeds.
func (r repository) find(ctx context.Context, tag, method, path string) error {
	switch status := r.status(ctx, http.MethodHead, "/manifests/"+tag); {
	case status == http.StatusOK:
		return nil
	case status == http.StatusNotFound && r.status(ctx, method, path) == http.StatusOK:
		return fmt.Errorf("%s %w of %s", r.base, ErrMissing, r.name)
	}
	return errors.New(r.base + " does not say")
}

// manifestTypes has all forms of an image, because a registry answers 404 for one that the client does not accept.
const manifestTypes = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, " +
	"application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json"

// status returns the status of the answer to a request, and 0 if there is none.
func (r repository) status(ctx context.Context, method, path string) int {
	req, err := http.NewRequestWithContext(ctx, method, r.base+"/v2/"+r.name+path, nil)
	if err != nil {
		return 0
	}

	req.Header.Set("Accept", manifestTypes+", application/json")
	res, err := r.client.Do(req)
	if err != nil {
		return 0
	}

	_ = res.Body.Close()
	return res.StatusCode
}
