package podimage

import (
	"context"
	"errors"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// namespace is the pod's registry namespace, as Scaleway's API shows it.
type namespace struct {
	estate *estate.Estate
	caller *api.Caller
	api    *registry.API
}

func (n namespace) find(ctx context.Context) (id string, exists bool, err error) {
	name := n.estate.PodNamespace()
	all, err := api.List(ctx, n.caller, "registry namespaces", func(p api.Page) (*registry.ListNamespacesResponse, error) {
		return n.api.ListNamespaces(&registry.ListNamespacesRequest{
			ProjectID: &n.caller.Project, Name: &name, Page: p.Number, PageSize: p.Size}, p.With)
	}, func(r *registry.ListNamespacesResponse) ([]*registry.Namespace, uint64) {
		return r.Namespaces, uint64(r.TotalCount)
	})
	for _, found := range all {
		if found.Name == name && found.Status != registry.NamespaceStatusDeleting {
			return found.ID, true, err
		}
	}
	return "", false, err
}

// require fails unless the project has the namespace. A new one may take a moment to be listed.
func (n namespace) require(ctx context.Context, what string) error {
	_, exists, err := api.LookAgain(ctx, n.caller, n.caller.Pace.Settle, n.find)
	if err != nil {
		return n.caller.Failed(what, err)
	}
	if exists {
		return nil
	}
	return outcome.Fail(what, "the project has no registry namespace "+n.estate.PodNamespace(), api.Again)
}

func (n namespace) tags(ctx context.Context) ([]*registry.Tag, error) {
	id, exists, err := n.find(ctx)
	if err != nil || !exists {
		return nil, err
	}
	images, err := api.List(ctx, n.caller, "registry images", func(p api.Page) (*registry.ListImagesResponse, error) {
		return n.api.ListImages(&registry.ListImagesRequest{NamespaceID: &id, Page: p.Number, PageSize: p.Size}, p.With)
	}, func(r *registry.ListImagesResponse) ([]*registry.Image, uint64) {
		return r.Images, uint64(r.TotalCount)
	})
	i := slices.IndexFunc(images, func(image *registry.Image) bool {
		return image.NamespaceID == id && image.Name == estate.PodImageName
	})
	if err != nil || i < 0 {
		return nil, err
	}
	return api.List(ctx, n.caller, "tags of the pod's image", func(p api.Page) (*registry.ListTagsResponse, error) {
		return n.api.ListTags(&registry.ListTagsRequest{ImageID: images[i].ID, Page: p.Number, PageSize: p.Size}, p.With)
	}, func(r *registry.ListTagsResponse) ([]*registry.Tag, uint64) { return r.Tags, uint64(r.TotalCount) })
}

func (n namespace) prune(ctx context.Context, keep []string) error {
	tags, err := n.tags(ctx)
	if err != nil {
		return err
	}
	var failed []error
	for _, tag := range tags {
		if tag.Digest == "" || slices.Contains(keep, tag.Digest) || tag.Status == registry.TagStatusDeleting {
			continue
		}
		_, err := n.api.DeleteTag(&registry.DeleteTagRequest{TagID: tag.ID}, scw.WithContext(ctx))
		if err != nil && !api.NotFound(err) {
			failed = append(failed, n.caller.Failed("could not delete the pod's image "+tag.Name, err))
		}
	}
	return errors.Join(failed...)
}
