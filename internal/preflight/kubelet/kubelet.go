// Package kubelet asks whether Talos's kubelet image exists for a release of Kubernetes. It is published some time
// after the release, and no node starts without it.
package kubelet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"oras.land/oras-go/v2/registry/remote/auth"

	"bastide/internal/estate"
	"bastide/internal/outcome/trace"
)

// MirrorVariable names a mirror of Kubernetes's releases. If it is set, the mirror is asked in place of the registry.
const MirrorVariable = "BASTIDE_KUBERNETES_RELEASES_URL"

// ErrMissing says that the registry has kubelet images, but not the one that was asked for.
var ErrMissing = errors.New("has no such tag of siderolabs/kubelet")

// Find returns nil if the image of a version exists. An error other than ErrMissing leaves the question open.
func Find(ctx context.Context, lookupEnv func(string) (string, bool), version string) error {
	base, _ := lookupEnv(MirrorVariable)
	base = strings.TrimRight(cmp.Or(base, "https://ghcr.io"), "/")
	client := &auth.Client{Client: &http.Client{Transport: trace.HTTP("releases", nil)}, Cache: auth.NewCache()}
	old := estate.TalosMinors[0].Latest + ".0" // a mirror may have no images at all
	switch status := statusOf(ctx, client, base, version); {
	case status == http.StatusOK:
		return nil
	case status == http.StatusNotFound && statusOf(ctx, client, base, old) == http.StatusOK:
		return fmt.Errorf("%s %w", base, ErrMissing)
	}
	return errors.New(base + " does not say")
}

// manifestTypes has all forms of an image, because a registry answers 404 for one that the client does not accept.
const manifestTypes = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, " +
	"application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json"

// statusOf is 0 without an answer.
func statusOf(ctx context.Context, client *auth.Client, base, version string) int {
	address := base + "/v2/siderolabs/kubelet/manifests/v" + strings.TrimPrefix(version, "v")
	req, err := http.NewRequestWithContext(ctx, http.MethodHead, address, nil)
	if err != nil {
		return 0
	}
	req.Header.Set("Accept", manifestTypes)
	res, err := client.Do(req)
	if err != nil {
		return 0
	}
	_ = res.Body.Close()
	return res.StatusCode
}
