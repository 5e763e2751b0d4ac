package podimage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/transfer"
	"bastide/internal/scaleway/api"

	oci "github.com/opencontainers/image-spec/specs-go/v1"
	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/errcode"
)

// Registry is the repository of an estate's pod.
type Registry struct {
	name       string // as nodes pull it
	retry      api.Retry
	repository *remote.Repository
	namespace  namespace
}

// NewRegistry reads the settings, and makes no call. The decorators of the options see all later calls.
// namespaceEndpoint is what Scaleway's API returns, because the registry's domain differs between regions.
func NewRegistry(o api.Options, namespaceEndpoint string) (*Registry, error) {
	if namespaceEndpoint == "" {
		return nil, outcome.Fail("cannot use the container registry",
			"Scaleway names no endpoint for the namespace "+o.Estate.PodNamespace(), api.Again)
	}

	caller, client, _, err := api.Connect(o)
	if err != nil {
		return nil, err
	}
	_, profile, err := o.Settings()
	if err != nil {
		return nil, err
	}
	name := namespaceEndpoint + "/" + estate.PodImageName
	host, path, _ := strings.Cut(name, "/")
	at, err := endpoint(host, profile, variable(o.LookupEnv, registryVariable))
	if err != nil {
		return nil, err
	}
	repository, err := remote.NewRepository(at.Host + "/" + path)
	if err != nil {
		return nil, err
	}
	repository.PlainHTTP = at.Scheme == "http"
	repository.Client = &auth.Client{
		Client:     &http.Client{Transport: o.Transport(protocol{}, profile.Insecure)},
		Header:     http.Header{"User-Agent": {cmp.Or(o.UserAgent, "bastide")}},
		Cache:      auth.NewCache(),
		Credential: auth.StaticCredential(at.Host, auth.Credential{Username: "nologin", Password: profile.SecretKey}),
	}
	return &Registry{name, caller.Retry, repository, namespace{o.Estate, caller, registry.NewAPI(client)}}, nil
}

// Has says whether the registry has the image of a digest. Without the namespace, it has none.
func (r *Registry) Has(ctx context.Context, digest string) (bool, error) {
	reference := r.repository.Reference
	reference.Reference = digest
	if _, err := reference.Digest(); err != nil {
		return false, nil //nolint:nilerr // no image has such a digest
	}
	_, err := r.repository.Resolve(ctx, digest)
	if err == nil || errors.Is(err, errdef.ErrNotFound) {
		return err == nil, nil
	}

	what := "cannot read the image " + r.name
	if denied(err) { // a registry answers alike for a missing namespace, an unknown key and a missing right
		_, exists, unread := r.namespace.find(ctx)
		if api.KeyRejected(unread) {
			return false, r.namespace.caller.CannotTell(what, unread)
		}
		if unread == nil && !exists {
			return false, nil
		}
	}

	why, do := explain(err, "ContainerRegistryReadOnly")
	return false, outcome.CannotTell(what, why, do).Because(err)
}

// Push packs a binary, uploads what the registry lacks, and returns the digest that it has computed itself.
// The namespace has to exist. say gets the progress, and may be nil.
func (r *Registry) Push(ctx context.Context, binary, arch string, say func(string)) (digest string, err error) {
	what := "could not push the image " + r.name
	// Another customer could have the name, and a namespace that a push creates would lack the estate's mark.
	if err := r.namespace.require(ctx, what); err != nil {
		return "", err
	}
	packed, err := pack(binary, arch)
	if err != nil {
		return "", outcome.Fail(what, err.Error(), api.Again).Because(err)
	}
	if say != nil {
		say(fmt.Sprintf("pushing the image for linux/%s, %.0f MB", arch, float64(len(packed.layer.data))/1e6))
		ctx = transfer.Telling(ctx, say)
	}
	if err := r.send(ctx, packed, arch); err != nil {
		if errors.As(err, new(*outcome.Error)) || errors.Is(err, context.Canceled) { // such as a lock that was lost
			return "", r.namespace.caller.Failed(what, err)
		}
		why, do := explain(err, "ContainerRegistryFullAccess")
		return "", outcome.Fail(what, why, do).Because(err)
	}
	return packed.manifest.descriptor.Digest.String(), nil
}

func (r *Registry) send(ctx context.Context, packed image, arch string) error {
	ctx = auth.AppendRepositoryScope(ctx, r.repository.Reference, auth.ActionPull, auth.ActionPush)
	for _, b := range []blob{packed.config, packed.layer} {
		if err := r.upload(ctx, b); err != nil {
			return err
		}
	}
	// Scaleway's API lists and deletes images by their tags, so each digest gets one of its own.
	manifest := packed.manifest.descriptor
	tag := arch + "-" + manifest.Digest.Encoded()[:16]
	if err := r.repository.PushReference(ctx, manifest, bytes.NewReader(packed.manifest.data), tag); err != nil {
		return err
	}
	if _, err := content.FetchAll(ctx, r.repository, manifest); err != nil {
		return fmt.Errorf("the registry does not return the manifest that it has accepted: %w", err)
	}
	return nil
}

// upload sends a blob unless it is there. It begins again if the line breaks, or a token or an upload expires.
func (r *Registry) upload(ctx context.Context, b blob) error {
	for attempt := 1; ; attempt++ {
		exists, err := r.repository.Exists(ctx, b.descriptor)
		if exists || err != nil {
			return err
		}
		counted := transfer.Count(api.Sending(ctx, b.data), "pushing the image", b.descriptor.Size)
		err = r.repository.Push(counted, b.descriptor, bytes.NewReader(b.data))
		if !brokeOff(err) || attempt == api.Attempts {
			return err
		}
		if err := api.Sleep(ctx, r.retry.Pause(attempt)); err != nil {
			return err
		}
	}
}

func brokeOff(err error) bool {
	if answer, ok := errors.AsType[*errcode.ErrorResponse](err); ok {
		return answer.Method == http.MethodPut && answer.StatusCode != http.StatusForbidden
	}
	return errors.As(err, new(*api.LostError))
}

// Pull downloads an image as a node would, checks its digests, and throws it away.
func (r *Registry) Pull(ctx context.Context, digest string) error {
	manifest, body, err := r.repository.FetchReference(ctx, digest)
	var blobs []oci.Descriptor
	if err == nil {
		_ = body.Close()
		blobs, err = content.Successors(ctx, r.repository, manifest)
	}
	for _, b := range blobs {
		if _, err = content.FetchAll(ctx, r.repository, b); err != nil {
			break
		}
	}

	if err != nil {
		why, do := explain(err, "ContainerRegistryReadOnly")
		return outcome.Fail("could not pull the image "+r.name, why, do).Because(err)
	}
	return nil
}

// Prune deletes the pod's images, except those with these digests.
func (r *Registry) Prune(ctx context.Context, keep ...string) error {
	return r.namespace.prune(ctx, keep)
}

// denied reports whether the registry rejected the key. Users report that its token service does so with 404 or 410.
func denied(err error) bool {
	answer, ok := errors.AsType[*errcode.ErrorResponse](err)
	if !ok {
		return false
	}

	switch answer.StatusCode {
	case http.StatusUnauthorized, http.StatusForbidden:
		return true
	case http.StatusNotFound, http.StatusGone:
		return !strings.HasPrefix(answer.URL.Path, "/v2/")
	}
	return false
}

// Declined reports whether the registry refused a call, as opposed to a failure of the line or of its servers.
func Declined(err error) bool {
	answer, ok := errors.AsType[*errcode.ErrorResponse](err)
	return ok && answer.StatusCode < http.StatusInternalServerError && answer.StatusCode != http.StatusTooManyRequests
}

func explain(err error, permissionSet string) (why, do string) {
	why = err.Error()
	if answer, ok := errors.AsType[*errcode.ErrorResponse](err); ok {
		why = fmt.Sprintf("the registry answered %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
		if len(answer.Errors) > 0 {
			why += ": " + readable(answer.Errors).Error()
		}
	}
	if denied(err) {
		return why, "give your API key the permission set " + permissionSet + " in the estate's project"
	}
	if Declined(err) {
		return why, "run the command again, and report this if it lasts"
	}
	return why, "check your connection, and run the command again"
}

// readable leaves out the details that are not text, because they would be printed as Go's maps.
func readable(all errcode.Errors) errcode.Errors {
	all = slices.Clone(all)
	for i := range all {
		if _, text := all[i].Detail.(string); !text {
			all[i].Detail = nil
		}
	}
	return all
}
