package podimage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/transfer"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/errcode"
)

// Registry is the repository of an estate's pod.
type Registry struct {
	estate     *estate.Estate
	retry      api.Retry
	repository *remote.Repository
	namespace  namespace
}

// NewRegistry reads the settings, and makes no call. The decorators of the options see all later calls.
func NewRegistry(o api.Options) (*Registry, error) {
	caller, client, _, err := api.Connect(o)
	if err != nil {
		return nil, err
	}
	_, profile, err := o.Settings()
	if err != nil {
		return nil, err
	}
	e := o.Estate
	at, err := endpoint(e, profile, variable(o.LookupEnv, registryVariable))
	if err != nil {
		return nil, err
	}
	repository, err := remote.NewRepository(at.Host + strings.TrimPrefix(e.PodRepository(), e.RegistryHost()))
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
	return &Registry{e, caller.Retry, repository, namespace{e, caller, registry.NewAPI(client)}}, nil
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
	if denied(err) { // a registry does not tell a missing namespace from another customer's
		if _, exists, unread := r.namespace.find(ctx); unread == nil && !exists {
			return false, nil
		}
	}
	why, do := explain(err, "ContainerRegistryReadOnly")
	return false, outcome.CannotTell("cannot read the image "+r.estate.PodRepository(), why, do).Because(err)
}

// Push packs a binary, uploads what the registry lacks, and returns the digest that it has computed itself.
// The namespace has to exist. say gets the progress, and may be nil.
func (r *Registry) Push(ctx context.Context, binary, arch string, say func(string)) (digest string, err error) {
	what := "could not push the image " + r.estate.PodRepository()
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

// Prune deletes the pod's images, except those with these digests.
func (r *Registry) Prune(ctx context.Context, keep ...string) error {
	return r.namespace.prune(ctx, keep)
}

func denied(err error) bool {
	answer, ok := errors.AsType[*errcode.ErrorResponse](err)
	return ok && (answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden)
}

func explain(err error, permissionSet string) (why, do string) {
	why = err.Error()
	if answer, ok := errors.AsType[*errcode.ErrorResponse](err); ok {
		why = fmt.Sprintf("the registry answered %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
		if len(answer.Errors) > 0 {
			why += ": " + answer.Errors.Error()
		}
	}
	if denied(err) {
		return why, "give your API key the permission set " + permissionSet + " in the estate's project"
	}
	return why, "check your connection, and run the command again"
}
