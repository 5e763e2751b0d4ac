package rekey

import (
	"context"
	"net/url"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
)

// oddFolders are the folders in etcd that do not have the name of their resource.
var oddFolders = map[string]string{"nodes": "minions", "services": "services/specs", "endpoints": "services/endpoints",
	"replicationcontrollers": "controllers", "ingresses": "ingress"}

// apiResource is a resource of the Kubernetes API.
type apiResource struct {
	apiVersion string
	metav1.APIResource
}

// uri is that of the object with a key in etcd; empty if that is of another resource. Custom resources and a few of
// Kubernetes have their group in the key.
func (r apiResource) uri(key string) string {
	folder := r.Name
	if odd, is := oddFolders[r.Name]; is && (r.Group == "" || r.Group == "networking.k8s.io") {
		folder = odd
	}
	rest, is := strings.CutPrefix(key, "/registry/"+r.Group+"/"+r.Name+"/")
	if !is && (!strings.Contains(r.Group, ".") || strings.HasSuffix(r.Group, ".k8s.io")) {
		rest, is = strings.CutPrefix(key, "/registry/"+folder+"/")
	}
	switch namespace, name, both := strings.Cut(rest, "/"); {
	case !is || both != r.Namespaced:
		return ""
	case both:
		return kube.NewResource(r.apiVersion, r.Name).In(namespace).Named(url.PathEscape(name))
	}
	return kube.NewResource(r.apiVersion, r.Name).Named(url.PathEscape(rest))
}

// storedResources lists the resources that can be written, the core group first.
func storedResources(ctx context.Context, api *kube.Client) ([]apiResource, error) {
	var groups metav1.APIGroupList
	if err := api.Get(ctx, kube.GroupsPath, &groups); err != nil {
		return nil, err
	}
	var out []apiResource
	add := func(apiVersion, group string) error {
		var list metav1.APIResourceList
		err := api.Get(ctx, kube.VersionPath(apiVersion), &list)
		for _, r := range list.APIResources {
			r.Group = group
			if slices.Contains(r.Verbs, "patch") && !strings.Contains(r.Name, "/") {
				out = append(out, apiResource{apiVersion, r})
			}
		}
		return err
	}
	err := add("v1", "")
	for _, g := range groups.Groups {
		for _, v := range g.Versions {
			// one that is down, such as metrics, has nothing in etcd; the caller checks the result
			_ = add(v.GroupVersion, g.Name)
		}
	}
	return out, err
}

// Rewrite makes the API server write the objects with these keys in etcd again. It does so for an empty change, if an
// object is not encrypted with its first key. An empty change cannot undo that of another client.
func (c *Client) Rewrite(ctx context.Context, keys []string) error {
	var resources []apiResource
	if err := c.retryKubernetes(ctx, "list the resources of Kubernetes",
		func(ctx context.Context, api *kube.Client) (err error) {
			resources, err = storedResources(ctx, api)
			return err
		}); err != nil {
		return err
	}
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	refused := make([]error, len(keys))
	reach.Each(len(keys), reach.AtOnce, func(i int) {
		if j := slices.IndexFunc(resources, func(r apiResource) bool { return r.uri(keys[i]) != "" }); j >= 0 {
			refused[i] = api.Patch(ctx, resources[j].uri(keys[i]), struct{}{})
		}
	})
	for i, err := range refused {
		if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) {
			// the answer could quote a Secret
			return outcome.Fail("Kubernetes refuses to write "+strings.TrimPrefix(keys[i], "/registry/")+" again",
				"a webhook or a policy denies changes of it, and it is still encrypted with the old key",
				"allow the change or delete the object, then run the command again")
		}
	}
	return ctx.Err()
}
