package kube

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// oldAPI is a version of an API that will be removed, and that a client has asked for.
type oldAPI struct{ group, version, resource, removed string }

func (a oldAPI) String() string {
	return strings.TrimPrefix(a.group+"/"+a.version, "/") + " " + a.resource
}

var (
	requested = regexp.MustCompile(`(?m)^apiserver_requested_deprecated_apis\{(.*)\} 1$`)
	label     = regexp.MustCompile(`([a-z_]+)="([^"]*)"`)
)

// requestedAPIs reads, from the metrics of an API server, which APIs clients have asked for since it
// started and that are gone.
func requestedAPIs(metrics string, gone func(release string) bool) []oldAPI {
	var out []oldAPI
	for _, line := range requested.FindAllStringSubmatch(metrics, -1) {
		of := map[string]string{}
		for _, l := range label.FindAllStringSubmatch(line[1], -1) {
			of[l[1]] = l[2]
		}
		a := oldAPI{of["group"], of["version"], of["resource"], of["removed_release"]}
		if a.removed != "" && gone(a.removed) && !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out
}

// RemovedAPIs names each API that clients have asked this server for and that an upgrade would remove, with its
// replacement. gone says whether the upgrade reaches a release, such as 1.32.
func (c *Client) RemovedAPIs(ctx context.Context, gone func(release string) bool) ([]string, error) {
	metrics, err := c.Text(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	var out []string
	for _, a := range requestedAPIs(metrics, gone) {
		out = append(out, fmt.Sprintf("a client uses %s, which Kubernetes %s does not have: %s",
			a, a.removed, replacement(ctx, c, a)))
	}
	return out, nil
}

// replacement says which version of an API to use, as far as the API server has another one.
func replacement(ctx context.Context, api *Client, a oldAPI) string {
	var group metav1.APIGroup
	if err := api.Get(ctx, "/apis/"+a.group, &group); err != nil {
		return "look for its replacement at https://kubernetes.io/docs/reference/using-api/deprecation-guide/"
	}
	for _, v := range group.Versions {
		var list metav1.APIResourceList
		if v.Version == a.version || api.Get(ctx, "/apis/"+v.GroupVersion, &list) != nil {
			continue
		}
		if slices.ContainsFunc(list.APIResources, func(r metav1.APIResource) bool { return r.Name == a.resource }) {
			return "write " + v.GroupVersion + " in its manifests, or upgrade the client"
		}
	}
	return "nothing replaces it in this cluster; see https://kubernetes.io/docs/reference/using-api/deprecation-guide/"
}
